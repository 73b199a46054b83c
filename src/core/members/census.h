/* SPDX-License-Identifier: ISC */
/*
 * core/members/census.h: estimates how many hosts stand behind the failed members.
 *
 * A container without a volume is a new member after each crash. A name therefore counts once, and
 * not at all if a newer member has taken it. The hosts of tickets may also change their names, so
 * they count only as far as more of them once ran together than now.
 *
 * An autoscaler may end any number of transient hosts at once. If a lasting host is up and none is
 * missing, such a scale-in explains the count.
 */
#ifndef KITH_CORE_CENSUS_H
#define KITH_CORE_CENSUS_H

#include "base/heap.h"

enum kith_life_state { KITH_LIFE_UP, KITH_LIFE_UNCONFIRMED, KITH_LIFE_FAILED, KITH_LIFE_LEFT };

/* One member. */
struct kith_life {
	const char *name; /* borrowed */
	enum kith_life_state state;
	bool is_of_ticket;
	/* The serial of its certificate; a ticket's host signs that at its start, in unix ms. */
	uint64_t serial;
	int64_t end_unix_ms;	     /* the last sign of a failed member */
	struct kith_heap_node order; /* zeroed by the caller */
	bool is_transient;	     /* of a ticket, and its absence is not declared */
};

/* Returns the number of missing hosts, or UINT32_MAX without memory. If this host's clock differs
 * from the others, the times prove nothing. Sets *is_scale_in. */
uint32_t kith_census_missing(const struct kith_alloc *alloc, struct kith_life *lives,
			     uint32_t count, bool clock_differs, bool *is_scale_in);

#endif
