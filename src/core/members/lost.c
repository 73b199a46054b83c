/* SPDX-License-Identifier: ISC */
#include "core/members/lost.h"

#include "base/addr.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"

static struct kith_lost_addr *find(struct kith_lost *l, const struct kith_addr *a)
{
	for (uint32_t i = 0; i < l->count; i++)
		if (kith_addr_eq(&l->table[i].addr, a))
			return &l->table[i];
	return NULL;
}

static void drop(struct kith_lost *l, struct kith_lost_addr *entry)
{
	*entry = l->table[--l->count];
	l->is_changed = true;
}

/* A random victim gives each host another sample, which later losses replace only gradually. */
static struct kith_lost_addr *make_room(struct kith_node *n, bool has_stopped)
{
	struct kith_lost *l = n->lost;
	uint32_t start;

	if (kith_within(n, KITH_LIMITED_LOST, l->count < KITH_LOST_MAX))
		return &l->table[l->count++];
	start = kith_rng_below(&n->rng, KITH_LOST_MAX);
	for (uint32_t i = 0; i < KITH_LOST_MAX; i++)
		if (l->table[(start + i) % KITH_LOST_MAX].has_stopped)
			return &l->table[(start + i) % KITH_LOST_MAX];
	return has_stopped ? NULL : &l->table[start];
}

void kith_lost_add(struct kith_node *n, const struct kith_lost_addr *lost)
{
	struct kith_lost_addr *entry = find(n->lost, &lost->addr);

	if (entry == NULL)
		entry = make_room(n, lost->has_stopped);
	if (entry == NULL)
		return;
	*entry = *lost;
	n->lost->is_changed = true;
}

static bool is_in_use(const struct kith_node *n, const struct kith_addr *a)
{
	for (uint32_t i = 0; i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		if (kith_peer_is_up(p) && !p->is_unconfirmed && kith_peer_lists(p, a) >= 0)
			return true;
	}
	return false;
}

const struct kith_addr *kith_lost_next(struct kith_node *n)
{
	struct kith_lost *l = n->lost;

	while (l->count > 0) {
		struct kith_lost_addr *entry;

		/* Frequent restarts must not keep the node at the head of the list. */
		if (l->dialled.family == 0)
			l->turn = kith_rng_below(&n->rng, l->count);
		entry = &l->table[l->turn++ % l->count];
		if (n->now - entry->since < KITH_LOST_TIME && !is_in_use(n, &entry->addr)) {
			l->dialled = entry->addr;
			return &l->dialled;
		}
		drop(l, entry);
	}
	return NULL;
}

void kith_lost_on_result(struct kith_node *n, enum kith_seed_result result)
{
	struct kith_lost_addr *entry = find(n->lost, &n->lost->dialled);
	const bool is_stranger = result == KITH_SEED_CLOSED || result == KITH_SEED_UNTRUSTED;

	if (entry == NULL)
		return;
	entry->rebuffs = is_stranger ? entry->rebuffs + 1 : 0;
	if (result == KITH_SEED_JOINED || result == KITH_SEED_SELF ||
	    entry->rebuffs >= KITH_LOST_REBUFFS)
		drop(n->lost, entry);
}
