/* SPDX-License-Identifier: ISC */
#include "core/services/catalogue.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/search.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/services/changes.h"
#include "core/services/inventory.h"
#include "core/services/parts.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include <string.h>

void kith_catalogue_fini(struct kith_node *n)
{
	KITH_ASSERT(n->catalogue->count == 0); /* they went with their owners */
	kith_timer_fini(n, &n->catalogue->check_timer);
	kith_mem_free(&n->alloc, n->catalogue->by_slot);
	memset(n->catalogue, 0, sizeof(*n->catalogue));
}

static struct kith_service_entries *offers_of(const struct kith_node *n, const struct kith_peer *p)
{
	return p->slot < n->catalogue->room ? &n->catalogue->by_slot[p->slot] : NULL;
}

const struct kith_service_entries *kith_catalogue_of(const struct kith_node *n, const struct kith_peer *p)
{
	return offers_of(n, p);
}

/* The place of the key, or where it would go. */
static uint32_t seek(const struct kith_service_entries *os, const uint8_t key[KITH_SERVICE_KEY],
		     bool *is_there)
{
	const uint32_t at = KITH_LOWER_BOUND(
		i, os->count, memcmp(os->table[i].record->key, key, KITH_SERVICE_KEY) < 0);

	*is_there = at < os->count && memcmp(os->table[at].record->key, key, KITH_SERVICE_KEY) == 0;
	return at;
}

const struct kith_service_entry *kith_catalogue_seek(const struct kith_service_entries *os,
						     const uint8_t key[KITH_SERVICE_KEY])
{
	bool is_there;
	const uint32_t at = seek(os, key, &is_there);

	return is_there ? &os->table[at] : NULL;
}

const struct kith_service_entry *kith_catalogue_find(const struct kith_node *n, const struct kith_peer *p,
						     const uint8_t key[KITH_SERVICE_KEY])
{
	const struct kith_service_entries *os = offers_of(n, p);

	return os != NULL ? kith_catalogue_seek(os, key) : NULL;
}

bool kith_catalogue_is_news(const struct kith_node *n, const struct kith_peer *owner,
			    const uint8_t key[KITH_SERVICE_KEY], uint32_t seq, struct kith_bytes record)
{
	const struct kith_service_entry *o = kith_catalogue_find(n, owner, key);
	const struct kith_fact *held = o != NULL ? &o->record->fact : NULL;

	if (o == NULL || o->is_former)
		return true;
	if (seq != o->record->seq)
		return seq > o->record->seq;
	/* Of two records with one number all hosts keep the larger bytes. */
	if (record.len != held->raw.len)
		return record.len > held->raw.len;
	return memcmp(record.p, held->raw.p, record.len) > 0;
}

/* --- entering --------------------------------------------------------------------------------- */

void kith_catalogue_wake_at(struct kith_node *n, const struct kith_peer *owner, kith_us at)
{
	kith_timer_set_earlier(n, offers_of(n, owner)->timer, at);
}

static void add_delta(struct kith_node *n, const struct kith_service_entry *o)
{
	kith_deltas_add(&n->peers->deltas, &n->alloc, n->peers->count + n->catalogue->count,
			&o->record->mid, o->record->key);
}

/* Counts the entry, by 1 or -1, as what it is. */
static void count(struct kith_node *n, struct kith_service_entries *os,
		  const struct kith_service_entry *o, uint32_t by)
{
	os->deleted += kith_offer_is_deleted(o) ? by : 0;
	os->former += o->is_former ? by : 0;
	n->catalogue->live += !kith_offer_is_deleted(o) && !o->is_former ? by : 0;
	n->catalogue->wholes += o->whole != NULL ? by : 0;
	if (by == 1) /* every new or changed entry is counted in */
		add_delta(n, o);
}

static void unref_whole(struct kith_node *n, struct kith_service_record *whole)
{
	kith_fact_unref(n, whole != NULL ? &whole->fact : NULL);
}

