/* SPDX-License-Identifier: ISC */
/* containers/process.h: asks the kernel about a container's first process, without any privilege. */
#ifndef KITH_CONTAINERS_PROCESS_H
#define KITH_CONTAINERS_PROCESS_H

#include "containers/health.h"

#include <stdio.h>

struct kith_socket_counts {
	long of[2]; /* IPv4 and IPv6; -1: unknown */
};

/* Returns true if the process is in this program's pid namespace, so that its pids mean the same. */
bool kith_process_shares_pids(int pid);
/* Returns false if /proc hides the process, as it does with hidepid. */
bool kith_process_is_visible(int pid);
/* Returns a descriptor that becomes readable at the exit, or -1 with errno. */
int kith_process_watch(int pid);
/* Counts the sockets of one protocol in the process's network namespace. That costs microseconds. */
struct kith_socket_counts kith_process_count_sockets(int pid, bool is_udp);
/* Searches those sockets. That costs milliseconds, because the kernel walks a table of the whole host.
 * Returns false if they cannot be read. */
[[nodiscard]] bool kith_process_find_listener(int pid, struct kith_inner_port port,
					      struct kith_socket_counts counts,
					      enum kith_listener *found);
/* Searches one table in the format of /proc/net/tcp, and reads no further than it must. */
enum kith_listener kith_listener_search(FILE *table, struct kith_inner_port port);

#endif
