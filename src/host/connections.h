/* SPDX-License-Identifier: ISC */
/* host/connections.h: the TCP connections of this network namespace that get no reply, or got one. */
#ifndef KITH_HOST_CONNECTIONS_H
#define KITH_HOST_CONNECTIONS_H

#include <kith/types.h>
#include <stdio.h>

enum { KITH_CONNECTIONS_MAX = 4096 }; /* bounds the time of a listing on a busy host */

enum kith_connection_kind {
	KITH_CONNECTIONS_HANGING, /* they have repeated their SYN, and still wait */
	KITH_CONNECTIONS_ACCEPTED /* they are open, or this host has closed them in the last minute */
};

struct kith_connections {
	size_t count;
	struct kith_addr to[KITH_CONNECTIONS_MAX]; /* in the order of kith_addr_cmp() */
};

/* Returns how many SYNs the kernel has repeated so far, or 0 if it does not show that. */
uint64_t kith_connections_count_repeats(void);
/* The same for an open file with the format of /proc/net/netstat. */
uint64_t kith_connections_read_repeats(FILE *file);
/* Returns NULL without memory; the caller frees the result. The kernel walks its table of all
 * connections, which can take milliseconds. */
struct kith_connections *kith_connections_list(enum kith_connection_kind kind);

#endif