/* Takes the entry out. The leaf and what is told are the caller's. */
static void take_out(struct kith_node *n, struct kith_service_entries *os, struct kith_service_entry *o)
{
	kith_rumor_drop(n, &o->rumor, &o->record->fact);
	count(n, os, o, (uint32_t)-1);
	add_delta(n, o);
	kith_fact_unref(n, &o->record->fact);
	unref_whole(n, o->whole);
	memmove(o, o + 1, (size_t)(&os->table[os->count] - (o + 1)) * sizeof(*o));
	os->count--;
	n->catalogue->count--;
}

/* It goes without a word of its owner. */
static void expire(struct kith_node *n, const struct kith_peer *owner, struct kith_service_entries *os,
		   struct kith_service_entry *o)
{
	kith_catalogue_report(n, owner, o, kith_offer_listed(o), NULL);
	take_out(n, os, o);
}

/* The owner's entries; NULL: no memory. */
static struct kith_service_entries *reach(struct kith_node *n, const struct kith_peer *owner)
{
	struct kith_catalogue *c = n->catalogue;
	void *table = c->by_slot;
	struct kith_service_entries *os;

	if (!kith_mem_grow(&n->alloc, &table, &c->room, owner->slot + 1, sizeof(*c->by_slot)))
		return NULL;
	c->by_slot = table;
	os = &c->by_slot[owner->slot];
	if (os->timer == NULL)
		os->timer = kith_mem_new(&n->alloc, 1, sizeof(*os->timer));
	if (os->timer == NULL ||
	    (!os->timer->enrolled &&
	     !kith_timer_init(n, os->timer, KITH_TIMER_CATALOGUE, kith_peer_at(n, owner->slot))))
		return NULL;
	return os;
}

/* Room for one more; false: no memory. */
static bool reserve(struct kith_node *n, struct kith_service_entries *os)
{
	void *table = os->table;

	if (!kith_mem_grow(&n->alloc, &table, &os->room, os->count + 1, sizeof(*os->table)))
		return false;
	os->table = table;
	return true;
}

/* An empty place at that index, for which there is room. */
static struct kith_service_entry *insert(struct kith_node *n, struct kith_service_entries *os, uint32_t at)
{
	KITH_ASSERT(os->count < os->room);
	memmove(&os->table[at + 1], &os->table[at], (os->count - at) * sizeof(*os->table));
	os->count++;
	n->catalogue->count++;
	os->table[at] = (struct kith_service_entry){.rumor = 0};
	return &os->table[at];
}

/* A hostile owner may say that it is deleted or a part, too: then there is nothing to be whole. */
static bool is_cut(const struct kith_service_record *s)
{
	return (s->flags & (KITH_SERVICE_CUT | KITH_SERVICE_DELETED | KITH_SERVICE_PART)) ==
	       KITH_SERVICE_CUT;
}

static bool is_allowed(const struct kith_peer *owner, const struct kith_service_record *s)
{
	const struct kith_member_body *b = &owner->record->body;
	const struct kith_service_body body = kith_service_body_of(s);

	if ((s->flags & KITH_SERVICE_PART) != 0)
		return true; /* it is its service that may be listed */
	return (s->flags & KITH_SERVICE_DELETED) == 0 &&
	       kith_trust_allows_service(&owner->certificate->c, &body, b->addrs,
					 kith_member_body_all_addrs(b));
}

/* What is listed of one that was cut may still be what its owner said before, of another name, or at other
 * addresses: that has to be allowed as well. */
static bool is_all_allowed(const struct kith_peer *owner, const struct kith_service_entry *o)
{
	return is_allowed(owner, o->record) && (o->whole == NULL || is_allowed(owner, o->whole));
}

/* A service that was told in parts, if all are there and there is room for one more; NULL: not now. */
static struct kith_service_record *join(struct kith_node *n, const struct kith_peer *owner,
					const struct kith_service_entries *os,
					const struct kith_service_record *cut)
{
	if (!owner->is_self && n->catalogue->wholes >= KITH_SERVICES_WHOLE) {
		KITH_DROP(n, services_full);
		return NULL;
	}
	return kith_parts_join(n, os, cut);
}

