/* SPDX-License-Identifier: ISC */
#include "query/front/dns/dns_pick.h"
#include "base/bytes.h"
#include "base/cur.h"
#include "base/mem.h"
#include "query/front/dns/dns_name.h"

#include <string.h>

enum { ABOUT_US = 1000 }; /* nearer than an estimate tells apart */

static bool is_in(const struct kith_offer *o, struct kith_bytes zone)
{
	return kith_fold_compare(kith_bytes_of(o->member->zone), zone) == 0;
}

enum match { NONE, ABOVE, SAME };

/* A tag "a.b" is two labels, and a name of its last one alone lies above it. */
static enum match match_tag(const struct kith_service *s, struct kith_bytes tag)
{
	struct kith_bytes each;
	enum match best = NONE;
	size_t at = 0;

	while (best != SAME && kith_text_next(s->tags, &at, &each)) {
		if (kith_fold_compare(each, tag) == 0)
			best = SAME;
		else if (kith_dns_is_above(tag, each))
			best = ABOVE;
	}
	return best;
}

bool kith_dns_has_tag(const struct kith_directory *d, struct kith_bytes tag, struct kith_bytes zone)
{
	for (uint32_t i = 0; i < d->offer_count; i++)
		if ((zone.len == 0 || is_in(kith_directory_offer(d, i), zone)) &&
		    match_tag(&kith_directory_offer(d, i)->service, tag) == SAME)
			return true;
	return false;
}

static bool is_wanted(const void *ctx, const struct kith_offer *o)
{
	const struct kith_dns_wanted *w = ctx;

	return (w->zone.len == 0 || is_in(o, w->zone)) &&
	       (!w->has_tag || match_tag(&o->service, w->tag) == SAME) &&
	       (w->has_type == NULL || w->has_type(w->ctx, o));
}

static bool is_below(const struct kith_dns_wanted *w, const struct kith_offer *o)
{
	return w->has_tag && (kith_offer_grade(o) != KITH_GRADE_OUT || kith_offer_is_remembered(o)) &&
	       (w->zone.len == 0 || is_in(o, w->zone)) && match_tag(&o->service, w->tag) == ABOVE;
}

/* --- those nearby ---------------------------------------------------------------------------- */

/* What the sieves look at. */
struct sight {
	const struct kith_dns_wanted *wanted;
	const struct kith_directory *directory;
	uint64_t reach_us; /* PREFER_NEAREST: who is within is near */
};

typedef bool sieve_f(const struct kith_offer *o, const struct sight *s);

static bool has_weight(const struct kith_offer *o, const struct sight *s)
{
	(void)s;
	return o->service.weight > 0;
}

static bool is_sound(const struct kith_offer *o, const struct sight *s)
{
	return o->service.status != KITH_STATUS_SUSPECT &&
	       (s->directory->routing.is_classic || kith_offer_grade(o) != KITH_GRADE_DOUBTFUL);
}

static bool is_near(const struct kith_offer *o, const struct sight *s)
{
	switch (s->wanted->prefer) {
	case KITH_DNS_PREFER_ZONE:
		return is_in(o, s->wanted->own_zone);
	case KITH_DNS_PREFER_NEAREST:
		return kith_near_rtt(s->wanted->near, s->directory, o->member) <= s->reach_us;
	case KITH_DNS_PREFER_HOST:
		return o->service.self;
	case KITH_DNS_PREFER_ANY:
		break;
	}
	return false;
}

static bool is_near_and_sound(const struct kith_offer *o, const struct sight *s)
{
	return is_near(o, s) && is_sound(o, s);
}

/* Moves those that pass to the front, from `first` to below `end`; how many they are. */
static uint32_t sift(struct kith_dns_picked *p, uint32_t first, uint32_t end, sieve_f *passes,
		     const struct sight *s)
{
	uint32_t kept = first;

	for (uint32_t i = first; i < end; i++) {
		const uint32_t place = p->places[i];

		if (!passes(p->offers[place], s))
			continue;
		p->places[i] = p->places[kept];
		p->places[kept++] = place;
	}
	return kept - first;
}

/* How far the nearest sound ones are, and as much again: what an estimate cannot tell apart counts as
 * equally near, so that a local network shares its work. Too few within: as far again. */
static void look_around(struct kith_dns_picked *p, struct sight *s)
{
	const uint32_t sound = sift(p, 0, p->count, is_sound, s);
	const uint32_t enough = s->wanted->zone_min < sound ? s->wanted->zone_min : sound;
	uint64_t nearest_us = KITH_FAR_US;

	for (uint32_t i = 0; i < sound; i++) {
		const struct kith_offer *o = kith_dns_picked_at(p, i);
		const uint32_t rtt_us = kith_near_rtt(s->wanted->near, s->directory, o->member);

		nearest_us = rtt_us < nearest_us ? rtt_us : nearest_us;
	}
	s->reach_us = 2 * nearest_us + ABOUT_US;
	while (sift(p, 0, sound, is_near, s) < enough)
		s->reach_us *= 2;
}

static void order(struct kith_dns_picked *p, const struct sight *s, uint32_t first, uint32_t end,
		  struct kith_rng *rng)
{
	const uint32_t near = sift(p, first, end, is_near, s);

	kith_rng_shuffle(rng, p->places + first, near);
	kith_rng_shuffle(rng, p->places + first + near, end - first - near);
}

