/* SPDX-License-Identifier: ISC */
/* host/hanging.h: finds the TCP connections of this network namespace that get no reply. */
#ifndef KITH_HOST_HANGING_H
#define KITH_HOST_HANGING_H

#include <kith/types.h>
#include <stdio.h>

enum { KITH_HANGING_MAX = 256 };

struct kith_hanging {
	struct kith_addr to[KITH_HANGING_MAX]; /* each destination once */
	size_t count;
};

/* Returns how many SYNs the kernel has repeated so far, or 0 if it does not show that. */
uint64_t kith_hanging_count_repeats(void);
/* The same for an open file with the format of /proc/net/netstat. */
uint64_t kith_hanging_read_repeats(FILE *file);
/* Lists the connections that have repeated their SYN, and still wait. The kernel walks its table of
 * all connections for that, which can take milliseconds. */
void kith_hanging_list(struct kith_hanging *h);

#endif
