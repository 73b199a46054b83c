/* SPDX-License-Identifier: ISC */
/*
 * core/local/clocks.h: whether our wall clock is right, by those of the others. Each ack to a ping of ours
 * and each hello of a synchronisation carries the sender's; kith_clocks_ack() and
 * kith_clocks_hello() keep how far ours was ahead of it, for the members heard last. The median
 * of them judges: a minute apart is told, as an event and in the view, and so is its end. Nothing
 * is ever corrected (4-security.md §5.14). A host whose own clock was set, and is like the others' then,
 * signs anew, withdraws what it said of others, and forgets whose records are from the future.
 *
 * The median, since a minority of wrong clocks cannot move it. In a cluster of five or more the clocks
 * of five are awaited, in a smaller one those of all others. Of two others it is the one nearer to
 * ours, so that both have to differ; the only other one judges alone, and is judged by us: both
 * hosts are told, since one of the two is wrong. It has to last for some seconds: who joins, or sees
 * a cluster come together, hears one clock before the others.
 *
 * Timers use the monotonic clock, which on Linux includes the time in suspend. The wall clock sets
 * the expiries, with an hour of slack, and the first suspicion number of an epoch.
 */
#ifndef KITH_CORE_CLOCKS_H
#define KITH_CORE_CLOCKS_H

#include "core/runtime/limits.h"
#include <kith/kith.h>

struct kith_node;

struct kith_clock_heard {
	struct kith_mid mid;
	kith_us at;      /* when it was told */
	int64_t ahead_s; /* ours less theirs */
};

struct kith_clocks {
	struct kith_clock_heard heard[KITH_CLOCKS_KEPT];
	uint32_t count;
	int64_t ahead_s; /* ours less the median of the others */
	uint32_t others; /* of how many; 0: not judged yet */
	bool is_apart;   /* by too much, */
	kith_us since;   /* since then */
	bool differs;    /* and told so */
	int64_t moved_s; /* the time we sign by, since that was like the others' when we signed */
	bool is_stale;   /* it was far from there since */
};

/* A member answered a ping of ours: its unix seconds mod 2^16. */
void kith_clocks_ack(struct kith_node *n, const struct kith_mid *mid, uint32_t clock);
/* A member began a synchronisation: its unix seconds. */
void kith_clocks_hello(struct kith_node *n, const struct kith_mid *mid, uint32_t unix_s);
/* Returns whether a probe should fetch this member's clock: the recent clocks are too few for a new
 * judgement, and do not confirm the last one. */
bool kith_clocks_want(const struct kith_node *n, const struct kith_mid *mid);
/* Returns how long ago a member signed a record with this expiry, by that member's own clock. Returns 0
 * if that clock is unknown. */
kith_us kith_clocks_record_age_us(struct kith_node *n, const struct kith_mid *mid, uint32_t expires_s);
/* The time we sign by is so far from the others' that they may refuse what we sign. */
bool kith_clocks_are_far(const struct kith_node *n);
/* Returns whether that time is so far from the others' that this node refuses their records. */
bool kith_clocks_drop_records(const struct kith_node *n);
/* Fills in s, and returns true, if heard[at] is recent and too far away to exchange records. */
bool kith_clocks_symptom(const struct kith_node *n, uint32_t at, struct kith_symptom *s);
/* Our own was told anew, or what we believe the time to be while nobody vouches for it (floor.h): they
 * show this much more than by the time that passed. */
void kith_clocks_moved(struct kith_node *n, int64_t wall_by_ms, int64_t now_by_ms);
/* Adds a sync peer's clock to the lower bound, and handles the step in time that may follow. */
void kith_clocks_update_floor(struct kith_node *n, const struct kith_mid *mid, uint32_t unix_s);

#endif
