/* SPDX-License-Identifier: ISC */
#include "query/services/routing.h"
#include "base/mem.h"
#include "query/services/directory_in.h"
#include "query/services/external.h"

#include <stdlib.h>

/* One record of the name under decision. */
struct candidate {
	const struct kith_service *service;
	uint32_t rank;	       /* in the directory */
	struct kith_mid owner; /* from kith_instance_owner() */
	kith_us opened_at;     /* KITH_NEVER unless it is usable and its breaker is open */
	struct kith_decision route;
	bool is_shown_held;
};

bool kith_offer_is_usable(const struct kith_offer *o)
{
	return kith_service_is_usable(&o->service) && !o->route.is_duplicate &&
	       o->route.breaker != KITH_BREAKER_OPEN;
}

/* --- external services --- */

/* A checker's vote is its health. The others abstain, and follow in the order of their use. */
enum { DRAINED = KITH_SERVICE_HEALTH_COUNT, ABSENT, LEFT };

static int vote_of(const struct candidate *c)
{
	const struct kith_service *s = c->service;

	if (s->status == KITH_STATUS_LEFT)
		return LEFT;
	if (s->status == KITH_STATUS_FAILED || s->quarantined)
		return ABSENT;
	return s->maintenance ? DRAINED : (int)s->health;
}

static int compare_bytes(struct kith_bytes a, struct kith_bytes b)
{
	if (a.len != b.len)
		return a.len < b.len ? -1 : 1;
	return memcmp(a.p, b.p, a.len);
}

/* The spelling of the name counts, as it does for the rights in a certificate. */
static int compare_instances(const struct candidate *x, const struct candidate *y)
{
	int order = memcmp(x->owner.b, y->owner.b, sizeof(x->owner.b));

	if (order == 0)
		order = compare_bytes(x->service->name, y->service->name);
	return order != 0 ? order : compare_bytes(x->service->id, y->service->id);
}

static int by_instance_and_vote(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;
	int order = compare_instances(x, y);

	if (order == 0)
		order = vote_of(x) - vote_of(y);
	return order != 0 ? order : (x->rank > y->rank) - (x->rank < y->rank);
}

static int preference(const struct candidate *c, const char *own_zone)
{
	return 2 * (strcmp(c->service->zone, own_zone) == 0) +
	       (c->service->status != KITH_STATUS_SUSPECT);
}

/* Lists one of the checkers, which are sorted by vote. The median wins; in a tie, the better. */
static void elect(struct candidate *all, uint32_t count, const char *own_zone)
{
	struct kith_decision route = {.is_duplicate = true};
	uint32_t listed = 0;
	int result;

	for (uint32_t i = 0; i < count; i++) {
		route.checkers += vote_of(&all[i]) < DRAINED;
		route.healthy += vote_of(&all[i]) < KITH_SERVICE_CRITICAL;
	}
	result = vote_of(&all[route.checkers > 0 ? (route.checkers - 1) / 2 : 0]);
	for (uint32_t i = 0; i < count; i++) {
		all[i].route = route;
		if (vote_of(&all[i]) == result &&
		    (vote_of(&all[listed]) != result ||
		     preference(&all[i], own_zone) > preference(&all[listed], own_zone)))
			listed = i;
	}
	all[listed].route.is_duplicate = false;
}

static void merge_checkers(const struct kith_directory *d, struct candidate *all, uint32_t count)
{
	struct kith_member self;
	uint32_t end = 0;

	kith_node_self(d->node, &self);
	qsort(all, count, sizeof(*all), by_instance_and_vote);
	for (uint32_t i = 0; i < count; i = end) {
		while (end < count && compare_instances(&all[i], &all[end]) == 0)
			end++;
		if (kith_is_external(all[i].service))
			elect(all + i, end - i, self.zone);
	}
}

/* --- breakers --- */

static int by_opening(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;

	if (x->opened_at != y->opened_at)
		return x->opened_at < y->opened_at ? -1 : 1;
	return (x->rank > y->rank) - (x->rank < y->rank);
}

