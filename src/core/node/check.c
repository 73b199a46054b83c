/* SPDX-License-Identifier: ISC */
/* Asserts the invariants that span several parts of the node. */
#include "base/check.h"
#include "core/members/isolation.h"
#include "core/node/node.h"
#include <string.h>

void kith_node_check(const struct kith_node *n)
{
	const struct kith_peers *ps = n->peers;
	uint32_t by_status[KITH_STATUS_COUNT] = {0}, quarantined = 0, stopped = 0, i;
	uint32_t failed_digest = 0, long_failed = 0;
	uint64_t leaf_sum = 0;

	kith_ring_check(n);
	kith_zone_check(n);
	kith_peers_check_issuers(n);
	kith_catalogue_check(n);
	for (i = 0; i < ps->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		KITH_ASSERT(kith_peer_find(n, &p->record->mid) == p);
		KITH_ASSERT(kith_peer_by_sid(n, p->record->sid) == p);
		KITH_ASSERT(p->is_self == (p == n->own->peer));
		KITH_ASSERT(kith_peer_case(p) == NULL || kith_peer_case(p)->peer == p);
		KITH_ASSERT(p->status != KITH_STATUS_SUSPECT || kith_peer_case(p) != NULL);
		KITH_ASSERT(!p->is_self || p->status == KITH_STATUS_ALIVE || n->own->is_over);
		KITH_ASSERT(!p->is_unconfirmed ||
			    (kith_peer_is_present(p) && !p->is_reached && p->ledger != NULL));
		by_status[p->status]++;
		quarantined += kith_flap_is_quarantined(p) ? 1 : 0;
		stopped += kith_peer_is_stopped(p);
		long_failed += p->is_long_failed;
		failed_digest += kith_peer_failed_digest(p);
		leaf_sum += kith_leaf_of(n, p);
	}
	KITH_ASSERT(ps->count <= n->max_members);
	KITH_ASSERT(memcmp(by_status, ps->by_status, sizeof(by_status)) == 0);
	KITH_ASSERT(quarantined == n->ledgers->quarantined && stopped == ps->stopped);
	KITH_ASSERT(long_failed == ps->long_failed);
	KITH_ASSERT(leaf_sum == ps->leaf_sum && failed_digest == ps->failed_digest);
	KITH_ASSERT(leaf_sum == kith_leaves_of(n, 0, KITH_LEAF_GROUPS - 1, &i) && i == ps->count);
	KITH_ASSERT(n->gossip->lazy_count <= KITH_GOSSIP_LAZY_MAX);
	for (i = 0, leaf_sum = 0; i < n->tombs->count; i++)
		if (n->tombs->table[i].counts)
			leaf_sum += n->tombs->table[i].leaf;
	KITH_ASSERT(leaf_sum == n->tombs->sum);
	for (i = 0; i < KITH_PINGS_MAX; i++) {
		const struct kith_ping *g = &n->pings->table[i];

		KITH_ASSERT((g->open != 0) == kith_timer_is_set(&g->timer));
		KITH_ASSERT((g->open & 1u << KITH_PING_TCP) != 0 || g->stream == 0);
	}
	KITH_ASSERT(n->timers.count <= n->timer_count);
	KITH_ASSERT(n->gossip->count <= KITH_GOSSIP_MAX);
	KITH_ASSERT(n->streams->unproven <= n->streams->count);
	KITH_ASSERT(n->out.head <= n->out.tail && n->out.tail <= n->out.room);
	KITH_ASSERT(n->health->score <= KITH_HEALTH_MAX);
}
