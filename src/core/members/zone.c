/* SPDX-License-Identifier: ISC */
#include "core/members/zone.h"

#include "base/check.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"
#include <string.h>

enum { SMALL = KITH_ZONES_MAX }; /* the place of those without one, and the small zones' group */

static bool is_present(const struct kith_peer *p)
{
	return p->status != KITH_STATUS_FAILED && p->status != KITH_STATUS_LEFT;
}

/* The place of the zone of that name; a free one, or the last, if there is none yet. */
static uint8_t place_of(const struct kith_node *n, const char *name)
{
	const struct kith_zone *list = n->zones->list;
	uint8_t i, seen = 0, place = SMALL;

	for (i = 0; i < KITH_ZONES_MAX && (seen < n->zones->used || place == SMALL); i++) {
		if (list[i].members == 0) {
			if (place == SMALL)
				place = i;
			continue;
		}
		if (strcmp(list[i].name, name) == 0)
			return i;
		seen++;
	}
	return place;
}

static bool is_larger(const struct kith_zone *a, const struct kith_zone *b)
{
	return a->present != b->present ? a->present > b->present : strcmp(a->name, b->name) < 0;
}

/* Each member concludes the same groups from the same members. */
static void regroup(struct kith_node *n)
{
	struct kith_zones *zs = n->zones;
	uint32_t small = zs->list[SMALL].present;
	uint8_t largest = SMALL, i;

	for (i = 0; i < KITH_ZONES_MAX; i++) {
		const struct kith_zone *z = &zs->list[i];

		if (z->present < KITH_ZONE_LEAST)
			small += z->present;
		else if (largest == SMALL || is_larger(z, &zs->list[largest]))
			largest = i;
	}
	if (small >= KITH_ZONE_LEAST)
		largest = SMALL;
	zs->near = zs->far = 0;
	for (i = 0; i <= SMALL; i++) {
		struct kith_zone *z = &zs->list[i];

		z->group = i < SMALL && z->present >= KITH_ZONE_LEAST ? i : largest;
	}
	for (i = 0; i <= SMALL; i++) {
		const struct kith_zone *z = &zs->list[i];

		if (!zs->has_own || z->group == zs->list[zs->own].group)
			zs->near += z->present;
		else
			zs->far += z->present;
	}
}

static bool is_one(const struct kith_zones *zs)
{
	return zs->used <= 1 && zs->list[SMALL].members == 0;
}

/* A cluster of one zone has one group. */
static void count(struct kith_node *n, struct kith_zone *z, int members, int present)
{
	struct kith_zones *zs = n->zones;
	const bool was_one = is_one(zs);

	if (z != &zs->list[SMALL])
		zs->used += (z->members == 0) - (z->members == 1 && members < 0);
	z->members += (uint32_t)members;
	z->present += (uint32_t)present;
	if (was_one && is_one(zs)) {
		zs->near += (uint32_t)present;
		return;
	}
	regroup(n);
}

void kith_zone_enter(struct kith_node *n, struct kith_peer *p)
{
	const char *name = p->certificate->c.zone;
	struct kith_zone *z;

	p->zone = place_of(n, name);
	z = &n->zones->list[p->zone];
	if (z->members == 0 && p->zone != SMALL && strcmp(z->name, name) != 0) {
		memcpy(z->name, name, strlen(name) + 1);
		memset(&z->rtts, 0, sizeof(z->rtts));
		memset(&z->budget, 0, sizeof(z->budget));
		z->is_introduced = false;
	}
	if (p->is_self) {
		n->zones->own = p->zone;
		n->zones->has_own = true;
	}
	count(n, z, 1, is_present(p) ? 1 : 0);
}

void kith_zone_leave(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_zone *z = &n->zones->list[p->zone];

	KITH_ASSERT(z->members > 0);
	count(n, z, -1, is_present(p) ? -1 : 0);
}

/* --- near and far --------------------------------------------------------------------------------- */

bool kith_zone_is_same(const struct kith_node *n, const struct kith_peer *p, const struct kith_peer *q)
{
	const struct kith_zone *list = n->zones->list;

	return p->zone == q->zone || list[p->zone].group == list[q->zone].group;
}

bool kith_zone_is_near(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_zones *zs = n->zones;

	return zs->far == 0 || zs->list[p->zone].group == zs->list[zs->own].group;
}

bool kith_zone_is_there(const struct kith_node *n, const struct kith_peer *p, enum kith_where where)
{
	return where == KITH_ANYWHERE || kith_zone_is_near(n, p) == (where == KITH_NEAR);
}

void kith_zone_bytes(const struct kith_node *n, const struct kith_peer *p, uint64_t *total, size_t len)
{
	const struct kith_zones *zs = n->zones;

	/* Whoever has no place of its own is known by its certificate alone. */
	if (zs->has_own && (p->zone != SMALL && zs->own != SMALL
				    ? p->zone != zs->own
				    : strcmp(p->certificate->c.zone, n->own->certificate->c.zone) != 0))
		*total += len;
}

bool kith_zone_is_remote(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_zones *zs = n->zones;

	return zs->has_own && p->zone != zs->own && p->zone != SMALL && zs->own != SMALL &&
	       zs->list[p->zone].members >= KITH_ZONE_LEAST &&
	       zs->list[zs->own].present >= KITH_ZONE_LEAST &&
	       (!kith_zone_is_near(n, p) || n->peers->by_status[KITH_STATUS_FAILED] > 0);
}

