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
	uint32_t count, room, offers_room;
	struct kith_offer_range range;
	struct kith_dns_wanted wanted;
	struct kith_selection selection; /* points to `wanted` */
	bool is_above;        /* the name is there, since tags end in it: "b", and there is a tag "a.b" */
};

/* KITH_ENOMEM. */
KITH_MUST_USE int kith_dns_pick(struct kith_dns_picked *p, struct kith_directory *d,
				const struct kith_dns_wanted *wanted, struct kith_rng *rng,
				const struct kith_alloc *alloc);
void kith_dns_picked_fini(struct kith_dns_picked *p, const struct kith_alloc *alloc);

static inline const struct kith_offer *kith_dns_picked_at(const struct kith_dns_picked *p, uint32_t i)
{
	return p->offers[p->places[i]];
}

/* Whether any service of this zone (empty: of all) has the tag. */
bool kith_dns_has_tag(const struct kith_directory *d, struct kith_bytes tag, struct kith_bytes zone);

#endif