/* The record in the place of its key, whatever was there. Until one that was cut is whole, what was listed
 * stays so. */
static void put(struct kith_node *n, struct kith_peer *owner, struct kith_service_entries *os,
		struct kith_service_entry *o, struct kith_service_record *record)
{
	const struct kith_service_entry old = *o;
	struct kith_service_record *was = old.record != NULL ? kith_offer_listed(&old) : NULL;

	if (old.record != NULL) {
		kith_rumor_drop(n, &o->rumor, &old.record->fact);
		count(n, os, &old, (uint32_t)-1);
	}
	kith_fact_ref(&record->fact);
	*o = (struct kith_service_entry){.record = record, .changed = n->now,
					 .awaits_event = old.awaits_event,
					 .awaits_added = old.awaits_added,
					 .withholds_roles = old.withholds_roles};
	o->is_former = record->epoch != owner->record->epoch;
	if (is_cut(record)) {
		o->whole = join(n, owner, os, record);
		if (o->whole == NULL && was != NULL) {
			kith_fact_ref(&was->fact);
			o->whole = was;
		}
	}
	o->is_allowed = is_all_allowed(owner, o);
	count(n, os, o, 1);
	kith_catalogue_report(n, owner, o, was, kith_offer_listed(o));
	kith_fact_unref(n, old.record != NULL ? &old.record->fact : NULL);
	unref_whole(n, old.whole);
	if (kith_offer_is_deleted(o))
		kith_catalogue_wake_at(n, owner, kith_us_add(n->now, KITH_SERVICE_BURIED));
}

/* A part has come: its service may be whole now. */
static void complete(struct kith_node *n, struct kith_peer *owner, struct kith_service_entries *os,
		     const struct kith_service_record *part)
{
	struct kith_service_record *was, *whole, *before;
	uint8_t key[KITH_SERVICE_KEY];
	struct kith_service_entry *o;
	bool is_there;
	uint32_t at;

	kith_part_key(part->key, kith_service_body_of(part).index, key);
	at = seek(os, key, &is_there);
	o = is_there ? &os->table[at] : NULL;
	if (o == NULL || !is_cut(o->record))
		return;
	was = kith_offer_listed(o);
	before = o->whole;
	count(n, os, o, (uint32_t)-1); /* a newer one takes the place of the one before */
	whole = join(n, owner, os, o->record);
	o->whole = whole != NULL ? whole : before;
	count(n, os, o, 1);
	if (whole == NULL)
		return;
	o->is_allowed = is_all_allowed(owner, o);
	o->changed = n->now;
	kith_catalogue_report(n, owner, o, was, kith_offer_listed(o));
	unref_whole(n, before);
}

void kith_catalogue_remove(struct kith_node *n, const struct kith_peer *owner, struct kith_service_entry *o)
{
	expire(n, owner, offers_of(n, owner), o);
	kith_leaf_renew(n, owner);
}

static void make_room(struct kith_node *n, const struct kith_peer *owner,
		      const struct kith_service_record *record)
{
	struct kith_service_entry *o = kith_catalogue_displaced(
		n, owner, record->key, (record->flags & KITH_SERVICE_DELETED) != 0);
	const struct kith_peer *loser;

	if (o == NULL)
		return;
	loser = kith_peer_find(n, &o->record->mid);
	expire(n, loser, offers_of(n, loser), o);
	if (loser != owner)
		kith_leaf_renew(n, loser);
}

/* Removes the live and former records that a new page omits. The timer removes the deletions that waited
 * for it. */
static void apply_inventory(struct kith_node *n, const struct kith_peer *owner,
			    struct kith_service_entries *os)
{
	for (uint32_t at = os->count; at-- > 0;) {
		struct kith_service_entry *o = &os->table[at];

		if (!kith_offer_is_deleted(o) &&
		    kith_inventory_omits(os, o->record->key, o->is_former ? 0 : o->record->seq))
			expire(n, owner, os, o);
	}
	kith_catalogue_wake_at(n, owner, n->now);
}