void kith_zone_note_return(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_zone *z = &n->zones->list[p->zone];

	if (kith_zone_is_remote(n, p) && 2 * z->present < z->members)
		z->heals_until = n->now + KITH_LATE_PERIODS * n->timing.period;
}

void kith_zone_note_heard(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_zone *z = &n->zones->list[p->zone];

	z->heard_until = n->now + KITH_ZONE_PROBE_FAR * n->timing.period;
	n->zones->list[z->group].heard_slot = p->slot;
}

bool kith_zone_is_heard(const struct kith_node *n, const struct kith_peer *p)
{
	return n->now < n->zones->list[p->zone].heard_until;
}

void kith_zone_note_relay(struct kith_node *n, const struct kith_peer *a, const struct kith_peer *b)
{
	const struct kith_peer *far = kith_zone_is_near(n, a) ? b : a;
	kith_us *until = &n->zones->relays_until;

	/* Two far groups that have lost their own link have backups here already. */
	if (kith_zone_is_near(n, far) || !kith_rtt_is_prompt(n, far) ||
	    !(kith_zone_is_near(n, a) || kith_zone_is_near(n, b) || kith_zone_is_same(n, a, b)))
		return;
	n->zones->clients[n->zones->client_count++ % KITH_ZONE_CLIENTS] = far->slot;
	if (n->now < n->zones->next_relay_at) /* a full link causes many at once */
		return;
	n->zones->next_relay_at = n->now + n->timing.period;
	*until = kith_us_min(kith_us_max(*until, n->now) + KITH_ZONE_PROBE_FAR * n->timing.period,
			     n->now + n->timing.period * 4 * KITH_ZONE_PROBE_FAR);
}

bool kith_zone_is_gateway(const struct kith_node *n)
{
	return n->zones->relays_until > n->now + n->timing.period * 2 * KITH_ZONE_PROBE_FAR;
}

uint32_t kith_zone_pick(struct kith_node *n, struct kith_peer **out, uint32_t wanted,
			const struct kith_peer *except)
{
	uint32_t count = kith_ring_pick(n, out, 0, wanted, except, KITH_NEAR);
	struct kith_peer *client;

	if (!kith_zone_is_gateway(n))
		return count;
	client = kith_peer_at(n, n->zones->clients[kith_rng_below(&n->rng, KITH_ZONE_CLIENTS)]);
	if (client == NULL || !kith_peer_is_up(client) || kith_zone_is_near(n, client))
		return count;
	count += count < wanted;
	out[count - 1] = client;
	return count;
}

uint32_t kith_zone_far_groups(const struct kith_node *n, bool is_far[KITH_GROUPS])
{
	const struct kith_zones *zs = n->zones;
	uint32_t count = 0;

	memset(is_far, 0, KITH_GROUPS * sizeof(*is_far));
	for (const struct kith_zone *z = zs->list; zs->far > 0 && z < zs->list + KITH_GROUPS; z++)
		if (z->present > 0 && z->group != zs->list[zs->own].group && !is_far[z->group]) {
			is_far[z->group] = true;
			count++;
		}
	return count;
}

struct kith_peer *kith_zone_pick_in(struct kith_node *n, int group)
{
	const uint32_t count = n->peers->count;
	struct kith_peer *doubted = NULL;

	/* A walk alone would favour the members behind a long stretch of others. */
	for (uint32_t i = 0; i < 2 * count; i++) {
		struct kith_peer *p =
			kith_ring_at(n, i < count ? kith_rng_below(&n->rng, count) : i - count);

		if (n->zones->list[p->zone].group != group || !kith_peer_is_up(p))
			continue;
		if (kith_peer_case(p) == NULL && !kith_silence_doubts_path(p) &&
		    (p->record->body.flags & KITH_MEMBER_FETCHES) != 0) /* else it drops events */
			return p;
		doubted = doubted != NULL ? doubted : p;
	}
	return doubted;
}

uint32_t kith_zone_rank(const struct kith_node *n, const struct kith_mid *from, uint32_t most)
{
	const uint32_t count = n->peers->count, first = kith_ring_seek(n, from);
	uint32_t rank = 0;

	for (uint32_t i = 0; i < count && rank < most; i++) {
		const struct kith_peer *p = kith_ring_at(n, (first + i) % count);

		if (p->is_self)
			break;
		rank += kith_zone_is_near(n, p) && !kith_zone_is_remote(n, p) &&
			p->status == KITH_STATUS_ALIVE && kith_peer_case(p) == NULL &&
			memcmp(&p->record->mid, from, sizeof(*from)) != 0;
	}
	return rank;
}

void kith_zone_check(const struct kith_node *n)
{
	uint32_t members[KITH_ZONES_MAX + 1] = {0}, present[KITH_ZONES_MAX + 1] = {0}, near = 0, far = 0, i;
	uint8_t used = 0;

	for (i = 0; i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);
		const struct kith_zone *z = &n->zones->list[p->zone];

		KITH_ASSERT(p->zone == SMALL || strcmp(z->name, p->certificate->c.zone) == 0);
		members[p->zone]++;
		if (!is_present(p))
			continue;
		present[p->zone]++;
		if (kith_zone_is_near(n, p))
			near++;
		else
			far++;
	}
	for (i = 0; i <= SMALL; i++) {
		const struct kith_zone *z = &n->zones->list[i];

		KITH_ASSERT(z->members == members[i] && z->present == present[i]);
		used += i < SMALL && z->members > 0 ? 1 : 0;
	}
	KITH_ASSERT(used == n->zones->used && near == n->zones->near && far == n->zones->far);
}
