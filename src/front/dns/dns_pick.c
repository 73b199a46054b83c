/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_pick.h"
#include "base/bytes.h"
#include "base/cur.h"
#include "base/mem.h"
#include "base/search.h"
#include "base/text.h"
#include "directory/failover.h"
#include "directory/memo.h"
#include "directory/peers.h"
#include "directory/weights.h"

#include <string.h>

enum { ABOUT_US = 1000 }; /* nearer than an estimate tells apart */

static bool is_in(const struct kith_offer *o, struct kith_bytes zone)
{
	return kith_fold_compare(kith_bytes_of(o->member->zone), zone) == 0;
}

uint16_t kith_dns_named_port(const struct kith_service *s, struct kith_bytes name)
{
	struct kith_bytes each;
	uint16_t port;

	for (size_t at = 0; kith_port_next(s->ports, &at, &each, &port);)
		if (name.len == 0 || kith_fold_compare(each, name) == 0)
			return port;
	return 0;
}

/* Returns the part of the query that the instance does not match, or NAMED. */
static enum kith_dns_why mismatch_of(const struct kith_dns_wanted *w, const struct kith_offer *o)
{
	if (w->zone.len > 0 && !is_in(o, w->zone))
		return KITH_DNS_WHY_ZONE;
	if (w->has_tag && kith_dns_match_tags(o->service.tags, w->tag) != w->match)
		return KITH_DNS_WHY_TAG;
	if (w->list_tags != NULL && !kith_failover_admits(w->list_tags, &o->service))
		return KITH_DNS_WHY_TAG;
	if (w->has_port && kith_dns_named_port(&o->service, w->port) == 0)
		return KITH_DNS_WHY_TYPE;
	return w->has_type == NULL || w->has_type(w->ctx, o) ? KITH_DNS_WHY_NAMED : KITH_DNS_WHY_TYPE;
}

static bool is_wanted(const void *wanted, const struct kith_offer *o)
{
	return mismatch_of(wanted, o) == KITH_DNS_WHY_NAMED;
}

static bool is_below(const struct kith_dns_wanted *w, const struct kith_offer *o)
{
	const enum kith_dns_match match =
		w->has_tag ? kith_dns_match_tags(o->service.tags, w->tag) : KITH_DNS_MATCH_NONE;

	return (w->is_peers || kith_offer_grade(o) != KITH_GRADE_OUT || kith_offer_is_remembered(o)) &&
	       (w->zone.len == 0 || is_in(o, w->zone)) &&
	       match != KITH_DNS_MATCH_NONE && match != w->match;
}

/* --- those nearby ---------------------------------------------------------------------------- */

/* What the sieves look at. */
struct sight {
	const struct kith_dns_wanted *wanted;
	const struct kith_directory *directory;
	const struct kith_selection *selection;
	bool needs_weight; /* a sound instance has a weight, so one without makes no place near enough */
	uint64_t reach_us; /* PREFER_NEAREST: who is within is near */
};

typedef bool sieve_f(const struct kith_offer *o, const struct sight *s);

static bool has_weight(const struct kith_offer *o, const struct sight *)
{
	return o->service.weight > 0;
}

static bool is_sound(const struct kith_offer *o, const struct sight *s)
{
	return o->service.status != KITH_STATUS_SUSPECT &&
	       (s->directory->routing.is_classic ||
		kith_offer_grade_for(o, s->wanted->purpose) != KITH_GRADE_DOUBTFUL);
}

static bool takes_load(const struct kith_offer *o, const struct sight *s)
{
	return is_sound(o, s) &&
	       (!s->needs_weight || kith_selected_worth(s->selection, o) != KITH_WORTH_IDLE);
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
	return is_near(o, s) && takes_load(o, s);
}

/* Moves those that pass to the front, from `first` to below `end`; how many they are. */
static uint32_t sift(struct kith_dns_picked *p, uint32_t first, uint32_t end, sieve_f *passes,
		     const struct sight *s)
{
	uint32_t kept = first;

	for (uint32_t i = first; i < end; i++) {
		const struct kith_offer *o = p->offers[i];

		if (!passes(o, s))
			continue;
		p->offers[i] = p->offers[kept];
		p->offers[kept++] = o;
	}
	return kept - first;
}

