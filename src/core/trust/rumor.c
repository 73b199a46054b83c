/* SPDX-License-Identifier: ISC */
#include "core/trust/rumor.h"

#include "base/check.h"
#include "core/runtime/state.h"
#include "core/trust/fact.h"

static void append(struct kith_node *n, uint32_t number)
{
	struct kith_gossip *g = n->gossip;
	struct kith_rumor *r = kith_rumor_at(n->gossip, number);
	struct kith_rumor_list *list = &g->queue[r->lane][r->sent];

	r->next = 0;
	r->prev = list->last;
	if (list->last != 0)
		kith_rumor_at(n->gossip, list->last)->next = number;
	else
		list->first = number;
	list->last = number;
	g->busy[r->lane] |= UINT64_C(1) << r->sent;
}

static void unlink_rumor(struct kith_node *n, const struct kith_rumor *r)
{
	struct kith_gossip *g = n->gossip;
	struct kith_rumor_list *list = &g->queue[r->lane][r->sent];

	if (r->next != 0)
		kith_rumor_at(n->gossip, r->next)->prev = r->prev;
	else
		list->last = r->prev;
	if (r->prev != 0)
		kith_rumor_at(n->gossip, r->prev)->next = r->next;
	else
		list->first = r->next;
	if (list->first == 0)
		g->busy[r->lane] &= ~(UINT64_C(1) << r->sent);
}

void kith_rumor_remove(struct kith_node *n, uint32_t number)
{
	struct kith_rumor *r = kith_rumor_at(n->gossip, number);

	unlink_rumor(n, r);
	kith_fact_unref(n, r->record);
	n->gossip->lazy_count -= r->lane == KITH_LANE_LAZY ? 1 : 0;
	kith_slab_give(&n->gossip->rumors, number - 1);
	n->gossip->count--;
}

struct kith_rumor *kith_rumor_of(const struct kith_node *n, uint32_t r,
				 const struct kith_fact *record)
{
	if (r == 0 || !kith_slab_has(&n->gossip->rumors, r - 1) ||
	    kith_rumor_at(n->gossip, r)->record != record)
		return NULL;
	return kith_rumor_at(n->gossip, r);
}

void kith_rumor_drop(struct kith_node *n, uint32_t *r, const struct kith_fact *record)
{
	if (kith_rumor_of(n, *r, record) != NULL)
		kith_rumor_remove(n, *r);
	*r = 0;
}

/* Returns the oldest of the lane's most-sent rumors, or 0 if the lane is empty. */
static uint32_t most_sent(const struct kith_node *n, int lane)
{
	const uint64_t busy = n->gossip->busy[lane];

	return busy != 0 ? n->gossip->queue[lane][63 - __builtin_clzll(busy)].first : 0;
}

/* Evicts the most-sent rumor of the lowest lane. */
static void make_room(struct kith_node *n)
{
	int lane;

	for (lane = KITH_LANE_COUNT - 1; lane >= 0; lane--) {
		const uint32_t number = most_sent(n, lane);

		if (number == 0)
			continue;
		KITH_COUNT(n, gossip_full);
		kith_rumor_remove(n, number);
		return;
	}
}

void kith_rumor_add(struct kith_node *n, uint32_t *r, struct kith_fact *record, enum kith_lane lane)
{
	struct kith_rumor *rumor;
	uint32_t at;

	kith_rumor_drop(n, r, record);
	if (lane == KITH_LANE_LAZY &&
	    !kith_within(n, KITH_LIMITED_LAZY_GOSSIP, n->gossip->lazy_count < KITH_GOSSIP_LAZY_MAX))
		kith_rumor_remove(n, most_sent(n, lane));
	if (n->gossip->count >= KITH_GOSSIP_MAX)
		make_room(n);
	rumor = kith_slab_take(&n->gossip->rumors, &at);
	if (rumor == NULL) {
		make_room(n);
		rumor = kith_slab_take(&n->gossip->rumors, &at);
	}
	KITH_ASSERT(rumor != NULL);
	kith_fact_ref(record);
	rumor->record = record;
	rumor->lane = (uint8_t)lane;
	n->gossip->count++;
	n->gossip->lazy_count += lane == KITH_LANE_LAZY ? 1 : 0;
	*r = at + 1;
	append(n, *r);
}

void kith_rumor_sent(struct kith_node *n, uint32_t number)
{
	struct kith_rumor *r = kith_rumor_at(n->gossip, number);

	unlink_rumor(n, r);
	r->sent++;
	append(n, number);
}
