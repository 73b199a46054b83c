/* SPDX-License-Identifier: ISC */
/*
 * query/front/dns/dns_pick.h: which instances of a service an answer names, and in which order:
 * shuffled, those nearby first where that is wanted, and those that are suspected or doubtful last.
 *
 * Whoever asks may order the addresses anew (getaddrinfo(3) does): so those nearby are named alone, while
 * there are enough of them.
 */
#ifndef KITH_QUERY_DNS_PICK_H
#define KITH_QUERY_DNS_PICK_H

#include "base/rng.h"
#include "query/front/dns/dns.h"
#include "query/services/grade.h"
#include "query/services/near.h"

/* What is asked for. */
struct kith_dns_wanted {
	struct kith_bytes name, tag, zone; /* an empty zone is any */
	bool has_tag;
	bool only_passing;
	bool no_idle;         /* leave out those of weight 0, while there are others */
	enum kith_dns_prefer prefer; /* alone, when at least `zone_min` of them are there; else first */
	uint32_t zone_min;
	struct kith_bytes own_zone;  /* PREFER_ZONE */
	const struct kith_near *near; /* PREFER_NEAREST; borrowed */
	/* Whether the instance has a record of the query's type, or NULL. The floor counts only those. */
	bool (*has_type)(const void *ctx, const struct kith_offer *o);
	const void *ctx;
};

/* Kept from one answer to the next. */
struct kith_dns_picked {
	uint32_t *places;     /* owned: in `range` */
	const struct kith_offer **offers; /* owned array: all of `range`, for repeated access */
	uint64_t *heap;       /* owned: the ranks that kith_dns_rank_next() has not yet taken */
	uint32_t count, room, offers_room, heap_count, heap_room;
	uint32_t named;       /* the answer has a record of the first so many places */
	uint32_t reached;     /* from this place on, the answer had reached a limit */
	uint64_t reach_us;    /* PREFER_NEAREST: who is within is near */
	struct kith_offer_range range;
	struct kith_dns_wanted wanted;
	struct kith_selection selection; /* points to `wanted` */
	bool is_above;        /* the name is there, since tags end in it: "b", and there is a tag "a.b" */
};

/* KITH_ENOMEM. */
KITH_MUST_USE int kith_dns_pick(struct kith_dns_picked *p, struct kith_directory *d,
				const struct kith_dns_wanted *wanted, struct kith_rng *rng,
				const struct kith_alloc *alloc);
/* Gives the picked instances a new random order, as kith_dns_pick() does. */
void kith_dns_shuffle(struct kith_dns_picked *p, struct kith_rng *rng);
void kith_dns_picked_fini(struct kith_dns_picked *p, const struct kith_alloc *alloc);

static inline const struct kith_offer *kith_dns_picked_at(const struct kith_dns_picked *p, uint32_t i)
{
	return p->offers[p->places[i]];
}

/* Notes that the answer has a record of instance i. It may change places with an earlier one. */
static inline void kith_dns_picked_name(struct kith_dns_picked *p, uint32_t i)
{
	const uint32_t place = p->places[i];

	if (i < p->named)
		return;
	p->places[i] = p->places[p->named];
	p->places[p->named++] = place;
}

/*
 * Chooses the subset for an answer that cannot hold all instances, by rendezvous hashing: the same key gets
 * the same instances, different keys cover all, and an instance that comes or goes displaces one other.
 *
 *	kith_dns_rank(); kith_dns_rank_next() and a record, until the answer is full; kith_dns_rank_end()
 *
 * Sound instances rank first, then those with a weight, then near ones. Returns false without memory.
 */
KITH_MUST_USE bool kith_dns_rank(struct kith_dns_picked *p, uint64_t key, const struct kith_alloc *alloc);
/* Puts the best remaining instance at the next place, beginning with place 0. */
void kith_dns_rank_next(struct kith_dns_picked *p);
/* Puts the remaining instances behind those that were taken. */
void kith_dns_rank_end(struct kith_dns_picked *p);

/* Whether any service of this zone (empty: of all) has the tag. */
bool kith_dns_has_tag(const struct kith_directory *d, struct kith_bytes tag, struct kith_bytes zone);

#endif
