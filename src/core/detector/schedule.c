/* SPDX-License-Identifier: ISC */
#include "core/detector/schedule.h"

#include "core/local/partner.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/zone.h"
#include "core/mesh/mesh.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"

/* A prime above KITH_MEMBERS_MAX, so that its multiples visit every distance once per pass. */
#define STRIDE UINT64_C(2654435761)

bool kith_schedule_applies(const struct kith_node *n)
{
	return KITH_USES(n, RING_PROBE) && (n->partners->is_joined || n->partners->count > 0) &&
	       n->peers->count > 1;
}

/* With zones the targets come from shuffled lists, and every slot has the successor's phase. */
static uint32_t ring_index(const struct kith_node *n, uint32_t slot)
{
	const uint32_t count = n->peers->count;
	const uint32_t own = kith_ring_seek(n, &n->own->peer->record->mid);
	const bool is_successor = slot % 2 == 0 || n->zones->has_circles;
	const uint32_t skipped = is_successor ? 0 : (uint32_t)(slot / 2 * STRIDE % (count - 1));

	return (own + 1 + skipped) % count;
}

struct kith_peer *kith_schedule_target(const struct kith_node *n, uint32_t slot)
{
	struct kith_peer *p;

	if (slot % 2 == 0)
		return kith_ring_successor(n);
	p = kith_ring_at(n, ring_index(n, slot));
	return kith_peer_is_up(p) ? p : NULL;
}

kith_us kith_schedule_next(const struct kith_node *n, uint32_t *slot)
{
	const kith_us period = n->timing.period;
	const kith_us wall = kith_wall_unix_ms(n) * KITH_MS;
	const uint32_t current = (uint32_t)(wall / period);
	kith_us wait = -(wall % period);
	uint32_t phase;

	/* A late timer may fire just inside the next slot, which is then still to come. */
	if (*slot + 1 != current) {
		*slot = current;
		wait += period;
	}
	/* The pings of a branch keep one phase, because the hubs notice a late one. */
	phase = ring_index(n, kith_mesh_self_is_branch(n) ? 0 : *slot + 1);
	wait += period * (2 * (kith_us)phase + 1) / 2 / n->peers->count;
	return kith_us_add(n->now, kith_us_max(wait, KITH_MS));
}
