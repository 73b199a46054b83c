/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/counters.h: what the daemon itself counts, for `kith stats` and the metrics
 * (api/state/host.h). What the system has is read anew for each walk: kith_counters_look(), then
 * the rows one by one.
 */
#ifndef KITH_DAEMON_COUNTERS_H
#define KITH_DAEMON_COUNTERS_H

#include "api/state/host.h"

/* Of this host. Columns and kinds as in kith/stats.h. */
#define KITH_HOST_COUNTERS(X, NOW) \
	X(datagrams_unsent, "datagrams that the kernel refused to send") \
	X(log_lines_dropped, "log lines lost to a stalled reader or a failed write") \
	NOW(reload_failed, "1 if the last reload failed and the previous configuration is in use")

/* The times that a limit acted, unless another group counts it. daemon/limits.c logs those that need
 * an operator. */
#define KITH_LIMIT_COUNTERS(X) \
	X(descriptors, "pauses of a listener for lack of file descriptors or memory") \
	X(gossip_connections, "TCP connections with members closed: over 1,024, or out of memory") \
	X(http_connections, "HTTP connections refused: too many in all") \
	X(http_host_connections, "HTTP connections refused: over 200 from one remote host") \
	X(http_user_connections, "HTTP connections refused: too many of one application user") \
	X(http_unread, "HTTP connections closed because unread answers exceeded 64 MiB") \
	X(http_idle, "HTTP connections closed after a minute without a complete request") \
	X(http_unrouted, "HTTP requests that were incomplete, or refused for their headers or size") \
	X(dns_waiting, "DNS queries answered early because 128 others waited for a host name") \
	X(dns_host_names, "lookups of an external host name omitted because 256 others are in use") \
	X(idempotency_keys, "idempotency keys dropped early to make room") \
	X(breakers, "closed circuit breakers dropped to make room") \
	X(history_entries, "history entries lost to a full or slow disk")

struct kith_limit_counters {
#define X(name, help) uint64_t name;
	KITH_LIMIT_COUNTERS(X)
#undef X
};

/* Of the process, in the names that every exporter of Prometheus has. */
#define KITH_PROCESS_COUNTERS(X, NOW) \
	X(cpu_us, "CPU time spent, in user space and in the kernel") \
	NOW(start_time_ms, "start time of the process since the Unix epoch") \
	NOW(resident_memory_bytes, "resident memory size") \
	NOW(virtual_memory_bytes, "virtual memory size") \
	NOW(open_fds, "open file descriptors") \
	NOW(max_fds, "limit on open file descriptors")

#define KITH_COUNTER_UNKNOWN UINT64_MAX /* the row is left out */

struct kith_host_counters {
#define X(name, help) uint64_t name;
	KITH_HOST_COUNTERS(X, X)
	KITH_PROCESS_COUNTERS(X, X)
#undef X
};

/* Fills in what the system knows of this process, but for when it started. */
void kith_counters_look(struct kith_host_counters *c);
/* The *i-th of those that are known. False: there are fewer, and *i is less by them, for who goes on. */
bool kith_counters_row(const struct kith_host_counters *all, size_t *i, struct kith_rpc_counter *c);

#endif
