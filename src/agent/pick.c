/* SPDX-License-Identifier: ISC */
/*
 * Picks instances as `kith pick` does. kithd keeps its decisions in a directory and adds breakers
 * (query/services/grade.c and routing.c); test_agent_pick holds both to the same results.
 */
#include "agent/agent.h"
#include "base/bytes.h"
#include "base/external.h"
#include "base/mem.h"
#include "base/rendezvous.h"
#include <stdlib.h>

/* The vote of an external service's checker is its health, plus one of these offsets. */
enum { QUARANTINED = KITH_SERVICE_HEALTH_COUNT, UNCHECKED = 2 * QUARANTINED };

struct record {
	struct kith_service service;
	struct kith_mid owner; /* all checkers of an external service share it */
	int vote, preference;
};

struct records {
	struct record *all;
	uint32_t count, room;
};

static bool has_mark(const struct kith_service *s, const char *mark)
{
	struct kith_bytes key, value;

	for (size_t at = 0; kith_tag_next(s->meta, &at, &key, &value) == 1;)
		if (kith_bytes_equal(key, kith_bytes_of(mark)))
			return kith_bytes_equal(value, kith_bytes_of("true"));
	return false;
}

static struct record record_of(const struct kith_service *s, const char *zone)
{
	struct record r = {*s, s->owner, (int)s->health,
			   2 * (strcmp(s->zone, zone) == 0) + (s->status != KITH_STATUS_SUSPECT)};
	struct kith_bytes address;
	size_t at = 0;

	if (has_mark(s, KITH_EXTERNAL_KEY) && kith_text_next(s->addrs, &at, &address))
		r.owner = kith_external_owner(address, s->port);
	if (kith_bytes_equal(s->note, kith_bytes_of("not checked yet")))
		r.vote += UNCHECKED;
	else if (s->quarantined)
		r.vote += QUARANTINED;
	return r;
}

/* Omits the records that are in no answer and have no vote. Returns false without memory. */
static bool collect(struct records *r, const struct kith_node *node, struct kith_bytes name)
{
	struct kith_member self;
	struct kith_service s;

	kith_node_self(node, &self);
	for (uint64_t cursor = 0; kith_node_services(node, &cursor, &s);) {
		if (!kith_bytes_equal(s.name, name) || s.status == KITH_STATUS_FAILED ||
		    s.status == KITH_STATUS_LEFT || s.unconfirmed || s.maintenance)
			continue;
		if (!kith_mem_grow(&kith_alloc_libc, (void **)&r->all, &r->room, r->count + 1,
				   sizeof *r->all))
			return false;
		r->all[r->count++] = record_of(&s, self.zone);
	}
	return true;
}

static int by_host(const void *a, const void *b)
{
	const struct record *x = a, *y = b;
	int order = strcmp(x->service.node, y->service.node);

	if (order == 0)
		order = memcmp(&x->service.owner, &y->service.owner, sizeof x->service.owner);
	return order != 0 ? order : kith_bytes_compare(x->service.id, y->service.id);
}

static int by_instance(const struct record *x, const struct record *y)
{
	const int order = memcmp(&x->owner, &y->owner, sizeof x->owner);

	return order != 0 ? order : kith_bytes_compare(x->service.id, y->service.id);
}

static int by_instance_and_vote(const void *a, const void *b)
{
	const struct record *x = a, *y = b;
	int order = by_instance(x, y);

	if (order == 0)
		order = x->vote != y->vote ? x->vote - y->vote : y->preference - x->preference;
	return order != 0 ? order : by_host(x, y);
}

/* Keeps one record of each instance, the first with the median vote, and sorts them by host. */
static void elect(struct records *r)
{
	struct record *all = r->all;
	uint32_t kept = 0;

	qsort(all, r->count, sizeof *all, by_instance_and_vote);
	for (uint32_t first = 0, end = 0; first < r->count; first = end) {
		const int limit = all[first].vote < QUARANTINED ? QUARANTINED : UNCHECKED;
		uint32_t other_voters = 0, elected = first;

		while (++end < r->count && by_instance(&all[first], &all[end]) == 0)
			other_voters += all[end].vote < limit;
		while (all[elected].vote != all[first + other_voters / 2].vote)
			elected++;
		all[kept++] = all[elected];
	}
	r->count = kept;
	qsort(all, r->count, sizeof *all, by_host);
}

/* Removes the critical instances. If all are critical, those that fail open stay. */
static void remove_critical(struct records *r)
{
	bool has_live = false;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < r->count; i++)
		has_live |= r->all[i].service.health != KITH_SERVICE_CRITICAL;
	for (uint32_t i = 0; i < r->count; i++)
		if (has_live ? r->all[i].service.health != KITH_SERVICE_CRITICAL
			     : has_mark(&r->all[i].service, "kith-fail-open"))
			r->all[kept++] = r->all[i];
	r->count = kept;
}

/* Quarantine omits at most half of the instances, and none if it affects all. */
static int rank(const struct records *r, struct kith_bytes key, struct kith_service *picked,
		uint32_t most)
{
	struct kith_rendezvous best[KITH_PICKED_MAX];
	uint32_t count = 0, may_omit = 0;

	for (uint32_t i = 0; i < r->count; i++)
		if (!r->all[i].service.quarantined)
			may_omit = r->count / 2;
	for (uint32_t i = 0; i < r->count; i++) {
		const struct kith_service *s = &r->all[i].service;

		if (s->quarantined && may_omit > 0)
			may_omit--;
		else
			kith_rendezvous_add(
				best, &count, most,
				kith_rendezvous_cost(key, &r->all[i].owner, s->id, s->weight), i);
	}
	for (uint32_t i = 0; i < count; i++)
		picked[i] = r->all[best[i].place].service;
	return (int)count;
}

int kith_agent_pick(const struct kith_agent *a, const char *service, const void *key,
		    size_t key_len, struct kith_service *picked, size_t count)
{
	struct records r = {0};
	int result;

	if (service == NULL || (key == NULL && key_len > 0) || picked == NULL || count < 1 ||
	    count > KITH_PICKED_MAX)
		return KITH_EINVAL;
	result = collect(&r, a->node, kith_bytes_of(service)) ? 0 : KITH_ENOMEM;
	if (result == 0 && r.count > 0) {
		elect(&r);
		remove_critical(&r);
		result = rank(&r, (struct kith_bytes){key, key_len}, picked, (uint32_t)count);
	}
	free(r.all);
	return result;
}
