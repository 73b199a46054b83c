/* SPDX-License-Identifier: ISC */
#include "directory/sieve.h"

#include "base/mem.h"
#include "directory/directory_in.h"
#include "directory/pause.h"
#include "directory/tally.h"

/* Queries must not displace each other in turn, because a new slot costs a whole walk. */
static const kith_us protected_us = 60 * KITH_SECOND;
static const kith_us unused_us = 900 * KITH_SECOND; /* above the longest wait of a blocking query */

/* --- slots --- */

static int order_by_key(const void *key, struct kith_ranked *item)
{
	return kith_bytes_compare(*(const struct kith_bytes *)key,
				  KITH_CONTAINER(item, struct kith_sieve_slot, by_key)->key);
}

static void account(struct kith_sieves *all, struct kith_sieve_slot *slot)
{
	all->bytes -= slot->bytes;
	slot->bytes = sizeof(*slot) + slot->key.len + kith_marks_bytes(&slot->offers) +
		      kith_marks_bytes(&slot->members) + slot->tally_bytes;
	all->bytes += slot->bytes;
}

static size_t full_bytes(const struct kith_directory *d)
{
	return KITH_SIEVES_BYTES +
	       ((size_t)d->offer_count + d->member_count) * KITH_SIEVES_ENTRY_BYTES;
}

static void release(struct kith_directory *d, struct kith_sieve_slot *slot)
{
	struct kith_sieves *all = &d->sieves;

	kith_ranked_remove(&all->by_key, order_by_key, &slot->key);
	kith_list_remove(&slot->by_use);
	kith_list_remove(&slot->with_tally);
	all->bytes -= slot->bytes;
	kith_tally_free(&slot->tally, d->alloc);
	kith_mem_free(d->alloc, slot->offers.blocks);
	kith_mem_free(d->alloc, slot->members.blocks);
	kith_mem_free(d->alloc, slot);
	if (all->by_key != NULL)
		return;
	kith_numbering_clear(d, &all->offers, d->sets.offers);
	kith_numbering_clear(d, &all->members, d->sets.by_name);
}

/* Returns false unless the least recently used slot has been idle since then. */
static bool release_oldest(struct kith_directory *d, kith_us since)
{
	struct kith_sieve_slot *slot;

	if (d->sieves.by_key == NULL)
		return false;
	slot = KITH_CONTAINER(d->sieves.by_use.next, struct kith_sieve_slot, by_use);
	if (slot->used_at > since)
		return false;
	release(d, slot);
	return true;
}

/* Returns NULL without memory. */
static struct kith_sieve_slot *add(struct kith_directory *d, struct kith_bytes key)
{
	struct kith_sieve_slot *slot = kith_mem_new(d->alloc, 1, sizeof(*slot) + key.len);
	uint8_t *at;

	if (slot == NULL)
		return NULL;
	at = (uint8_t *)(slot + 1);
	slot->key = kith_listed_copy(&at, key);
	slot->tally_version = ++d->sieves.last_version;
	kith_ranked_add(&d->sieves.by_key, order_by_key, &key, &slot->by_key);
	account(&d->sieves, slot);
	return slot;
}

static void use(struct kith_sieves *all, struct kith_sieve_slot *slot, kith_us now)
{
	slot->used_at = now;
	kith_list_remove(&slot->by_use);
	kith_list_append(&all->by_use, &slot->by_use);
}

void kith_sieve_open(struct kith_sieve *s, struct kith_bytes key, uint32_t span, kith_us now)
{
	struct kith_directory *d = s->directory;
	struct kith_sieves *all = &d->sieves;
	struct kith_ranked *item;

	kith_pause_assert_none(d);
	s->slot = NULL;
	/* After a failed update, a record can be ahead of its member and of its decision. */
	if (span < all->span_min || !d->is_made)
		return;
	item = kith_ranked_find(all->by_key, order_by_key, &key);
	if (item != NULL) {
		s->slot = KITH_CONTAINER(item, struct kith_sieve_slot, by_key);
		use(all, s->slot, now);
	}
	while (all->bytes > full_bytes(d) && release_oldest(d, now - protected_us))
		continue;
	if (all->bytes > full_bytes(d) / 2 * 3)
		kith_sieve_discard(s);
	else if (s->slot == NULL && all->bytes <= full_bytes(d) && (s->slot = add(d, key)) != NULL)
		use(all, s->slot, now);
}

