/* SPDX-License-Identifier: ISC */
/*
 * api/state/metrics.h: how this host does, as Prometheus reads it: the text format 0.0.4, or
 * OpenMetrics 1.0.0 for those that ask for it.
 *
 * Every counter of `kith stats` becomes a metric by one rule, so that none is listed twice:
 *
 *	group, name, kind                   metric
 *	node, bytes_sent, rises             kith_bytes_sent_total
 *	node, clock_apart_s, now            kith_clock_apart_seconds
 *	drops, replay, rises                kith_drops_total{reason="replay"}
 *	dns, connections, now               kith_dns_connections
 *	process, cpu_us, rises              process_cpu_seconds_total, as every exporter calls it
 *
 * What is no counter is a row below or in metrics.c; histograms are lent by the host. No metric
 * has a label for other members: n hosts would tell everything n times. What is not known is left
 * out, and never 0. The HELP lines are the reference, to which kith-metrics(7) sends its readers.
 */
#ifndef KITH_QUERY_METRICS_H
#define KITH_QUERY_METRICS_H

#include "api/state/state.h"
#include "codec/buf.h"

/* Gauges with labels, each written by the function of its name. Columns: name, HELP line. */
#define KITH_METRICS_LABELLED(X) \
	X(build_info, "versions; always 1") \
	X(node_info, "name, zone and cluster of this host; always 1") \
	X(problems, "lines of kith status, by code and severity; a fault makes the host " \
		    "degraded, and a note does not; a series exists only while its problem lasts") \
	X(members, "members by state, this host included") \
	X(members_absent, \
	  "failed members by the reason of their absence; failed and overdue are faults") \
	X(services, "instances of the whole cluster as seen from here, by the first state that " \
		    "applies: absent (the host failed, left, is quarantined or has not been " \
		    "confirmed), drained, critical, doubtful (also closed or unreachable, so " \
		    "above 0 is normal in a partial mesh), warning, passing; only a hub counts " \
		    "an unreachable instance as drained or critical") \
	X(branch_instances, "on a hub: drained, critical and warning instances that it cannot " \
			    "reach, except on hosts that may sleep; omitted at 0") \
	X(branch_crashes, "on a hub: hosts that it cannot reach where the program of a service " \
			  "crashed in the last day and is not back; their tag is kith-crashed") \
	X(next_expiry_timestamp_seconds, \
	  "the earliest expiry in the cluster, by kind; a ticket that no host uses is included " \
	  "unless a later ticket has the same names and zone") \
	X(expiry_near, "1 if an expiry of this kind is less than two weeks and less than a " \
		       "quarter of the lifetime away") \
	X(breakers_open, "open circuit breakers of each service that applications report on") \
	X(proxy_open_connections, "clients of each mapping of the proxy") \
	X(proxy_avoided_addresses, "addresses of each mapping that only probes dial") \
	X(service_tagged, \
	  "1 if the local service has the tag that one of its checks sets, else 0") \
	X(service_up, "1 if the local service is usable, 0 if it is drained, critical or ejected")

enum kith_metrics_form { KITH_METRICS_TEXT, KITH_METRICS_OPEN };

/* How a service does, in a word, as the metrics count it. */
const char *kith_metrics_service_state(const struct kith_offer *o);
/* The Content-Type of a form. */
const char *kith_metrics_type(enum kith_metrics_form form);
/* Adds all of them to `out`, which is bad afterwards if they did not fit. */
void kith_metrics_write(struct kith_app *s, struct kith_rpc_time t, enum kith_metrics_form form,
			struct kith_buf *out);

#endif
