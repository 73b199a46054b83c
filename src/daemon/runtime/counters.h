/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/counters.h: what the daemon itself counts, for `kith stats` and the metrics
 * (query/state/host.h). What the system has is read anew for each walk: kith_counters_look(), then
 * the rows one by one.
 */
#ifndef KITH_DAEMON_COUNTERS_H
#define KITH_DAEMON_COUNTERS_H

#include "query/state/host.h"

/* Of this host. Columns and kinds as in kith/stats.h. */
#define KITH_HOST_COUNTERS(X, NOW) \
	X(datagrams_unsent, "datagrams that the kernel refused to send") \
	X(log_lines_dropped, "log lines lost to a stalled reader or a failed write") \
	NOW(reload_failed, "1 if the last reload failed and the previous configuration is in use")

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