/* How far the nearest sound ones are, and as much again: what an estimate cannot tell apart counts as
 * equally near, so that a local network shares its work. Too few within: as far again. */
static void look_around(struct kith_dns_picked *p, struct sight *s)
{
	const uint32_t sound = sift(p, 0, p->count, takes_load, s);
	const uint32_t enough = s->wanted->zone_min < sound ? s->wanted->zone_min : sound;
	uint64_t nearest_us = KITH_FAR_US;

	for (uint32_t i = 0; i < sound; i++) {
		const uint32_t rtt_us = kith_near_rtt(s->wanted->near, s->directory, p->offers[i]->member);

		nearest_us = rtt_us < nearest_us ? rtt_us : nearest_us;
	}
	s->reach_us = 2 * nearest_us + ABOUT_US;
	while (sift(p, 0, sound, is_near, s) < enough)
		s->reach_us *= 2;
}

/* --- once for each change -------------------------------------------------------------------- */

/* Returns why the selection omits an instance. Its state comes before a mismatch, except for a peer. */
static enum kith_dns_why why_unselected(const struct kith_dns_picked *p, const struct kith_offer *record)
{
	static const enum kith_dns_why by_reason[KITH_REASON_COUNT] = {
		[KITH_REASON_LEFT] = KITH_DNS_WHY_GONE,
		[KITH_REASON_FAILED] = KITH_DNS_WHY_GONE,
		[KITH_REASON_UNCONFIRMED] = KITH_DNS_WHY_GONE,
		[KITH_REASON_UNREACHABLE] = KITH_DNS_WHY_UNREACHABLE,
		[KITH_REASON_DRAINED] = KITH_DNS_WHY_DRAINED,
		[KITH_REASON_CRITICAL] = KITH_DNS_WHY_CRITICAL,
		[KITH_REASON_CLOSED] = KITH_DNS_WHY_CLOSED,
		[KITH_REASON_SILENT] = KITH_DNS_WHY_SILENT,
		[KITH_REASON_EJECTED] = KITH_DNS_WHY_EJECTED,
		[KITH_REASON_QUARANTINED] = KITH_DNS_WHY_GONE,
	};
	const struct kith_offer o = kith_selected(&p->selection, record);
	const enum kith_dns_why mismatch = mismatch_of(&p->wanted, record);

	if (!p->wanted.is_peers && !kith_offer_passes(&o))
		return by_reason[kith_offer_reason(&o)];
	if (!p->wanted.is_peers && p->wanted.only_passing && o.service.health == KITH_SERVICE_WARNING)
		return KITH_DNS_WHY_WARNING;
	return mismatch != KITH_DNS_WHY_NAMED ? mismatch : KITH_DNS_WHY_GONE;
}

static void select_wanted(struct kith_dns_picked *p, struct kith_directory *d)
{
	bool (*const selects)(const struct kith_selection *, const struct kith_offer *) =
		p->wanted.is_peers ? kith_selects_peer : kith_selects;

	p->selection = (struct kith_selection){p->range, is_wanted, &p->wanted,
					       .only_passing = p->wanted.only_passing,
					       .purpose = p->wanted.purpose};
	kith_select(d, &p->selection);
	kith_range_load(&p->range, p->offers);
	if (p->whys != NULL)
		kith_dns_whys_reset(p->whys);
	for (uint32_t i = 0; i < p->range.count; i++) {
		const struct kith_offer *o = p->offers[i];

		if (selects(&p->selection, o)) {
			p->offers[p->count++] = o;
			continue;
		}
		p->is_above = p->is_above || (p->count == 0 && is_below(&p->wanted, o));
		if (p->whys != NULL)
			kith_dns_whys_note(p->whys, o, why_unselected(p, o));
	}
}

/* Omits all but the first `count` instances. */
static void narrow(struct kith_dns_picked *p, uint32_t count, enum kith_dns_why why)
{
	for (uint32_t i = count; p->whys != NULL && i < p->count; i++)
		kith_dns_whys_note(p->whys, p->offers[i], why);
	p->count = count;
}

