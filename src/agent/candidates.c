/* SPDX-License-Identifier: ISC */
#include "agent/candidates.h"
#include "base/bytes.h"
#include "base/external.h"
#include "base/mem.h"
#include "base/service_marks.h"
#include <stdlib.h>

/* The vote of an external service's checker is its health, plus one of these offsets. */
enum { QUARANTINED = KITH_SERVICE_HEALTH_COUNT, UNCHECKED = 2 * QUARANTINED };

struct record {
	struct kith_service service;
	struct kith_mid owner; /* all checkers of an external service share it */
	int vote, preference;
	uint32_t source;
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

static struct record record_of(const struct kith_service *s, const char *zone, uint32_t source)
{
	struct record r = {*s, s->owner, (int)s->health,
			   2 * (strcmp(s->zone, zone) == 0) + (s->status != KITH_STATUS_SUSPECT),
			   source};
	struct kith_bytes address;
	size_t at = 0;

	if (has_mark(s, KITH_EXTERNAL_KEY) && kith_text_next(s->addrs, &at, &address))
		r.owner = kith_external_owner(address, s->port);
	if (kith_bytes_equal(s->note, kith_bytes_of(KITH_CHECKS_UNCHECKED)))
		r.vote += UNCHECKED;
	else if (s->quarantined)
		r.vote += QUARANTINED;
	return r;
}

static bool add_source(struct kith_candidates *c, const struct kith_service *s)
{
	struct kith_candidate_source source = {.owner = s->owner, .id_len = (uint8_t)s->id.len};

	if (!kith_mem_grow(&kith_alloc_libc, (void **)&c->sources, &c->source_room,
			   c->source_count + 1, sizeof source))
		return false;
	memcpy(source.key, s->key, sizeof source.key);
	memcpy(source.id, s->id.p, s->id.len);
	c->sources[c->source_count++] = source;
	return true;
}

/* Omits the records that are in no answer and have no vote. Returns false without memory. */
static bool collect(struct kith_candidates *c, struct records *r, const struct kith_node *node,
		    struct kith_bytes name)
{
	struct kith_member self;
	struct kith_service s;

	kith_node_self(node, &self);
	c->self = self.mid;
	for (uint64_t cursor = 0; kith_node_services(node, &cursor, &s);) {
		if (!kith_bytes_equal(s.name, name))
			continue;
		if (!add_source(c, &s))
			return false;
		if (s.status == KITH_STATUS_FAILED || s.status == KITH_STATUS_LEFT ||
		    s.unconfirmed || s.maintenance)
			continue;
		if (!kith_mem_grow(&kith_alloc_libc, (void **)&r->all, &r->room, r->count + 1,
				   sizeof *r->all))
			return false;
		r->all[r->count++] = record_of(&s, self.zone, c->source_count - 1);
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
			     : has_mark(&r->all[i].service, KITH_FAIL_OPEN_KEY))
			r->all[kept++] = r->all[i];
	r->count = kept;
}

/* Quarantine omits at most half of the instances, and none if it affects all. */
static void hash_records(struct kith_candidates *c, const struct records *r)
{
	uint32_t may_omit = 0;

	for (uint32_t i = 0; i < r->count; i++)
		if (!r->all[i].service.quarantined)
			may_omit = r->count / 2;
	for (uint32_t i = 0; i < r->count; i++) {
		const struct kith_service *s = &r->all[i].service;

		if (s->quarantined && may_omit > 0)
			may_omit--;
		else
			c->all[c->count++] = (struct kith_rendezvous_candidate){
				kith_rendezvous_instance(&r->all[i].owner, s->id), r->all[i].source,
				s->weight};
	}
}

static bool choose(struct kith_candidates *c, struct records *r)
{
	if (r->count == 0)
		return true;
	c->all = calloc(r->count, sizeof *c->all);
	if (c->all == NULL)
		return false;
	elect(r);
	remove_critical(r);
	hash_records(c, r);
	return true;
}

/* A member's delta matches any of that member's records. */
static int by_source(const void *delta, const void *source)
{
	const struct kith_delta *d = delta;
	const struct kith_candidate_source *s = source;
	const int order = memcmp(&d->mid, &s->owner, sizeof s->owner);

	if (order != 0 || d->kind == KITH_DELTA_MEMBER)
		return order;
	return memcmp(d->service.key, s->key, sizeof s->key);
}

static bool is_affected(const struct kith_candidates *c, const struct kith_delta *d,
			struct kith_bytes name)
{
	if (d->kind == KITH_DELTA_SERVICE && kith_bytes_equal(d->service.name, name))
		return true;
	if (d->kind == KITH_DELTA_MEMBER && memcmp(&d->mid, &c->self, sizeof c->self) == 0)
		return true;
	return c->source_count > 0 &&
	       bsearch(d, c->sources, c->source_count, sizeof *c->sources, by_source) != NULL;
}

bool kith_candidates_update(struct kith_candidates *c, const struct kith_node *node,
			    struct kith_bytes name)
{
	struct records r = {0};
	struct kith_delta delta;
	int rc;

	if (c->is_built) {
		do
			rc = kith_node_deltas(node, &c->cursor, &delta);
		while (rc == 1 && !is_affected(c, &delta, name));
		if (rc == 0)
			return true;
	}
	kith_candidates_clear(c);
	c->cursor = KITH_DELTAS_START;
	(void)!kith_node_deltas(node, &c->cursor, &delta); /* moves the cursor to the end */
	c->is_built = collect(c, &r, node, name) && choose(c, &r);
	free(r.all);
	return c->is_built;
}

void kith_candidates_clear(struct kith_candidates *c)
{
	free(c->all);
	free(c->sources);
	*c = (struct kith_candidates){0};
}
