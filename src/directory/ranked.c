/* SPDX-License-Identifier: ISC */
#include "directory/ranked.h"
#include "base/check.h"

#include <stddef.h>

enum {
	SKEW_MAX = 3,	 /* a subtree weighs at most this many times its sibling */
	SKEW_SINGLE = 2, /* below this ratio of inner to outer grandchild, one rotation is enough */
	DEPTH_MAX = 80,	 /* each level sheds a quarter of the weight, and (4/3)^80 > 2^32 */
};

/* The links that lead from the root to a changed place. */
struct path {
	struct kith_ranked **links[DEPTH_MAX];
	uint32_t depth;
};

uint32_t kith_ranked_count(const struct kith_ranked *set)
{
	return set != NULL ? set->count : 0;
}

static uint64_t weight(const struct kith_ranked *set)
{
	return (uint64_t)kith_ranked_count(set) + 1;
}

static void recount(struct kith_ranked *t)
{
	t->count = kith_ranked_count(t->child[0]) + 1 + kith_ranked_count(t->child[1]);
	t->has_changed = true;
}

/* Makes the child on this side the root of the subtree. */
static void rotate(struct kith_ranked **link, int side)
{
	struct kith_ranked *down = *link, *up = down->child[side];

	KITH_ASSERT(up != NULL);
	down->child[side] = up->child[!side];
	up->child[!side] = down;
	recount(down);
	recount(up);
	*link = up;
}

static void rebalance(struct path *p)
{
	while (p->depth > 0) {
		struct kith_ranked **link = p->links[--p->depth], *t = *link;
		const int side = weight(t->child[1]) > weight(t->child[0]);
		const struct kith_ranked *heavy = t->child[side];

		recount(t);
		if (heavy == NULL || weight(heavy) <= SKEW_MAX * weight(t->child[!side]))
			continue;
		if (weight(heavy->child[!side]) >= SKEW_SINGLE * weight(heavy->child[side]))
			rotate(&t->child[side], !side);
		rotate(link, side);
	}
}

static struct kith_ranked **descend(struct path *p, struct kith_ranked **link, int side)
{
	KITH_ASSERT(p->depth < DEPTH_MAX);
	p->links[p->depth++] = link;
	return &(*link)->child[side];
}

/* Returns the link that holds the key's item, or would hold it. */
static struct kith_ranked **seek(struct path *p, struct kith_ranked **link,
				 kith_ranked_order *order, const void *key)
{
	int sign;

	p->depth = 0;
	while (*link != NULL && (sign = order(key, *link)) != 0)
		link = descend(p, link, sign > 0);
	return link;
}

void kith_ranked_add(struct kith_ranked **set, kith_ranked_order *order, const void *key,
		     struct kith_ranked *item)
{
	struct path p;
	struct kith_ranked **link = seek(&p, set, order, key);

	KITH_ASSERT(*link == NULL);
	*item = (struct kith_ranked){.count = 1, .has_changed = true};
	*link = item;
	rebalance(&p);
}

static struct kith_ranked *take_first(struct kith_ranked **link)
{
	struct kith_ranked *first;
	struct path p;

	p.depth = 0;
	while ((*link)->child[0] != NULL)
		link = descend(&p, link, 0);
	first = *link;
	*link = first->child[1];
	rebalance(&p);
	return first;
}

void kith_ranked_remove(struct kith_ranked **set, kith_ranked_order *order, const void *key)
{
	struct path p;
	struct kith_ranked **link = seek(&p, set, order, key), *item = *link;

	KITH_ASSERT(item != NULL);
	if (item->child[1] == NULL) {
		*link = item->child[0];
	} else {
		*link = take_first(&item->child[1]);
		(*link)->child[0] = item->child[0];
		(*link)->child[1] = item->child[1];
		(void)descend(&p, link, 1);
	}
	rebalance(&p);
}

struct kith_ranked *kith_ranked_find(struct kith_ranked *set, kith_ranked_order *order,
				     const void *key)
{
	struct kith_ranked *found = NULL;

	while (set != NULL) {
		const int sign = order(key, set);

		if (sign == 0)
			found = set;
		set = set->child[sign > 0];
	}
	return found;
}

uint32_t kith_ranked_below(struct kith_ranked *set, kith_ranked_order *order, const void *key)
{
	uint32_t below = 0;

	while (set != NULL) {
		const int side = order(key, set) > 0;

		if (side == 1)
			below += kith_ranked_count(set->child[0]) + 1;
		set = set->child[side];
	}
	return below;
}

struct kith_ranked *kith_ranked_at(struct kith_ranked *set, uint32_t rank)
{
	for (;;) {
		uint32_t before;

		KITH_ASSERT(set != NULL);
		before = kith_ranked_count(set->child[0]);
		if (rank == before)
			return set;
		if (rank < before) {
			set = set->child[0];
		} else {
			set = set->child[1];
			rank -= before + 1;
		}
	}
}

void kith_ranked_touch(struct kith_ranked *set, kith_ranked_order *order, const void *key)
{
	for (;;) {
		int sign;

		KITH_ASSERT(set != NULL);
		set->has_changed = true;
		sign = order(key, set);
		if (sign == 0)
			return;
		set = set->child[sign > 0];
	}
}