/* Leaves the instances of the answer in p->offers, and the end of each tier in `ends`. */
static void select_tiers(struct kith_dns_picked *p, struct kith_directory *d, uint32_t ends[KITH_DNS_TIERS])
{
	const struct kith_dns_wanted *w = &p->wanted;
	struct sight s = {.wanted = w, .directory = d, .selection = &p->selection};
	uint32_t kept, sound;

	if (w->has_type != NULL && p->range.is_routed && !d->routing.is_classic)
		select_wanted(p, d);
	if (p->count == 0) { /* instances of another type tell an empty answer from an unknown name */
		p->wanted.has_type = NULL;
		select_wanted(p, d);
	}
	if (w->no_idle && (kept = sift(p, 0, p->count, has_weight, &s)) > 0)
		narrow(p, kept, KITH_DNS_WHY_IDLE);
	for (uint32_t i = 0; i < p->count && w->prefer != KITH_DNS_PREFER_ANY && !s.needs_weight; i++)
		s.needs_weight = has_weight(p->offers[i], &s) && is_sound(p->offers[i], &s);
	if (w->prefer == KITH_DNS_PREFER_NEAREST)
		look_around(p, &s);
	kept = w->prefer != KITH_DNS_PREFER_ANY ? sift(p, 0, p->count, is_near_and_sound, &s) : 0;
	/* A suspicion may rest on other members alone, so it removes no near instance. */
	if (kept > 0 && kept >= w->zone_min)
		narrow(p, d->routing.is_classic ? kept : sift(p, 0, p->count, is_near, &s),
		       KITH_DNS_WHY_FAR);
	sound = kept + sift(p, kept, p->count, is_sound, &s);
	ends[KITH_DNS_SOUND_NEAR] = kept;
	ends[KITH_DNS_SOUND] = sound;
	ends[KITH_DNS_NEAR] = sound + sift(p, sound, p->count, is_near, &s);
	ends[KITH_DNS_REST] = p->count;
}

static bool reserve(struct kith_dns_picked *p, const struct kith_directory *d, uint32_t count)
{
	void *offers = p->offers;

	if (!kith_mem_grow(d->alloc, &offers, &p->room, count, sizeof(*p->offers)))
		return false;
	p->offers = offers;
	return true;
}

static enum kith_dns_tier tier_of(const struct kith_dns_choice *c, uint32_t place)
{
	enum kith_dns_tier tier = KITH_DNS_SOUND_NEAR;

	while (place >= c->ends[tier])
		tier++;
	return tier;
}

/* An SRV record states its weight, and peers have none. */
static bool is_weighted(const struct kith_dns_picked *p)
{
	for (uint32_t i = 1; p->wanted.no_idle && i < p->count; i++)
		if (kith_offer_share(p->offers[i]) != kith_offer_share(p->offers[0]))
			return true;
	return false;
}

/* An instance without the query's family would pass its share on to all others alike. */
static void sum_weights(struct kith_dns_choice *c, const struct kith_dns_wanted *w, uint64_t *sums)
{
	const uint32_t end = c->ends[tier_of(c, 0)];
	uint64_t sum = 0;

	for (uint32_t i = 0; i < end; i++) {
		if (w->has_type == NULL || w->has_type(w->ctx, c->offers[i]))
			sum += kith_offer_share(c->offers[i]);
		sums[i] = sum;
	}
	memcpy(c->positions, c->order, c->ends[KITH_DNS_REST] * sizeof(*c->positions));
	c->sums = sum > 0 ? sums : NULL;
}

/* HAProxy divides weights by 256, and would miss the steps of a warm-up. The largest weight then becomes
 * about 25600, or a hundred times itself if that is more and still fits. The scale ignores health
 * and stays between warm-ups, because each change of it moves the keys of a consistent hash.
 * A share needs the same precision, also beside large weights. */
static void scale_srv_weights(const struct kith_dns_picked *p, struct kith_dns_choice *c)
{
	bool has_warm_up = false, has_share = false;
	uint16_t largest = 0;

	for (uint32_t i = 0; i < p->range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&p->range, i);

		if (!is_wanted(&p->wanted, o) || o->service.status == KITH_STATUS_LEFT)
			continue;
		has_warm_up |= o->weight_percent != 0 || kith_warm_up_us(o->service.meta) != 0;
		has_share |= o->share_percent != 0;
		largest = o->service.weight > largest ? o->service.weight : largest;
	}
	if (largest == 0 || !(has_share || (has_warm_up && largest <= UINT16_MAX / 100)))
		return;
	c->srv_scale = largest < 256 ? 256 / largest : 1;
	c->srv_divisor = (uint16_t)((largest * 100 + UINT16_MAX - 1) / UINT16_MAX);
}