void kith_sieve_discard(struct kith_sieve *s)
{
	if (s->slot != NULL)
		release(s->directory, s->slot);
	s->slot = NULL;
}

void kith_sieves_init(struct kith_sieves *all)
{
	*all = (struct kith_sieves){.span_min = KITH_SIEVE_SPAN_MIN};
	kith_list_init(&all->by_use);
	kith_list_init(&all->with_tally);
}

void kith_sieves_expire(struct kith_directory *d, kith_us now)
{
	while (!d->pause.is_on && release_oldest(d, now - unused_us))
		continue;
}

void kith_sieves_forget(struct kith_directory *d, struct kith_listed_offer *e)
{
	struct kith_sieves *all = &d->sieves;

	for (struct kith_link *at = all->with_tally.next; at != &all->with_tally; at = at->next) {
		struct kith_sieve_slot *slot =
			KITH_CONTAINER(at, struct kith_sieve_slot, with_tally);

		if (kith_marks_keep(&slot->offers, &all->offers, &e->in_directory) &&
		    kith_tally_remove(&slot->tally, d->alloc, &e->offer.service))
			slot->tally_version = ++all->last_version;
	}
	kith_numbering_forget(&all->offers, &e->in_directory);
}

/* --- walks --- */

static const struct kith_offer *offer_of(struct kith_ranked *item)
{
	return &KITH_CONTAINER(item, struct kith_listed_offer, in_directory)->offer;
}

static unsigned judge(const struct kith_sieve *s, const struct kith_member *m,
		      const struct kith_offer *o)
{
	kith_pause_step(s->directory);
	return s->keeps(s->ctx, m, o) ? KITH_MARK_KEPT : KITH_MARK_SKIPPED;
}

static unsigned judge_offer(const void *sieve, struct kith_ranked *item)
{
	return judge(sieve, offer_of(item)->member, offer_of(item));
}

static unsigned judge_member(const void *sieve, struct kith_ranked *item)
{
	return judge(sieve, &KITH_CONTAINER(item, struct kith_listed_member, by_name)->member,
		     NULL);
}

/* Returns false if the query has no marks. */
static bool update(const struct kith_sieve *s, bool is_members)
{
	struct kith_directory *d = s->directory;
	struct kith_sieve_slot *slot = s->slot;
	bool is_updated;

	if (slot == NULL)
		return false;
	is_updated =
		is_members
			? kith_marks_update(d, &slot->members, &d->sieves.members, d->sets.by_name)
			: kith_marks_update(d, &slot->offers, &d->sieves.offers, d->sets.offers);
	account(&d->sieves, slot);
	return is_updated;
}

uint32_t kith_sieve_offer(const struct kith_sieve *s, uint32_t rank, uint32_t end)
{
	if (s == NULL)
		return rank;
	kith_pause_step(s->directory);
	if (!update(s, false))
		return rank;
	return kith_marks_next(&s->slot->offers, s->directory->sets.offers, rank, end, judge_offer,
			       s);
}

uint32_t kith_sieve_member(const struct kith_sieve *s, uint32_t rank)
{
	struct kith_directory *d = s->directory;

	kith_pause_step(d);
	if (!update(s, true))
		return rank;
	return kith_marks_next(&s->slot->members, d->sets.by_name, rank, d->member_count,
			       judge_member, s);
}

