/* SPDX-License-Identifier: ISC */
/*
 * query/state/metrics.h: how this host does, as Prometheus reads it: the text format 0.0.4, or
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
 * What is no counter is a row of the tables in metrics.c; histograms are lent by the host. No metric has
 * a label for other members: n hosts would tell everything n times. What is not known is left out, and
 * never 0. kith-metrics(7) has them all.
 */
#ifndef KITH_QUERY_METRICS_H
#define KITH_QUERY_METRICS_H

#include "query/codec/buf.h"
#include "query/state/state.h"

enum kith_metrics_form { KITH_METRICS_TEXT, KITH_METRICS_OPEN };

/* How a service does, in a word, as the metrics count it. */
const char *kith_metrics_service_state(const struct kith_offer *o);
/* The Content-Type of a form. */
const char *kith_metrics_type(enum kith_metrics_form form);
/* Adds all of them to `out`, which is bad afterwards if they did not fit. */
void kith_metrics_write(struct kith_app *s, struct kith_rpc_time t, enum kith_metrics_form form,
			struct kith_buf *out);

#endif