/* Selects the instances of p->range into a new memo. Returns NULL without memory. */
static struct kith_dns_choice *choose(struct kith_dns_picked *p, struct kith_directory *d,
				      const struct kith_dns_wanted *w, const struct kith_memo_key *key)
{
	struct kith_dns_choice made = {.addr_counts = {UINT32_MAX, UINT32_MAX}}, *c;
	size_t rank_count, sum_count, addr_count, size;

	if (!reserve(p, d, p->range.count) || (p->whys != NULL && !kith_dns_whys_begin(p->whys, &p->range)))
		return NULL;
	select_tiers(p, d, made.ends);
	rank_count = p->wanted.no_idle ? 0 : p->count;
	sum_count = is_weighted(p) ? p->count : 0;
	addr_count = p->wanted.family != 0 ? p->count : 0;
	size = sizeof(*c) + rank_count * sizeof(*c->ranks) + addr_count * sizeof(*c->addrs) +
	       sum_count * (sizeof(*c->sums) + sizeof(*c->positions)) +
	       p->count * (sizeof(*c->offers) + sizeof(*c->order));
	c = kith_memo_add(d, key, size);
	if (c == NULL)
		return NULL;
	*c = made;
	c->ranks = (void *)(c + 1);
	c->offers = (void *)(c->ranks + rank_count + sum_count);
	c->order = (void *)(c->offers + p->count);
	c->positions = c->order + p->count;
	c->addrs = memset(c->positions + sum_count, 0, addr_count * sizeof(*c->addrs));
	for (uint32_t i = 0; i < p->count; i++) {
		c->offers[i] = p->offers[i];
		c->order[i] = i;
	}
	if (sum_count > 0)
		sum_weights(c, w, c->ranks + rank_count);
	if (!p->wanted.no_idle)
		scale_srv_weights(p, c);
	c->has_port = p->count > 0 && p->offers[0]->service.port != 0;
	c->is_above = p->is_above;
	c->is_stale = p->count > 0 && p->selection.is_stale && !p->wanted.is_peers;
	c->is_fleeting = p->is_fleeting;
	return c;
}

/* The key omits the settings. A query that prefers the local zone names no zone itself.
 * Any new member may take a peer's name, which drops no memo. */
static struct kith_memo_key key_of(const struct kith_directory *d, const struct kith_dns_wanted *w,
				   char room[KITH_FAILOVER_TEXT_SIZE])
{
	struct kith_bytes tag = w->list_tags != NULL ? kith_bytes_of(w->list_tags) : w->tag;
	const uint64_t round = w->is_peers                            ? d->last.members
			       : w->prefer == KITH_DNS_PREFER_NEAREST ? w->near->round
								      : 0;

	if (w->has_port) { /* the port's name is a label, and so has no dot */
		struct kith_text t;

		kith_text_init(&t, room, KITH_FAILOVER_TEXT_SIZE);
		kith_text_mem(&t, (const char *)w->port.p, w->port.len);
		kith_text_str(&t, ".");
		kith_text_mem(&t, (const char *)tag.p, tag.len);
		tag = (struct kith_bytes){(const uint8_t *)room, t.len};
	}
	return (struct kith_memo_key){
		w->name, tag, w->prefer == KITH_DNS_PREFER_ZONE ? w->own_zone : w->zone, KITH_MEMO_DNS,
		round << 32 | (unsigned)(w->has_port << 25 | (w->list_tags != NULL) << 24 |
					 w->prefer << 16 | w->family << 8 | w->purpose << 3 |
					 w->is_peers << 2 | w->has_tag << 1 | w->no_idle)};
}

int kith_dns_pick(struct kith_dns_picked *p, struct kith_directory *d, const struct kith_dns_wanted *w,
		  struct kith_rng *rng)
{
	char room[KITH_FAILOVER_TEXT_SIZE];
	const struct kith_memo_key key = key_of(d, w, room);
	struct kith_dns_choice *c = kith_memo_find(d, &key);