void kith_dns_shuffle(struct kith_dns_picked *p, struct kith_rng *rng)
{
	const struct sight s = {&p->wanted, p->range.directory, p->reach_us};
	const uint32_t sound = sift(p, 0, p->count, is_sound, &s);

	order(p, &s, 0, sound, rng);
	order(p, &s, sound, p->count, rng);
}

static bool load_range(struct kith_dns_picked *p, const struct kith_alloc *alloc)
{
	void *places = p->places, *offers = p->offers;

	if (!kith_mem_grow(alloc, &places, &p->room, p->range.count, sizeof(*p->places)))
		return false;
	p->places = places;
	if (!kith_mem_grow(alloc, &offers, &p->offers_room, p->range.count, sizeof(*p->offers)))
		return false;
	p->offers = offers;
	for (uint32_t i = 0; i < p->range.count; i++)
		p->offers[i] = kith_range_offer(&p->range, i);
	return true;
}

void kith_dns_picked_fini(struct kith_dns_picked *p, const struct kith_alloc *alloc)
{
	kith_mem_free(alloc, p->places);
	kith_mem_free(alloc, p->offers);
	kith_mem_free(alloc, p->heap);
}

static void select_wanted(struct kith_dns_picked *p, struct kith_directory *d)
{
	p->selection = (struct kith_selection){p->range, is_wanted, &p->wanted,
					       .only_passing = p->wanted.only_passing};
	kith_select(d, &p->selection);
	for (uint32_t i = 0; i < p->range.count; i++)
		if (kith_selects(&p->selection, p->offers[i]))
			p->places[p->count++] = i;
		else
			p->is_above = p->is_above || is_below(&p->wanted, p->offers[i]);
}

int kith_dns_pick(struct kith_dns_picked *p, struct kith_directory *d,
		  const struct kith_dns_wanted *w, struct kith_rng *rng, const struct kith_alloc *alloc)
{
	struct sight s = {.wanted = w, .directory = d};
	uint32_t kept;

	p->range = kith_directory_offers(d, w->name);
	p->count = p->named = 0;
	p->is_above = false;
	if (!load_range(p, alloc))
		return KITH_ENOMEM;
	p->wanted = *w;
	if (w->has_type != NULL && p->range.is_routed && !d->routing.is_classic)
		select_wanted(p, d);
	if (p->count == 0) { /* instances of another type tell an empty answer from an unknown name */
		p->wanted.has_type = NULL;
		select_wanted(p, d);
	}
	if (p->count == 0)
		return 0;
	if (w->no_idle && (kept = sift(p, 0, p->count, has_weight, &s)) > 0)
		p->count = kept;
	if (w->prefer == KITH_DNS_PREFER_NEAREST)
		look_around(p, &s);
	kept = sift(p, 0, p->count, is_near_and_sound, &s);
	/* A suspicion may rest on other members alone, so it removes no near instance. */
	if (kept > 0 && kept >= w->zone_min)
		p->count = d->routing.is_classic ? kept : sift(p, 0, p->count, is_near, &s);
	p->reached = p->count;
	p->reach_us = s.reach_us;
	kith_dns_shuffle(p, rng);
	return 0;
}

/* --- a stable subset ------------------------------------------------------------------------- */

/* A rank has three bits of preference, then a hash, and in its low half the place. The highest wins. */
static uint64_t rank_of(const struct kith_dns_picked *p, uint32_t place, uint64_t key,
			const struct sight *s)
{
	const struct kith_offer *o = p->offers[place];
	/* Any of its reporters may stand for an external instance. */
	const uint64_t owner = o->route.is_external ? 0 : kith_get_u64(o->service.owner.b);
	const uint64_t hash = kith_rng_mix(kith_rng_mix(key ^ owner) ^ kith_get_u64(o->service.key));

	return (uint64_t)is_sound(o, s) << 63 | (uint64_t)has_weight(o, s) << 62 |
	       (uint64_t)is_near(o, s) << 61 | hash >> 35 << 32 | place;
}

static void sink(uint64_t *heap, size_t count, size_t i)
{
	const uint64_t rank = heap[i];

	for (size_t child = 2 * i + 1; child < count; i = child, child = 2 * i + 1) {
		child += child + 1 < count && heap[child + 1] > heap[child];
		if (heap[child] < rank)
			break;
		heap[i] = heap[child];
	}
	heap[i] = rank;
}

bool kith_dns_rank(struct kith_dns_picked *p, uint64_t key, const struct kith_alloc *alloc)
{
	const struct sight s = {&p->wanted, p->range.directory, p->reach_us};
	void *heap = p->heap;

	if (!kith_mem_grow(alloc, &heap, &p->heap_room, p->count, sizeof(*p->heap)))
		return false;
	p->heap = heap;
	p->heap_count = p->count;
	for (uint32_t i = p->count; i-- > 0;) {
		p->heap[i] = rank_of(p, p->places[i], key, &s);
		sink(p->heap, p->count, i);
	}
	return true;
}

void kith_dns_rank_next(struct kith_dns_picked *p)
{
	p->places[p->count - p->heap_count] = (uint32_t)p->heap[0];
	p->heap[0] = p->heap[--p->heap_count];
	sink(p->heap, p->heap_count, 0);
}

void kith_dns_rank_end(struct kith_dns_picked *p)
{
	for (uint32_t i = 0; i < p->heap_count; i++)
		p->places[p->count - 1 - i] = (uint32_t)p->heap[i];
	p->heap_count = 0;
}
