/* SPDX-License-Identifier: ISC */
#include "core/detector/hints.h"

#include "base/mem.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"

bool kith_hints_init(struct kith_node *n)
{
	for (int kind = 0; kind < KITH_HINT_KINDS; kind++)
		n->hints->queues[kind].earned_at = KITH_NEVER;
	return kith_timer_init(n, &n->hints->timer, KITH_TIMER_HINTS, NULL);
}

static void empty(struct kith_node *n, struct kith_hint_queue *q)
{
	kith_mem_free(&n->alloc, q->list);
	q->list = NULL;
	q->count = q->room = 0;
}

void kith_hints_fini(struct kith_node *n)
{
	for (int kind = 0; kind < KITH_HINT_KINDS; kind++)
		empty(n, &n->hints->queues[kind]);
	kith_timer_fini(n, &n->hints->timer);
}

/* Credit lasts only while probes keep earning it. */
static void expire_credit(const struct kith_node *n, struct kith_hint_queue *q)
{
	if (kith_us_elapsed(q->earned_at, n->now) > n->timing.period + n->hints->trip_us)
		q->credit = 0;
}

/* The hints take a round trip to arrive, and the rounds that earn credit several more. */
static kith_us stale_at(const struct kith_node *n)
{
	return n->now + 2 * n->timing.period + 8 * kith_load_lag_us(n) + 4 * n->hints->trip_us;
}

bool kith_hints_are_waiting(const struct kith_node *n)
{
	for (int kind = 0; kind < KITH_HINT_KINDS; kind++)
		if (n->hints->queues[kind].count > 0 && n->now < n->hints->queues[kind].stale_at)
			return true;
	return false;
}

void kith_hints_begin(struct kith_node *n, kith_us trip_us)
{
	n->hints->trip_us = trip_us;
	for (int kind = 0; kind < KITH_HINT_KINDS; kind++) {
		struct kith_hint_queue *q = &n->hints->queues[kind];

		empty(n, q);
		q->stale_at = stale_at(n);
		expire_credit(n, q);
		if (q->credit < KITH_HINT_PROBES)
			q->credit = KITH_HINT_PROBES;
	}
}

void kith_hints_add(struct kith_node *n, const struct kith_peer *p, const struct kith_mid *witness)
{
	struct kith_hint_queue *q =
		&n->hints->queues[kith_peer_is_up(p) ? KITH_HINT_DOWN : KITH_HINT_UP];
	void *list = q->list;

	if (!kith_within(n, KITH_LIMITED_HINTS, q->count < KITH_HINTS_WAITING) ||
	    !kith_mem_grow(&n->alloc, &list, &q->room, q->count + 1, sizeof(*q->list)))
		return;
	q->list = list;
	q->list[q->count] = (struct kith_hint){p->record->mid, .has_witness = witness != NULL};
	if (witness != NULL)
		q->list[q->count].witness = *witness;
	q->count++;
	kith_timer_set_earlier(n, &n->hints->timer, n->now);
}

void kith_hints_earn(struct kith_node *n, enum kith_hint_kind kind)
{
	struct kith_hint_queue *q = &n->hints->queues[kind];

	if (n->now >= q->stale_at)
		empty(n, q);
	if (q->count == 0)
		expire_credit(n, q);
	else
		q->stale_at = stale_at(n);
	if (q->credit < KITH_HINTS_WAITING)
		q->credit += KITH_HINT_PROBES;
	q->earned_at = n->now;
	if (q->credit > KITH_HURRY_CHANGES * KITH_HINT_PROBES)
		n->hints->hurry_until = n->now + KITH_HURRY_PERIODS * n->timing.period;
	if (q->count > 0 || n->now < n->hints->hurry_until)
		kith_timer_set_earlier(n, &n->hints->timer, n->now);
}

bool kith_hints_take(struct kith_node *n, enum kith_hint_kind kind, struct kith_hint *hint)
{
	struct kith_hint_queue *q = &n->hints->queues[kind];
	struct kith_hint *drawn;

	if (q->count == 0 || q->credit == 0 || n->now >= q->stale_at)
		return false;
	drawn = &q->list[kith_rng_below(&n->rng, q->count)];
	*hint = *drawn;
	*drawn = q->list[--q->count];
	if (q->count == 0)
		empty(n, q);
	return true;
}
