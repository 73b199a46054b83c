/* SPDX-License-Identifier: ISC */
#include "directory/breaker.h"
#include "base/digest.h"
#include "base/mem.h"
#include "base/search.h"
#include "base/time.h"
#include "directory/directory.h"
#include "directory/external.h"

#include <string.h>

/* One allocation; the breaker's texts point into it. */
struct entry {
	struct kith_breaker breaker;
	char name[KITH_SERVICE_NAME_MAX + 1], id[KITH_SERVICE_ID_MAX + 1], node[KITH_NAME_MAX + 1];
};

static struct kith_breaker_run run_of(const struct kith_service *s)
{
	return (struct kith_breaker_run){
		.place_digest = kith_digest_bytes(s->port, s->addrs),
		.health_digest = kith_digest_bytes((uint64_t)s->epoch << 8 | s->health, s->note),
		.health_since = s->health_since,
		.was_out = s->maintenance || s->health == KITH_SERVICE_CRITICAL};
}

static int compare(const struct kith_breaker *b, const struct kith_service *s,
		   const struct kith_mid *owner)
{
	const struct kith_bytes name = {(const uint8_t *)b->name, strlen(b->name)};
	int order = kith_fold_compare(name, s->name);

	if (order == 0)
		order = memcmp(b->owner.b, owner->b, sizeof(owner->b));
	if (order == 0)
		order = strncmp(b->id, (const char *)s->id.p, s->id.len);
	return order != 0 ? order : b->id[s->id.len] != '\0';
}

/* Returns the breaker, or NULL with the position for a new one in *at. */
static struct kith_breaker *search(const struct kith_breakers *t, const struct kith_service *s,
				   uint32_t *at)
{
	const struct kith_mid owner = kith_instance_owner(s);

	*at = KITH_LOWER_BOUND(i, t->count, compare(t->all[i], s, &owner) < 0);
	return *at < t->count && compare(t->all[*at], s, &owner) == 0 ? t->all[*at] : NULL;
}

const struct kith_breaker *kith_breakers_find(const struct kith_breakers *t,
					      const struct kith_service *s)
{
	uint32_t at;

	return t->count > 0 ? search(t, s, &at) : NULL;
}

static void remove_at(struct kith_breakers *t, const struct kith_alloc *alloc, uint32_t at)
{
	kith_mem_free(alloc, t->all[at]);
	t->count--;
	memmove(t->all + at, t->all + at + 1, (t->count - at) * sizeof(struct kith_breaker *));
}

static bool evict(struct kith_breakers *t, const struct kith_alloc *alloc)
{
	uint32_t oldest = t->count;

	for (uint32_t i = 0; i < t->count; i++)
		if (t->all[i]->state == KITH_BREAKER_CLOSED &&
		    (oldest == t->count || t->all[i]->until < t->all[oldest]->until))
			oldest = i;
	if (oldest == t->count)
		return false;
	remove_at(t, alloc, oldest);
	t->evicted++;
	return true;
}

static struct kith_breaker *insert(struct kith_breakers *t, const struct kith_alloc *alloc,
				   const struct kith_service *s)
{
	struct entry *e = kith_mem_new(alloc, 1, sizeof(*e));
	struct kith_breaker *b;
	void *all = t->all;
	uint32_t at = 0;

	if (e == NULL ||
	    !kith_mem_grow(alloc, &all, &t->room, t->count + 1, sizeof(struct kith_breaker *))) {
		kith_mem_free(alloc, e);
		return NULL;
	}
	t->all = all;
	b = &e->breaker;
	b->name = memcpy(e->name, s->name.p, s->name.len);
	b->id = memcpy(e->id, s->id.p, s->id.len);
	b->node = e->node;
	if (!kith_is_external(s))
		memcpy(e->node, s->node, strnlen(s->node, KITH_NAME_MAX));
	b->owner = kith_instance_owner(s);
	(void)search(t, s, &at);
	memmove(t->all + at + 1, t->all + at, (t->count - at) * sizeof(struct kith_breaker *));
	t->all[at] = b;
	t->count++;
	return b;
}

int kith_breakers_report(struct kith_breakers *t, const struct kith_alloc *alloc, kith_us now,
			 const struct kith_service *s, enum kith_reported outcome)
{
	enum kith_breaker_state before;
	uint32_t at;
	struct kith_breaker *b = search(t, s, &at);

	if (b == NULL && t->count == KITH_BREAKERS_MAX && !evict(t, alloc))
		return KITH_EFULL;
	if (b == NULL)
		b = insert(t, alloc, s);
	if (b == NULL)
		return KITH_ENOMEM;
	before = b->state;
	if (!b->run.is_over)
		b->run = run_of(s);
	kith_breaker_record(b, now, outcome);
	t->next_at = kith_us_min(t->next_at, b->until);
	t->reports += outcome != KITH_REPORTED_RESET;
	t->failures += outcome == KITH_REPORTED_FAIL;
	t->openings += b->state != before && b->state == KITH_BREAKER_OPEN;
	return b->state != before;
}

/* The record of an external service shows a checker's vote, and nothing about a run. */
void kith_breakers_follow(struct kith_breakers *t, const struct kith_service *s, bool is_added)
{
	uint32_t at;
	struct kith_breaker *b = t->count > 0 && !kith_is_external(s) ? search(t, s, &at) : NULL;
	struct kith_breaker_run run;

	if (b == NULL)
		return;
	run = run_of(s);
	if (run.was_out) {
		b->run.was_out = true;
	} else if (is_added || kith_breaker_is_new_run(&b->run, &run)) {
		b->run.is_over = true;
		t->next_at = 0;
	}
}

const struct kith_breaker *kith_breakers_expire(struct kith_breakers *t,
						const struct kith_alloc *alloc, kith_us now)
{
	kith_us next_at = KITH_NEVER;

	if (now < t->next_at)
		return NULL;
	for (uint32_t i = t->count; i-- > 0;) {
		struct kith_breaker *b = t->all[i];

		if (now < b->until && !b->run.is_over) {
			next_at = kith_us_min(next_at, b->until);
		} else if (b->state != KITH_BREAKER_CLOSED) {
			kith_breaker_advance(b, now);
			return b;
		} else {
			remove_at(t, alloc, i);
		}
	}
	t->next_at = next_at;
	return NULL;
}

kith_us kith_breakers_deadline(const struct kith_breakers *t)
{
	return t->count > 0 ? t->next_at : KITH_NEVER;
}

void kith_breakers_fini(struct kith_breakers *t, const struct kith_alloc *alloc)
{
	for (uint32_t i = 0; i < t->count; i++)
		kith_mem_free(alloc, t->all[i]);
	kith_mem_free(alloc, t->all);
	*t = (struct kith_breakers){.all = NULL};
}