bool kith_sieve_has_kept(const struct kith_sieve *s, const struct kith_offer *o)
{
	const struct kith_listed_offer *e =
		(const void *)((const char *)o - offsetof(struct kith_listed_offer, offer));

	return s->slot != NULL &&
	       kith_marks_keep(&s->slot->offers, &s->directory->sieves.offers, &e->in_directory);
}

/* --- priming --- */

/* Takes the next slice of so many entries. Stores its start in *from, and returns its end. The
 * caller has updated the marks since `began`; after that many changes, the priming starts again. */
static uint32_t next_slice(const struct kith_sieve *s, uint32_t began, uint32_t count,
			   uint32_t *from)
{
	/* A judgement may cost a filter and a row of the answer. */
	const uint32_t most = (s->directory->pause.slice_steps + 1) / 2;
	struct kith_sieve_slot *slot = s->slot;

	if (slot->is_primed && !kith_slice_is_spent(s->directory, began))
		return *from = count;
	*from = slot->is_primed ? 0 : slot->primed;
	slot->is_primed = *from + most >= count;
	slot->primed = slot->is_primed ? count : *from + most;
	return slot->primed;
}

bool kith_sieve_prime(const struct kith_sieve *s, uint32_t members, uint32_t rank, uint32_t end)
{
	struct kith_directory *d = s->directory;
	const uint32_t began = d->pause.steps, count = members + (end - rank);
	uint32_t from, to;

	if (count <= d->pause.slice_steps || (members > 0 && !update(s, true)) ||
	    (rank < end && !update(s, false)))
		return true;
	to = next_slice(s, began, count, &from);
	for (uint32_t at = from, stop = to < members ? to : members; at < stop; at++)
		at = kith_marks_next(&s->slot->members, d->sets.by_name, at, stop, judge_member, s);
	from = from > members ? from - members : 0;
	for (uint32_t at = rank + from, stop = rank + (to > members ? to - members : 0); at < stop;
	     at++)
		at = kith_marks_next(&s->slot->offers, d->sets.offers, at, stop, judge_offer, s);
	return s->slot->is_primed;
}

/* --- tallies --- */

struct count {
	const struct kith_sieve *sieve;
	struct kith_ranked **tally;
	bool *has_grown;
};

/* A counted offer needs no further visit. Only a lack of memory leaves one unskipped. */
static unsigned count_offer(const void *count, struct kith_ranked *item)
{
	const struct count *c = count;
	int rc;

	if (judge_offer(c->sieve, item) == KITH_MARK_SKIPPED)
		return KITH_MARK_SKIPPED;
	rc = kith_tally_add(c->tally, c->sieve->directory->alloc, &offer_of(item)->service);
	*c->has_grown |= rc > 0;
	return rc < 0 ? KITH_MARK_KEPT : KITH_MARK_KEPT | KITH_MARK_SKIPPED;
}

bool kith_sieve_tally(const struct kith_sieve *s, struct kith_ranked **own)
{
	struct kith_directory *d = s->directory;
	struct kith_sieve_slot *slot = s->slot;
	const uint32_t began = d->pause.steps;
	uint32_t end;
	bool has_grown = false;
	const struct count c = {s, slot != NULL ? &slot->tally : own, &has_grown};

	if (slot == NULL) {
		for (uint32_t i = 0; i < d->offer_count; i++)
			if (count_offer(&c, kith_ranked_at(d->sets.offers, i)) == KITH_MARK_KEPT)
				return false;
		return true;
	}
	if (!kith_list_has(&slot->with_tally))
		kith_list_append(&d->sieves.with_tally, &slot->with_tally);
	if (!update(s, false))
		return false;
	end = next_slice(s, began, d->offer_count, &(uint32_t){});
	if (kith_marks_next(&slot->offers, d->sets.offers, 0, end, count_offer, &c) < end)
		return false;
	if (has_grown) {
		slot->tally_version = ++d->sieves.last_version;
		slot->tally_bytes = kith_tally_bytes(slot->tally);
		account(&d->sieves, slot);
	}
	return true;
}