	p->count = p->named = 0;
	p->is_above = p->is_fleeting = false;
	if (c == NULL || c->is_fleeting || w->is_fresh) {
		p->range = kith_directory_offers(d, w->name);
		if (p->range.count == 0)
			return 0;
		if (c != NULL)
			kith_memos_drop(d, p->range.group);
		p->wanted = *w;
		p->wanted.match = kith_dns_needed_match(&p->range, w->tag);
		c = choose(p, d, w, &key);
	}
	if (c == NULL || !reserve(p, d, c->ends[KITH_DNS_REST])) {
		p->count = 0;
		return KITH_ENOMEM;
	}
	p->choice = c;
	p->rng = rng;
	p->count = c->ends[KITH_DNS_REST];
	p->is_above = c->is_above;
	kith_dns_shuffle(p);
	return 0;
}

/* --- once for each answer -------------------------------------------------------------------- */

void kith_dns_shuffle(struct kith_dns_picked *p)
{
	p->drawn = 0;
	p->is_ranked = false;
}

/* Returns a place of the first tier, each as often as its weight says. */
static uint32_t place_by_weight(const struct kith_dns_choice *c, struct kith_rng *rng)
{
	const uint32_t last = c->ends[tier_of(c, 0)] - 1;
	const uint64_t lot = kith_rng_next(rng) % c->sums[last];

	return KITH_LOWER_BOUND(i, last, c->sums[i] <= lot);
}

/* One step of Fisher and Yates's shuffle, which is uniform whatever order the last answer left. Only the
 * first step heeds the weights, because a client that works uses only the first address. */
static uint32_t draw_random(struct kith_dns_choice *c, uint32_t i, struct kith_rng *rng)
{
	const uint32_t other = i == 0 && c->sums != NULL
				       ? c->positions[place_by_weight(c, rng)]
				       : i + kith_rng_below(rng, c->ends[tier_of(c, i)] - i);
	const uint32_t place = c->order[other];

	c->order[other] = c->order[i];
	c->order[i] = place;
	if (c->sums != NULL) {
		c->positions[c->order[other]] = other;
		c->positions[place] = i;
	}
	return place;
}

/* A rank has three bits of preference, then a hash, and in its low half the place. The highest wins. */
static uint64_t rank_of(const struct kith_dns_choice *c, uint32_t place, uint64_t key)
{
	const struct kith_offer *o = c->offers[place];
	const enum kith_dns_tier tier = tier_of(c, place);
	/* Any of its reporters may stand for an external instance. */
	const uint64_t owner = o->route.is_external ? 0 : kith_get_u64(o->service.owner.b);
	const uint64_t hash = kith_rng_mix(kith_rng_mix(key ^ owner) ^ kith_get_u64(o->service.key));

	return (uint64_t)(tier <= KITH_DNS_SOUND) << 63 | (uint64_t)(o->service.weight > 0) << 62 |
	       (uint64_t)(tier == KITH_DNS_SOUND_NEAR || tier == KITH_DNS_NEAR) << 61 | hash >> 35 << 32 |
	       place;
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

/* The memo keeps the ranks of the last key, which all clients on this host share. */
void kith_dns_rank(struct kith_dns_picked *p, uint64_t key)
{
	struct kith_dns_choice *c = p->choice;

	p->drawn = 0;
	p->is_ranked = true;
	if (c->has_ranks && c->key == key)
		return;
	c->has_ranks = true;
	c->key = key;
	c->heap_count = p->count;
	for (uint32_t i = p->count; i-- > 0;) {
		c->ranks[i] = rank_of(c, i, key);
		sink(c->ranks, p->count, i);
	}
}

/* Returns the place of the i-th best instance. This is one step of heapsort, unless an earlier answer has
 * taken that step. */
static uint32_t draw_ranked(struct kith_dns_choice *c, uint32_t i)
{
	const uint32_t at = c->ends[KITH_DNS_REST] - 1 - i;

	if (at < c->heap_count) {
		const uint64_t best = c->ranks[0];

		c->ranks[0] = c->ranks[at];
		sink(c->ranks, --c->heap_count, 0);
		c->ranks[at] = best;
	}
	return (uint32_t)c->ranks[at];
}

void kith_dns_draw(struct kith_dns_picked *p, uint32_t count)
{
	struct kith_dns_choice *c = p->choice;

	for (uint32_t i = p->drawn; i < count; i = ++p->drawn)
		p->offers[i] = c->offers[p->is_ranked ? draw_ranked(c, i) : draw_random(c, i, p->rng)];
}
