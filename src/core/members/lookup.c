/* SPDX-License-Identifier: ISC */
/* Finds and counts members without changing the table. core/members/peer.h declares these
 * functions. */
#include "base/check.h"
#include "base/cur.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/runtime/state.h"
#include "core/trust/trust.h"
#include <string.h>

struct kith_peer *kith_peer_at(const struct kith_node *n, uint32_t slot)
{
	return kith_slab_has(&n->peers->table, slot) ? kith_slab_at(&n->peers->table, slot) : NULL;
}

struct kith_peer *kith_peer_find(const struct kith_node *n, const struct kith_mid *mid)
{
	const uint32_t at = kith_ring_seek(n, mid);

	return kith_ring_is_at(n, at, mid) ? kith_ring_at(n, at) : NULL;
}

struct kith_peer *kith_peer_by_sid(const struct kith_node *n, const uint8_t sid[KITH_SID_LEN])
{
	const uint32_t slot = kith_map_get(&n->peers->by_sid, kith_get_u64(sid));

	return slot == KITH_MAP_NONE ? NULL : kith_slab_at(&n->peers->table, slot);
}

uint32_t kith_peers_present(const struct kith_node *n)
{
	const uint32_t *by = n->peers->by_status;

	return by[KITH_STATUS_ALIVE] + by[KITH_STATUS_SUSPECT] + by[KITH_STATUS_RESTARTING];
}

uint32_t kith_peers_up(const struct kith_node *n)
{
	return n->peers->by_status[KITH_STATUS_ALIVE] + n->peers->by_status[KITH_STATUS_SUSPECT];
}

static uint32_t count_of_issuer(const struct kith_node *n, const uint8_t id[16])
{
	uint32_t i, count = 0;

	for (i = 0; i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		count += kith_peer_is_present(p) && memcmp(p->certificate->c.issuer, id,
							   sizeof(p->certificate->c.issuer)) == 0;
	}
	return count;
}

uint32_t kith_peers_of_issuer(const struct kith_node *n, const struct kith_trusted *t)
{
	return n->trust->has_member_counts ? t->members : count_of_issuer(n, t->is.id);
}

void kith_peers_check_issuers(const struct kith_node *n)
{
	for (uint32_t i = 0; i < n->trust->count; i++)
		KITH_ASSERT(kith_peers_of_issuer(n, &n->trust->table[i]) ==
			    count_of_issuer(n, n->trust->table[i].is.id));
}

uint32_t kith_mid_failed_digest(const struct kith_mid *mid)
{
	return kith_get_u32(mid->b + 4) | 1;
}

uint32_t kith_peer_failed_digest(const struct kith_peer *p)
{
	return kith_peer_has_verdict(p) ? kith_mid_failed_digest(&p->record->mid) : 0;
}

bool kith_peers_issuer_has_room(const struct kith_node *n, const struct kith_certificate *c)
{
	const struct kith_trusted *group = kith_trust_group(n, c);
	const uint32_t limit = group != NULL ? group->is.scope.live_max : 0;
	uint32_t count = 0;

	for (uint32_t i = 0; limit > 0 && i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		count += kith_peer_is_admitted(p) &&
			 kith_trust_is_in_group(n, group, &p->certificate->c);
	}
	return limit == 0 || count < limit;
}

bool kith_peer_is_displaced(const struct kith_node *n, const struct kith_peer *p)
{
	return p->is_unconfirmed && !kith_peers_issuer_has_room(n, &p->certificate->c);
}
