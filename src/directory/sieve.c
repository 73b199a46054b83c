/* SPDX-License-Identifier: ISC */
#include "directory/sieve.h"

#include "base/mem.h"
#include "directory/directory_in.h"
#include "directory/tally.h"

/* Queries must not displace each other in turn, because freeing a slot costs a whole walk. */
static const kith_us protected_us = 60 * KITH_SECOND;
static const kith_us unused_us = 900 * KITH_SECOND; /* above the longest wait of a blocking query */

/* --- slots --- */

static uint16_t mark_of(const struct kith_directory *d, const struct kith_sieve_slot *slot)
{
	return (uint16_t)(1U << (slot - d->sieves.slots));
}

static void unmark(struct kith_ranked *item, uint16_t mark)
{
	item->marks &= (uint16_t)~mark;
	item->common_marks &= (uint16_t)~mark;
}

static void release(struct kith_directory *d, struct kith_sieve_slot *slot)
{
	const uint16_t mark = mark_of(d, slot);

	if (slot->key == NULL)
		return;
	for (uint32_t i = kith_ranked_count(d->sets.offers); i-- > 0;) {
		struct kith_listed_offer *e = kith_listed_offer_by_rank(d, i);

		unmark(&e->in_directory, mark);
		e->kept_by &= (uint16_t)~mark;
	}
	for (uint32_t i = kith_ranked_count(d->sets.by_name); i-- > 0;)
		unmark(kith_ranked_at(d->sets.by_name, i), mark);
	kith_tally_free(&slot->tally, d->alloc);
	kith_mem_free(d->alloc, slot->key);
	*slot = (struct kith_sieve_slot){.key = NULL};
}

/* Returns 0 for a free slot, 1 for an idle one, and otherwise more for a longer walk. */
static uint64_t worth(const struct kith_sieve_slot *slot, kith_us now)
{
	if (slot->key == NULL)
		return 0;
	return slot->used_at <= now - protected_us ? 1 : 2 * (uint64_t)slot->span;
}

static struct kith_sieve_slot *slot_for(struct kith_directory *d, struct kith_bytes key,
					uint32_t span, kith_us now)
{
	struct kith_sieve_slot *all = d->sieves.slots, *least = all;

	for (struct kith_sieve_slot *slot = all; slot < all + KITH_SIEVES_MAX; slot++) {
		if (kith_bytes_equal(key, (struct kith_bytes){slot->key, slot->key_len}))
			return slot;
		if (worth(slot, now) < worth(least, now))
			least = slot;
	}
	if (worth(least, now) >= span)
		return NULL;
	release(d, least);
	least->key = kith_mem_bytes(d->alloc, key.len);
	if (least->key == NULL)
		return NULL;
	memcpy(least->key, key.p, key.len);
	least->key_len = key.len;
	least->tally_version = ++d->sieves.last_version;
	return least;
}

void kith_sieve_open(struct kith_sieve *s, struct kith_bytes key, uint32_t span, kith_us now)
{
	struct kith_directory *d = s->directory;

	/* After a failed update, a record can be ahead of its member and of its decision. */
	s->slot = span >= d->sieves.span_min && d->is_made ? slot_for(d, key, span, now) : NULL;
	if (s->slot == NULL)
		return;
	s->slot->used_at = now;
	s->slot->span = span > s->slot->span ? span : s->slot->span;
}

void kith_sieves_expire(struct kith_directory *d, kith_us now)
{
	for (int i = 0; i < KITH_SIEVES_MAX; i++)
		if (d->sieves.slots[i].used_at <= now - unused_us)
			release(d, &d->sieves.slots[i]);
}

void kith_sieves_forget(struct kith_directory *d, struct kith_listed_offer *e)
{
	for (struct kith_sieve_slot *slot = d->sieves.slots; e->kept_by != 0;
	     slot++, e->kept_by >>= 1)
		if ((e->kept_by & 1) != 0 && slot->tally != NULL &&
		    kith_tally_remove(&slot->tally, d->alloc, &e->offer.service))
			slot->tally_version = ++d->sieves.last_version;
}

/* --- walks --- */

uint32_t kith_sieve_offer(const struct kith_sieve *s, uint32_t rank, uint32_t end)
{
	struct kith_directory *d;
	uint16_t mark;

	if (s == NULL || s->slot == NULL)
		return rank;
	d = s->directory;
	mark = mark_of(d, s->slot);
	while ((rank = kith_ranked_unmarked(d->sets.offers, rank, mark)) < end) {
		struct kith_listed_offer *e = kith_listed_offer_by_rank(d, rank);

		if ((e->kept_by & mark) != 0 || s->keeps(s->ctx, e->offer.member, &e->offer)) {
			e->kept_by |= mark;
			return rank;
		}
		kith_ranked_mark(d->sets.offers, rank, mark, true);
	}
	return end;
}

static const struct kith_member *member_at(const struct kith_directory *d, uint32_t rank)
{
	struct kith_ranked *item = kith_ranked_at(d->sets.by_name, rank);

	return &KITH_CONTAINER(item, struct kith_listed_member, by_name)->member;
}

uint32_t kith_sieve_member(const struct kith_sieve *s, uint32_t rank)
{
	struct kith_directory *d = s->directory;
	const uint16_t mark = s->slot != NULL ? mark_of(d, s->slot) : 0;

	while (mark != 0 &&
	       (rank = kith_ranked_unmarked(d->sets.by_name, rank, mark)) < d->member_count &&
	       !s->keeps(s->ctx, member_at(d, rank), NULL))
		kith_ranked_mark(d->sets.by_name, rank, mark, true);
	return rank;
}

/* A counted offer needs no further visit, so this walk marks the kept offers too. */
bool kith_sieve_tally(const struct kith_sieve *s, struct kith_ranked **own)
{
	struct kith_directory *d = s->directory;
	struct kith_ranked **tally = s->slot != NULL ? &s->slot->tally : own;
	const uint16_t mark = s->slot != NULL ? mark_of(d, s->slot) : 0;

	for (uint32_t i = 0; (i = kith_ranked_unmarked(d->sets.offers, i, mark)) < d->offer_count;
	     i++) {
		struct kith_listed_offer *e = kith_listed_offer_by_rank(d, i);
		const bool is_kept = s->keeps(s->ctx, e->offer.member, &e->offer);
		const int rc = is_kept ? kith_tally_add(tally, d->alloc, &e->offer.service) : 0;

		if (rc < 0)
			return false;
		if (s->slot == NULL)
			continue;
		if (rc > 0)
			s->slot->tally_version = ++d->sieves.last_version;
		e->kept_by |= is_kept ? mark : 0;
		kith_ranked_mark(d->sets.offers, i, mark, true);
	}
	return true;
}

void kith_sieve_discard(struct kith_sieve *s)
{
	if (s->slot != NULL)
		release(s->directory, s->slot);
	s->slot = NULL;
}
