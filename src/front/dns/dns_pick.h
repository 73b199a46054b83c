/* SPDX-License-Identifier: ISC */
/*
 * front/dns/dns_pick.h: which instances of a service an answer names, and in which order:
 * shuffled, those nearby first where that is wanted, and those that are suspected or doubtful last.
 * The first address of an answer is drawn by weight.
 *
 * Whoever asks may order the addresses anew (getaddrinfo(3) does): so those nearby are named alone, while
 * there are enough of them.
 *
 * The instances are selected once for each change of the service, and kept in a memo. An answer then draws
 * them one by one, so it pays only for those that it has room for. An address answer still searches all
 * instances if few have the queried family, or if they have only host names.
 */
#ifndef KITH_QUERY_DNS_PICK_H
#define KITH_QUERY_DNS_PICK_H

#include "base/rng.h"
#include "directory/grade.h"
#include "directory/near.h"
#include "front/dns/dns.h"
#include "front/dns/dns_tags.h"
#include "front/dns/dns_why.h"

/* What is asked for. */
struct kith_dns_wanted {
	struct kith_bytes name, tag, zone; /* an empty zone is any */
	struct kith_bytes port;            /* as in kith_dns_meaning, like the next three */
	const char *list_tags;
	bool has_port, has_tag;
	enum kith_dns_match match; /* that the tag needs; kith_dns_pick() sets it */
	bool is_peers; /* see directory/peers.h */
	bool only_passing;
	enum kith_purpose purpose;
	bool no_idle;         /* leave out those of weight 0, while there are others */
	enum kith_dns_prefer prefer; /* alone, when at least `zone_min` of them are there; else first */
	uint32_t zone_min;
	struct kith_bytes own_zone;  /* PREFER_ZONE */
	const struct kith_near *near; /* PREFER_NEAREST; borrowed */
	/* Whether the instance has a record of the query's type, or NULL. The floor counts only those. */
	bool (*has_type)(void *ctx, const struct kith_offer *o);
	void *ctx;
	uint8_t family; /* 4 or 6, which has_type() looks for; else 0 */
	bool is_fresh;  /* select again even if there is a memo */
};

/* The groups of an answer, in its order. */
enum kith_dns_tier { KITH_DNS_SOUND_NEAR, KITH_DNS_SOUND, KITH_DNS_NEAR, KITH_DNS_REST, KITH_DNS_TIERS };

/* The memo of one query. It depends on the settings, so kith_dns_set() drops it. */
struct kith_dns_choice {
	const struct kith_offer **offers; /* by tier */
	uint32_t ends[KITH_DNS_TIERS];    /* of each tier in `offers` */
	uint32_t *order;         /* places in `offers`; answers shuffle them within each tier */
	struct kith_addr *addrs; /* for A and AAAA, by place; family 0 until an answer has found one */
	uint32_t addr_counts[2]; /* distinct IPv4 and IPv6 addresses; UINT32_MAX until an answer held all */
	uint64_t *ranks;         /* for SRV: a heap, then the ranks taken from it, the best last */
	uint64_t key;            /* of those ranks */
	uint64_t *sums;          /* the running sum of the first tier's weights; NULL if they are equal */
	uint32_t *positions;     /* with `sums`: where each place stands in `order` */
	kith_us noted_until;     /* answers call kith_closed_note_answer() only once a second */
	uint32_t heap_count;
	uint16_t srv_scale, srv_divisor; /* unless 0, they turn kith_offer_share() into an SRV weight */
	bool has_ranks;
	bool all_have_ipv4; /* false until an AAAA answer for libnss_kith has found it so */
	bool has_port;    /* of the first instance */
	bool is_above;    /* as in kith_dns_picked */
	bool is_stale;    /* as in kith_selection */
	bool is_fleeting; /* the selection depends on another member, so no later query may use it */
};

/* The instances of one answer. */
struct kith_dns_picked {
	struct kith_dns_choice *choice;   /* borrowed; valid while `count` is above 0 */
	struct kith_rng *rng;             /* borrowed */
	const struct kith_offer **offers; /* owned; the first `drawn` are in the answer's order */
	struct kith_dns_whys *whys;       /* borrowed; NULL unless the answer is explained */
	uint32_t count, drawn, room;
	uint32_t named;       /* the answer has a record of the first so many places */
	bool is_ranked;       /* the order is that of kith_dns_rank() */
	bool is_above;        /* without instances: the name "b" is there, since there is a tag "a.b" */
	bool is_fleeting;     /* an address came from another member, whose changes drop no memo */

	/* These are set only if the instances had to be selected. */
	struct kith_offer_range range;
	struct kith_dns_wanted wanted;
	struct kith_selection selection; /* points to `wanted` */
};

/* Returns the port with that name, in any letter case, or with no name the first named port; or 0. */
uint16_t kith_dns_named_port(const struct kith_service *s, struct kith_bytes name);
/* Begins a random order. KITH_ENOMEM. */
[[nodiscard]] int kith_dns_pick(struct kith_dns_picked *p, struct kith_directory *d,
				const struct kith_dns_wanted *wanted, struct kith_rng *rng);
/* Begins another random order. */
void kith_dns_shuffle(struct kith_dns_picked *p);
/*
 * Begins the order for an SRV answer that cannot hold all instances, by rendezvous hashing: the same key
 * gets the same instances, different keys cover all, and an instance that comes or goes displaces one
 * other. Sound instances rank first, then those with a weight, then near ones.
 */
void kith_dns_rank(struct kith_dns_picked *p, uint64_t key);
/* Fixes the first `count` places of the order. Once all are fixed, `offers` no longer needs the choice. */
void kith_dns_draw(struct kith_dns_picked *p, uint32_t count);

static inline const struct kith_offer *kith_dns_picked_at(struct kith_dns_picked *p, uint32_t i)
{
	kith_dns_draw(p, i + 1);
	return p->offers[i];
}

/* Records why the answer omits the instances from place `first` to below `end`. */
static inline void kith_dns_picked_omit(struct kith_dns_picked *p, uint32_t first, uint32_t end,
					enum kith_dns_why why)
{
	for (uint32_t i = first; p->whys != NULL && i < end; i++)
		kith_dns_whys_note(p->whys, kith_dns_picked_at(p, i), why);
}

/* Notes that the answer has a record of instance i. It may change places with an earlier one. */
static inline void kith_dns_picked_name(struct kith_dns_picked *p, uint32_t i)
{
	const struct kith_offer *o = p->offers[i];

	if (i < p->named)
		return;
	p->offers[i] = p->offers[p->named];
	p->offers[p->named++] = o;
}

#endif