struct kith_service_entry *kith_catalogue_add(struct kith_node *n, struct kith_peer *owner,
					      struct kith_service_record *record)
{
	struct kith_service_entries *os = reach(n, owner);
	struct kith_service_entry *o;
	bool is_there;
	uint32_t at;

	KITH_ASSERT(record->epoch == owner->record->epoch || !kith_own_is_started(n));
	if (os == NULL)
		return NULL;
	(void)seek(os, record->key, &is_there);
	if (!is_there && !reserve(n, os))
		return NULL;
	make_room(n, owner, record);
	at = seek(os, record->key, &is_there); /* who went may have lain before it */
	o = is_there ? &os->table[at] : insert(n, os, at);
	put(n, owner, os, o, record);
	if ((record->flags & KITH_SERVICE_PART) != 0)
		complete(n, owner, os, record);
	if (kith_offer_is_deleted(o) && kith_inventory_page(record->key) >= 0) {
		apply_inventory(n, owner, os);
		o = &os->table[seek(os, record->key, &is_there)];
	}
	if (owner->status == KITH_STATUS_FAILED)
		kith_catalogue_note_failed(n, owner);
	o->is_unchecked = n->catalogue->is_covered;
	if (!o->is_unchecked)
		kith_leaf_renew(n, owner);
	return o;
}

void kith_catalogue_copy(struct kith_node *n, const struct kith_peer *owner,
			 const struct kith_service_entries *os)
{
	struct kith_service_entries *to = os != NULL && os->count > 0 ? reach(n, owner) : NULL;
	uint32_t i;

	for (i = 0; to != NULL && i < os->count && reserve(n, to); i++) {
		struct kith_service_entry *o;

		if (os->table[i].is_former || kith_offer_is_deleted(&os->table[i]))
			continue;
		o = insert(n, to, to->count);
		*o = os->table[i];
		o->rumor = 0;
		o->is_kept = false;
		kith_fact_ref(&o->record->fact);
		if (o->whole != NULL)
			kith_fact_ref(&o->whole->fact);
		count(n, to, o, 1);
		n->catalogue->listed += kith_offer_listed(o) != NULL ? 1 : 0;
	}
	if (to != NULL)
		kith_leaf_renew(n, owner);
}

/* --- going ------------------------------------------------------------------------------------ */

/* Whether its time is over; else *due is when, if that is earlier. */
static bool is_over(const struct kith_node *n, const struct kith_peer *owner,
		    const struct kith_service_entry *o, kith_us *due)
{
	const kith_us life = o->is_former ? kith_former_life_us(owner->record)
			     : kith_offer_is_deleted(o) ? KITH_SERVICE_BURIED : KITH_NEVER;
	const kith_us until = kith_us_add(o->changed, life);

	if (until <= n->now)
		return o->is_former || (o->record->flags & KITH_SERVICE_LASTING) == 0 ||
		       kith_inventory_omits(offers_of(n, owner), o->record->key, o->record->seq);
	*due = kith_us_min(*due, until);
	return false;
}

void kith_catalogue_on_timer(struct kith_node *n, void *owner)
{
	struct kith_service_entries *os = offers_of(n, owner);
	kith_us due = KITH_NEVER;

	for (uint32_t at = 0; at < os->count;)
		if (is_over(n, owner, &os->table[at], &due))
			expire(n, owner, os, &os->table[at]);
		else
			at++;
	if (due != KITH_NEVER)
		kith_catalogue_wake_at(n, owner, due);
}

/* Of the life before: it stays for a while. */
static void become_former(struct kith_node *n, const struct kith_peer *owner,
			  struct kith_service_entries *os, struct kith_service_entry *o)
{
	if (!o->is_former) {
		kith_rumor_drop(n, &o->rumor, &o->record->fact);
		count(n, os, o, (uint32_t)-1);
		o->is_former = true;
		o->changed = n->now;
		count(n, os, o, 1);
	}
	o->is_kept = false; /* its snapshot entry names the owner's epoch */
	kith_catalogue_wake_at(n, owner, kith_us_add(o->changed, kith_former_life_us(owner->record)));
}