static void apply_breakers(struct kith_directory *d, struct candidate *all, uint32_t count)
{
	uint32_t usable = 0;

	for (struct candidate *c = all; c < all + count; c++) {
		const struct kith_breaker *b;

		if (c->route.is_duplicate)
			continue;
		usable += kith_service_is_usable(c->service);
		b = kith_breakers_find(&d->routing.breakers, c->service);
		if (b == NULL)
			continue;
		c->route.breaker = b->state;
		c->is_shown_held = b->is_shown_held;
		if (b->state == KITH_BREAKER_OPEN && kith_service_is_usable(c->service))
			c->opened_at = b->since;
	}
	qsort(all, count, sizeof(*all), by_opening);
	for (uint32_t i = 0; i < count && all[i].opened_at != KITH_NEVER; i++) {
		const bool is_held = i >= usable / 2;

		if (is_held)
			all[i].route.breaker = KITH_BREAKER_HELD;
		if (is_held != all[i].is_shown_held)
			d->routing.has_hold_change = true;
	}
}

/* --- the queue of names --- */

static bool needs_routing(const struct kith_directory *d, const struct kith_service *s)
{
	const struct kith_breaker *b = kith_breakers_find(&d->routing.breakers, s);

	return kith_is_external(s) || (b != NULL && b->state != KITH_BREAKER_CLOSED);
}

const struct kith_offer *kith_routing_listed(struct kith_directory *d, const struct kith_service *s)
{
	struct candidate wanted = {.service = s};
	struct kith_offer_range range;

	if (!needs_routing(d, s) || kith_directory_update(d) != 0)
		return NULL;
	wanted.owner = kith_instance_owner(s);
	range = kith_directory_offers(d, s->name);
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);
		const struct candidate each = {.service = &o->service,
					       .owner = kith_instance_owner(&o->service)};

		if (!o->route.is_duplicate && compare_instances(&wanted, &each) == 0)
			return o;
	}
	return NULL;
}

const struct kith_offer *kith_routing_external(struct kith_directory *d, struct kith_bytes name,
					       struct kith_bytes id)
{
	const struct kith_name_group *g = kith_name_group_find(d->sets.service_names, name);
	struct kith_offer_range range;

	if (g == NULL || !g->is_routed || kith_directory_update(d) != 0)
		return NULL;
	range = kith_directory_offers(d, name);
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);

		if (o->route.checkers > 0 && !o->route.is_duplicate &&
		    compare_bytes(o->service.id, id) == 0)
			return o;
	}
	return NULL;
}

static bool is_same_route(const struct kith_decision *a, const struct kith_decision *b)
{
	return a->checkers == b->checkers && a->healthy == b->healthy && a->breaker == b->breaker &&
	       a->is_duplicate == b->is_duplicate;
}

static int decide(struct kith_directory *d, struct kith_name_group *g)
{
	const struct kith_offer_range range = kith_directory_offers(d, kith_listed_text(g->name));
	struct candidate *all = kith_mem_new(d->alloc, range.count, sizeof(*all));

	if (all == NULL)
		return KITH_ENOMEM;
	g->is_routed = false;
	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_service *s = &kith_range_offer(&range, i)->service;

		all[i] = (struct candidate){.service = s,
					    .rank = range.rank + i,
					    .owner = kith_instance_owner(s),
					    .opened_at = KITH_NEVER};
		g->is_routed = g->is_routed || needs_routing(d, s);
	}
	merge_checkers(d, all, range.count);
	apply_breakers(d, all, range.count);
	for (uint32_t i = 0; i < range.count; i++)
		if (!is_same_route(&kith_directory_offer(d, all[i].rank)->route, &all[i].route))
			kith_listed_offer_route(d, all[i].rank, all[i].route);
	kith_mem_free(d->alloc, all);
	return 0;
}

static void enqueue(struct kith_directory *d, struct kith_name_group *g)
{
	if (!kith_list_has(&g->in_queue))
		kith_list_append(&d->routing.queue, &g->in_queue);
}

void kith_routing_note(struct kith_directory *d, struct kith_name_group *g,
		       const struct kith_service *s)
{
	if (g->is_routed || needs_routing(d, s))
		enqueue(d, g);
}

void kith_directory_reroute(struct kith_directory *d, struct kith_bytes name)
{
	struct kith_name_group *g = kith_name_group_find(d->sets.service_names, name);

	if (g != NULL)
		enqueue(d, g);
}

int kith_routing_update(struct kith_directory *d)
{
	while (!kith_list_is_empty(&d->routing.queue)) {
		struct kith_name_group *g =
			KITH_CONTAINER(d->routing.queue.next, struct kith_name_group, in_queue);

		if (decide(d, g) != 0)
			return KITH_ENOMEM;
		kith_list_remove(&g->in_queue);
	}
	return 0;
}
