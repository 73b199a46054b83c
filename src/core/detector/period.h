/* SPDX-License-Identifier: ISC */
/*
 * core/detector/period.h: whom to probe, and when (SWIM §3.1, §4.3; 3-membership.md, The detector, Whom):
 *
 *	the period's timer -> the next of the ring, of the near list, or of the far one -> probe.c
 *
 * A few of the dead are pinged as well: that is how two halves find each other again.
 */
#ifndef KITH_CORE_PERIOD_H
#define KITH_CORE_PERIOD_H

#include "core/runtime/timer.h"

struct kith_node;

/* Members in a shuffled order. */
struct kith_period_list {
	uint32_t *slots; /* owned */
	uint32_t room, count, at;
};

struct kith_period {
	struct kith_timer timer;
	struct kith_timer watch;  /* core/detector/watch.h */
	struct kith_timer beat;   /* core/detector/beat.h */
	uint32_t notified_digest; /* the last that this hub sent to its metered branches */
	struct kith_period_list near, far;
	uint32_t turn;            /* counts periods: whose turn it is */
	uint32_t slot;            /* the same, by the wall clock (core/detector/schedule.h) */
	uint32_t dead_at;         /* ring position after the failed member that was pinged last */
};

[[nodiscard]] bool kith_period_init(struct kith_node *n);
void kith_period_fini(struct kith_node *n);
/* Begins the periods; called once the own record is signed. */
void kith_period_start(struct kith_node *n);
void kith_period_stop(struct kith_node *n);

#endif