void kith_catalogue_follow(struct kith_node *n, struct kith_peer *owner, bool was_up)
{
	const bool has_left = owner->record->body.state == KITH_MEMBER_LEFT;
	struct kith_service_entries *os = offers_of(n, owner);
	uint32_t at;

	if (os == NULL)
		return;
	for (at = os->count; at-- > 0;) {
		struct kith_service_entry *o = &os->table[at];

		if (!has_left && o->record->epoch == owner->record->epoch)
			continue;
		if (has_left || !(was_up || n->retains_failed) || kith_offer_is_deleted(o))
			expire(n, owner, os, o);
		else
			become_former(n, owner, os, o);
	}
	kith_leaf_renew(n, owner);
	kith_catalogue_judge(n, owner);
}

void kith_catalogue_judge(struct kith_node *n, struct kith_peer *owner)
{
	struct kith_service_entries *os = offers_of(n, owner);
	uint32_t i;

	for (i = 0; os != NULL && i < os->count; i++) {
		struct kith_service_entry *o = &os->table[i];
		struct kith_service_record *was = kith_offer_listed(o);

		o->is_allowed = is_all_allowed(owner, o);
		kith_catalogue_report(n, owner, o, was, kith_offer_listed(o));
		if (was != kith_offer_listed(o))
			add_delta(n, o);
	}
}

void kith_catalogue_forget(struct kith_node *n, struct kith_peer *owner)
{
	struct kith_service_entries *os = offers_of(n, owner);

	if (os == NULL)
		return;
	while (os->count > 0) {
		n->catalogue->listed -= kith_offer_listed(&os->table[os->count - 1]) != NULL ? 1 : 0;
		n->catalogue->changes++;
		take_out(n, os, &os->table[os->count - 1]);
	}
	if (os->timer != NULL)
		kith_timer_fini(n, os->timer);
	kith_mem_free(&n->alloc, os->timer);
	kith_mem_free(&n->alloc, os->table);
	memset(os, 0, sizeof(*os));
}

static void check_offers(const struct kith_peer *p, const struct kith_service_entries *os, uint32_t *live,
			 uint32_t *all_listed)
{
	uint32_t i, deleted = 0, former = 0;

	for (i = 0; i < os->count; i++) {
		const struct kith_service_entry *o = &os->table[i];

		KITH_ASSERT(i == 0 || memcmp(o[-1].record->key, o->record->key,
					     KITH_SERVICE_KEY) < 0);
		KITH_ASSERT(memcmp(&o->record->mid, &p->record->mid, sizeof(o->record->mid)) == 0);
		KITH_ASSERT(o->is_former == (o->record->epoch != p->record->epoch));
		KITH_ASSERT(!o->is_former || !kith_offer_is_deleted(o));
		KITH_ASSERT(o->is_allowed == is_all_allowed(p, o));
		deleted += kith_offer_is_deleted(o) ? 1 : 0;
		former += o->is_former ? 1 : 0;
		*all_listed += kith_offer_listed(o) != NULL ? 1 : 0;
	}
	KITH_ASSERT(deleted == os->deleted && deleted <= KITH_SERVICES_DELETED);
	KITH_ASSERT(former == os->former && kith_catalogue_live(os) <= KITH_SERVICES_PER_OWNER);
	*live += kith_catalogue_live(os);
}

void kith_catalogue_check(const struct kith_node *n)
{
	const struct kith_catalogue *c = n->catalogue;
	uint32_t slot, i, all = 0, live = 0, all_listed = 0, wholes = 0;

	for (slot = 0; slot < c->room; slot++) {
		const struct kith_peer *p = kith_peer_at(n, slot);

		KITH_ASSERT(c->by_slot[slot].count == 0 || p != NULL);
		if (p != NULL)
			check_offers(p, &c->by_slot[slot], &live, &all_listed);
		all += c->by_slot[slot].count;
		for (i = 0; i < c->by_slot[slot].count; i++)
			wholes += c->by_slot[slot].table[i].whole != NULL ? 1 : 0;
	}
	KITH_ASSERT(all == c->count && live == c->live && all_listed == c->listed && wholes == c->wholes);
}
