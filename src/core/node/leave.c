/* SPDX-License-Identifier: ISC */
#include "core/node/leave.h"

#include "core/broadcast/handoff.h"
#include "core/local/offer.h"
#include "core/node/node.h"
#include <string.h>

#define PUT_AGAIN (500 * KITH_MS) /* to others each time: some may be dead */
#define JOIN_POLL (10 * KITH_MS)
#define JOIN_WAIT KITH_SECOND

bool kith_leave_init(struct kith_node *n)
{
	return kith_timer_init(n, &n->leave->timer, KITH_TIMER_LEAVE, NULL);
}

void kith_leave_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->leave->timer);
}

int kith_node_shutdown(struct kith_node *n, kith_us now, uint16_t back_s)
{
	int error;

	if (n == NULL)
		return KITH_EINVAL;
	if (n->leave->is_leaving)
		return KITH_ESTATE;
	n->own->body.flags |= KITH_MEMBER_SHUTDOWN;
	error = kith_node_restart(n, now, back_s);
	if (error != 0)
		n->own->body.flags &= (uint8_t)~KITH_MEMBER_SHUTDOWN;
	return error;
}

static void done(struct kith_node *n)
{
	struct kith_event e = {.kind = KITH_EVENT_LEAVE_DONE};

	if (n->leave->got_count > 0)
		e.by = n->leave->got[0];
	kith_timer_stop(n, &n->leave->timer);
	n->leave->is_done = true;
	kith_out_event(n, &e);
}

static void put(struct kith_node *n)
{
	struct kith_peer *to[KITH_LEAVE_CONFIRMS];
	const uint32_t count = kith_ring_pick(n, to, 0, KITH_LEAVE_CONFIRMS, NULL, KITH_ANYWHERE);
	struct kith_msg m = {.kind = KITH_MSG_PUT, .k = n->leave->id};
	uint32_t i;

	m.items[m.item_count++] = n->own->peer->record->fact.raw;
	for (i = 0; i < count; i++) {
		struct kith_packet pk;

		if (kith_packet_begin_for(n, &pk, to[i], KITH_TRAFFIC_VITAL) && kith_packet_add(&pk, &m))
			kith_packet_send(n, &pk);
	}
}

/* As many confirmations as there are members to give them, three at most. */
static uint32_t confirms_needed(struct kith_node *n)
{
	struct kith_peer *to[KITH_LEAVE_CONFIRMS];

	return kith_ring_pick(n, to, 0, KITH_LEAVE_CONFIRMS, NULL, KITH_ANYWHERE);
}

/* Members keep the services of a restarting node in their answers, so its bad news must get out. */
static bool is_handed_over(const struct kith_node *n)
{
	return kith_handoff_is_done(n) && !kith_own_offers_are_spreading(n);
}

/* Repeats the record until it is confirmed, and hands over user events and bad news. */
static void step(struct kith_node *n)
{
	struct kith_leave *l = n->leave;
	kith_us next;

	if (n->now >= l->until || (l->is_confirmed && is_handed_over(n))) {
		done(n);
		return;
	}
	if (!l->is_confirmed && n->now >= l->next_put) {
		put(n);
		l->next_put = kith_us_add(n->now, PUT_AGAIN);
	}
	kith_handoff_step(n);
	next = is_handed_over(n) ? l->next_put : kith_us_add(n->now, KITH_BROADCAST_PACE);
	kith_timer_set(n, &l->timer, kith_us_min(l->until, next));
}

/* The drain of a busy host may be more than the tree and the last seconds of gossip can carry, and no
 * member could repair what none has. So two members get it by a sync. */
static void hand_over_backlog(struct kith_node *n)
{
	struct kith_peer *to[2];
	uint32_t count;

	if (n->gossip->count <= KITH_TREE_PENDING || !kith_own_offers_are_spreading(n))
		return;
	count = kith_ring_pick_to_dial(n, to, 2, KITH_NEAR);
	for (uint32_t i = 0; i < count; i++)
		if (to[i]->record->body.addr_count > 0)
			(void)kith_stream_dial(n, &to[i]->record->body.addrs[to[i]->addr_index],
					       KITH_STREAM_FOR_SYNC, &to[i]->record->mid, 0);
}

/* A seed learns of this node before this node learns of the seed. So a node that knows nobody lets
 * a running join continue for a moment; otherwise the seed would declare it failed. */
static void start(struct kith_node *n)
{
	struct kith_leave *l = n->leave;
	const bool is_alone = n->own->peer == NULL || confirms_needed(n) == 0;

	if (is_alone && n->own->peer != NULL && n->streams->count > 0 &&
	    n->now < l->until - (KITH_LEAVE_TIME - JOIN_WAIT)) {
		kith_timer_set(n, &l->timer, kith_us_add(n->now, JOIN_POLL));
		return;
	}
	l->has_started = true;
	kith_join_stop(n);
	if (is_alone) {
		done(n);
		return;
	}
	hand_over_backlog(n);
	kith_handoff_begin(n);
	step(n);
}

void kith_leave_begin(struct kith_node *n)
{
	struct kith_leave *l = n->leave;

	l->is_leaving = true;
	l->id = (uint32_t)kith_rng_next(&n->rng) | 1u << 16; /* above those of kith_packet_add_put() */
	l->until = kith_us_add(n->now, KITH_LEAVE_TIME);
	kith_period_stop(n);
	start(n);
}

void kith_leave_on_timer(struct kith_node *n, void *)
{
	if (n->leave->has_started)
		step(n);
	else
		start(n);
}

void kith_leave_on_got(struct kith_node *n, const struct kith_peer *from, uint32_t id)
{
	struct kith_leave *l = n->leave;
	uint32_t i;

	if (!l->has_started || l->is_done || l->is_confirmed || id != l->id)
		return;
	for (i = 0; i < l->got_count; i++)
		if (memcmp(l->got[i].b, from->record->mid.b, sizeof(l->got[i].b)) == 0)
			return;
	l->got[l->got_count++] = from->record->mid;
	l->is_confirmed = l->got_count >= confirms_needed(n);
	if (l->is_confirmed)
		step(n);
}
