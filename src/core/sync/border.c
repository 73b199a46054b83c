/* SPDX-License-Identifier: ISC */
#include "core/sync/border.h"

#include "base/cur.h"
#include "core/detector/queue.h"
#include "core/local/join.h"
#include "core/local/nat.h"
#include "core/local/partner.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/sync/sync.h"
#include "core/transport/carrier.h"
#include "core/transport/stream.h"
#include "core/trust/self.h"
#include <string.h>

enum { PATIENCE_PINGS = 6 }; /* under steady churn the digests never stand still */

bool kith_border_init(struct kith_node *n)
{
	return kith_timer_init(n, &n->border->timer, KITH_TIMER_BORDER, NULL);
}

void kith_border_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->border->timer);
}

/* The repairers of both zones take turns, each long enough for a sync to show. The smaller zone
 * goes first, because its link would carry the syncs of all other zones at once. */
static uint32_t turn_of(const struct kith_node *n, const struct kith_peer *p, uint32_t rank)
{
	const struct kith_zone *here = &n->zones->list[n->zones->own],
			       *there = &n->zones->list[p->zone];
	const bool is_second = here->members != there->members
				       ? here->members > there->members
				       : strcmp(here->name, there->name) > 0;

	return 2 * rank + is_second;
}

static void begin_watch(struct kith_node *n, const struct kith_peer *p, const uint8_t root[8])
{
	struct kith_border *b = n->border;
	const uint32_t rank = kith_partner_repair_rank(n);

	if (rank == KITH_ZONE_REPAIRERS)
		return;
	b->watched = p->record->mid;
	b->their_root = kith_get_u64(root);
	b->local_sum = n->peers->leaf_sum;
	b->gap_us = (1 + turn_of(n, p, rank)) * (KITH_UNDER_WAY + 4 * kith_rtt_expected_us(n, p));
	b->pings = 0;
	b->is_asked = false;
	kith_timer_set(n, &b->timer, n->now + b->gap_us);
}

static bool is_watched(const struct kith_node *n, const struct kith_peer *p)
{
	return memcmp(&n->border->watched, &p->record->mid, sizeof(p->record->mid)) == 0;
}

void kith_border_on_root(struct kith_node *n, struct kith_peer *p, const uint8_t root[8],
			 bool differs, bool is_answer)
{
	struct kith_border *b = n->border;
	const bool is_still =
		b->their_root == kith_get_u64(root) && b->local_sum == n->peers->leaf_sum;

	if (differs)
		kith_carrier_remind(n, p, KITH_MSG_HAVE);
	if (differs && n->now < b->hurry_until && p->zone != b->synced_zone &&
	    turn_of(n, p, 0) == 0 && kith_partner_try(n, p))
		b->hurry_until = 0;
	/* No copy of an outage's news is under way, and under churn no digest stands still. */
	if (differs && n->now < n->zones->list[p->zone].heals_until &&
	    turn_of(n, p, kith_partner_repair_rank(n)) == 0 && kith_partner_try(n, p))
		return;
	/* One member must not keep the watch to itself with pings. */
	if (!kith_timer_is_set(&b->timer) && differs && (is_answer || !is_watched(n, p)))
		begin_watch(n, p, root);
	if (!kith_timer_is_set(&b->timer) || !is_watched(n, p) || (differs && !b->is_asked))
		return;
	b->is_asked = false;
	b->their_root = kith_get_u64(root);
	b->local_sum = n->peers->leaf_sum;
	if (!differs || ((is_still || b->pings >= PATIENCE_PINGS) && kith_partner_try(n, p)))
		kith_timer_stop(n, &b->timer);
}

void kith_border_on_news(struct kith_node *n, const struct kith_stream *s, uint32_t records)
{
	struct kith_peer *p = kith_peer_find(n, &s->peer);

	/* After a partition, a third zone lacks this zone's news too. */
	if (s->id == n->partners->stream && records >= KITH_SYNC_BULK(n) && p != NULL &&
	    kith_zone_is_remote(n, p)) {
		n->border->hurry_until = n->now + KITH_LATE_PERIODS * n->timing.period;
		n->border->synced_zone = p->zone;
	}
	if (n->zones->far > 0 && !kith_timer_is_set(&n->border->timer) &&
	    kith_partner_repair_rank(n) < KITH_ZONE_REPAIRERS &&
	    kith_ring_pick(n, &p, 0, 1, NULL, KITH_FAR) == 1)
		(void)kith_queue_round(n, p, KITH_CAUSE_DIGEST);
}

bool kith_border_needs_no_sync(const struct kith_node *n, const struct kith_stream *s)
{
	const struct kith_peer *p = kith_peer_find(n, &s->peer);
	const bool is_search =
		s->purpose == KITH_STREAM_FOR_SEED
			? !n->join->dials[s->seed].is_forced
			: s->purpose == KITH_STREAM_FOR_SYNC && s->id != n->partners->stream;

	if (s->sync->is_handout) /* it brings keys to a hub of a converted mesh */
		return false;
	if (s->purpose == KITH_STREAM_FOR_SEED && kith_nat_needs_seed(n))
		return false;
	/* The stored record must be good enough for a probe, which then revives the member. */
	return is_search && n->partners->is_joined && !kith_partner_is_waiting(n) && p != NULL &&
	       kith_zone_is_remote(n, p) && p->record->body.state == KITH_MEMBER_ALIVE &&
	       kith_peer_lists(p, &s->addr) >= 0;
}

void kith_border_on_timer(struct kith_node *n, void *)
{
	struct kith_border *b = n->border;
	struct kith_peer *p = kith_peer_find(n, &b->watched);

	if (p == NULL || !kith_peer_is_up(p) || n->own->is_over || b->pings++ == 2 * PATIENCE_PINGS)
		return;
	b->is_asked = true;
	(void)kith_queue_round(n, p, KITH_CAUSE_DIGEST);
	kith_timer_set(n, &b->timer, n->now + b->gap_us);
}
