/* SPDX-License-Identifier: ISC */
#include "core/local/offer.h"

#include "base/check.h"
#include "base/mem.h"
#include "core/local/own.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/services/inventory.h"
#include "core/services/manifest.h"
#include "core/services/parts.h"
#include "core/services/severity.h"
#include "core/transport/gossip.h"
#include "core/transport/tree.h"
#include "core/trust/fact.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include <string.h>

bool kith_own_offers_init(struct kith_node *n)
{
	n->offers->grace_us = KITH_SERVICE_FORMER;
	return kith_timer_init(n, &n->offers->timer, KITH_TIMER_OFFER, NULL);
}

void kith_own_offers_fini(struct kith_node *n)
{
	uint32_t i;

	kith_timer_fini(n, &n->offers->timer);
	for (i = 0; i < n->offers->count; i++)
		kith_mem_free(&n->alloc, n->offers->table[i].body);
	kith_mem_free(&n->alloc, n->offers->table);
	memset(n->offers, 0, sizeof(*n->offers));
}

static struct kith_service_pending *find(const struct kith_node *n, const uint8_t key[KITH_SERVICE_KEY])
{
	uint32_t i;

	for (i = 0; i < n->offers->count; i++)
		if (memcmp(n->offers->table[i].key, key, KITH_SERVICE_KEY) == 0)
			return &n->offers->table[i];
	return NULL;
}

static void take_out(struct kith_node *n, struct kith_service_pending *o)
{
	struct kith_local_services *os = n->offers;

	os->withdrawn -= o->is_withdrawn ? 1 : 0;
	kith_mem_free(&n->alloc, o->body);
	*o = os->table[--os->count];
}

/* --- signing ---------------------------------------------------------------------------------- */

static void become_due(struct kith_node *n, struct kith_service_pending *o)
{
	if (!o->is_due)
		o->turn = kith_us_max(o->turn, n->now);
	o->is_due = true;
}

/* Returns the record to sign next, or NULL if none may be signed now. A new record waits for a
 * withdrawal if the catalogue is full; otherwise it would displace a live one. */
static struct kith_service_pending *next_due(struct kith_node *n, bool is_last_chance)
{
	const struct kith_local_services *os = n->offers;
	const bool may_sign_any =
		kith_bucket_has(&os->all, n->now, KITH_SERVICE_RATE, KITH_SERVICE_BURST) ||
		kith_bucket_has(&os->trickle, n->now, 1, 1);
	struct kith_service_pending *next = NULL;

	if (!is_last_chance &&
	    !kith_bucket_has(&os->all, n->now, KITH_SERVICE_RATE, KITH_SERVICE_URGENT_BURST))
		return NULL;
	for (uint32_t i = 0; i < os->count; i++) {
		struct kith_service_pending *o = &os->table[i];

		if (!o->is_due ||
		    (!o->is_withdrawn && kith_catalogue_is_full(n, n->own->peer, o->key)))
			continue;
		if (!o->is_urgent && (is_last_chance || !may_sign_any ||
				      !kith_bucket_has(&o->each, n->now, KITH_SERVICE_EACH_RATE,
						       KITH_SERVICE_EACH_BURST)))
			continue;
		if (next == NULL ||
		    (o->is_urgent != next->is_urgent ? o->is_urgent : o->turn < next->turn))
			next = o;
	}
	return next;
}

/* Signs, stores and gossips one record. Returns false without memory. */
static bool publish(struct kith_node *n, struct kith_bytes body, enum kith_lane lane)
{
	uint8_t longer[KITH_PARTS_BODY];
	const bool is_last = n->offers->may_add_manifest && kith_own_offers_queued(n, NULL) <= 1;
	const struct kith_bytes whole = is_last ? kith_manifest_append(n, body, longer) : body;
	struct kith_fact *record = kith_own_service(n, n->offers->seq + 1, whole);
	struct kith_service_entry *entry;

	if (record == NULL)
		return false;
	n->offers->seq++; /* used, whatever becomes of it */
	n->offers->owes_manifest = !is_last;
	entry = kith_catalogue_add(n, n->own->peer, kith_service_record_of(record));
	if (entry != NULL) {
		kith_gossip_put(n, &entry->rumor, record, lane);
		(void)kith_bucket_take(&n->offers->all, n->now, KITH_SERVICE_RATE,
				       KITH_SERVICE_URGENT_BURST);
	}
	kith_fact_unref(n, record);
	return entry != NULL;
}

/* The inventory must arrive before members expire a deletion, or evict it for a later one. */
static void count_deletion(struct kith_node *n)
{
	struct kith_local_services *os = n->offers;

	if (++os->deletions == 1)
		os->inventory_at = kith_us_add(n->now, KITH_INVENTORY_DELAY);
	if (os->deletions >= KITH_INVENTORY_DELETIONS)
		os->inventory_at = n->now;
}

/* A page removes the services of earlier epochs too, so even one for deletions waits for the clients. */
static kith_us inventory_due_at(const struct kith_node *n)
{
	const struct kith_local_services *os = n->offers;

	if (os->owed_pages != 0)
		return kith_us_add(n->own->started_at, os->grace_us);
	return os->deletions > 0 ? os->inventory_at : KITH_NEVER;
}

/* Lists the offered records, signed or not. Returns the body's length, or 0 if they do not fit. */
static size_t write_page(const struct kith_local_services *os, int page, uint8_t body[KITH_PARTS_BODY])
{
	size_t len = kith_inventory_begin(body, page);

	for (uint32_t i = 0; i < os->count && len > 0; i++)
		if (!os->table[i].is_withdrawn)
			len = kith_inventory_add(body, len, os->table[i].key);
	return len;
}

/* Signs the outdated pages if they are due, as far as rate and memory allow. Returns whether it did any. */
static bool sign_inventory(struct kith_node *n)
{
	struct kith_local_services *os = n->offers;
	uint8_t body[KITH_PARTS_BODY];
	bool is_news = false;
	uint32_t pages;

	if (n->now < inventory_due_at(n))
		return false;
	/* Digests omit pages, so only the member record can make a sync notice an empty set. */
	if (os->owed_pages != 0 && os->count == os->withdrawn) {
		os->owed_pages = 0;
		n->own->body.flags |= KITH_MEMBER_RETRACTS;
		kith_timer_set_earlier(n, &n->own->timer, n->now + KITH_MS); /* the caller may be signing */
	}
	pages = os->owed_pages | kith_inventory_outdated(kith_catalogue_of(n, n->own->peer));
	if (pages != 0 && write_page(os, 0, body) > 0)
		pages = 1;
	for (int page = 0; page < KITH_INVENTORY_PAGES; page++) {
		const size_t len = (pages & 1u << page) != 0 ? write_page(os, page, body) : 0;

		if (len == 0)
			continue;
		if (!kith_bucket_has(&os->all, n->now, KITH_SERVICE_RATE, KITH_SERVICE_URGENT_BURST) ||
		    !publish(n, (struct kith_bytes){body, len}, KITH_LANE_SERVICE))
			return is_news;
		os->owed_pages &= ~(1u << page);
		is_news = true;
	}
	os->owes_manifest |= os->deletions > 0 && os->count > 2; /* one in a deletion expires with it */
	os->deletions = os->owed_pages = 0;
	return is_news;
}

/* Signs what it says now. False: no memory. */
static bool sign(struct kith_node *n, struct kith_service_pending *o)
{
	enum kith_lane lane = KITH_LANE_SERVICE;

	if (o->is_urgent && n->gossip->pending_count == KITH_TREE_PENDING)
		kith_tree_flush(n); /* or the record would have to wait for its announcements */
	if (o->is_urgent || kith_offer_is_spreading(n, kith_catalogue_find(n, n->own->peer, o->key)))
		lane = KITH_LANE_RECORD;
	if (!publish(n, (struct kith_bytes){o->body, o->len}, lane))
		return false;
	if (o->is_withdrawn)
		count_deletion(n);
	(void)kith_bucket_take(&o->each, n->now, KITH_SERVICE_EACH_RATE, KITH_SERVICE_EACH_BURST);
	if (!o->is_urgent)
		(void)kith_bucket_take(&n->offers->trickle, n->now, 1, 1);
	o->turn = kith_us_min(kith_us_max(o->turn, n->now) + KITH_SERVICE_SETBACK,
			      n->now + KITH_SERVICE_SETBACK_MAX);
	o->is_said = true;
	o->is_due = o->is_urgent = false;
	return true;
}

/* A deployment changes one service after the other, and a manifest in each record would cost a tenth
 * more bytes. So it gets none, and one unchanged service is signed again when it is over. */
static void plan_manifest(struct kith_node *n)
{
	enum { CALM_BURST = 16 };
	struct kith_local_services *os = n->offers;
	const bool is_calm = kith_bucket_has(&os->all, n->now, KITH_SERVICE_RATE, CALM_BURST);
	const uint32_t queued = kith_own_offers_queued(n, NULL);

	os->may_add_manifest = is_calm || queued > 1;
	if (!os->owes_manifest || !is_calm || queued > 0)
		return;
	os->owes_manifest = false;
	for (uint32_t i = 0; i < os->count; i++)
		if ((os->table[i].body[KITH_SERVICE_KEY] & KITH_SERVICE_PART) == 0) {
			become_due(n, &os->table[i]);
			return;
		}
}

/* Nothing was signed under this epoch yet. */
static void begin_epoch(struct kith_node *n)
{
	uint32_t i;

	n->offers->epoch = n->own->epoch;
	n->offers->seq = n->offers->deletions = 0;
	/* Epoch 1 has no earlier services, and a member record that retracts them all needs no list. */
	n->offers->owed_pages = n->own->epoch > 1 && (n->own->body.flags & KITH_MEMBER_RETRACTS) == 0
					? KITH_INVENTORY_EIGHTHS
					: 0;
	for (i = 0; i < n->offers->count; i++) {
		n->offers->table[i].is_said = false;
		become_due(n, &n->offers->table[i]);
	}
}

/* Returns when to try again the records that wait, for their rate or for memory. */
static kith_us retry_at(const struct kith_node *n)
{
	const kith_us next_token_at = kith_us_add(n->now, KITH_SECOND / KITH_SERVICE_RATE);
	kith_us wait_us = n->offers->owes_manifest ? 10 * KITH_SECOND : KITH_NEVER;

	for (uint32_t i = 0; i < n->offers->count; i++) {
		if (n->offers->table[i].is_urgent)
			return next_token_at;
		if (n->offers->table[i].is_due)
			wait_us = KITH_SECOND;
	}
	return kith_us_min(kith_us_add(n->now, wait_us), kith_us_max(inventory_due_at(n), next_token_at));
}

static void sign_due(struct kith_node *n, bool is_last_chance)
{
	struct kith_service_pending *o;
	bool is_news;
	kith_us at;

	if (!kith_own_is_started(n) || n->own->is_over || n->own->token != 0 ||
	    n->own->peer->record->epoch != n->own->epoch)
		return; /* nothing is signed under an epoch that others have not heard of from us */
	if (n->offers->epoch != n->own->epoch)
		begin_epoch(n);
	if (!is_last_chance)
		plan_manifest(n);
	is_news = !is_last_chance && sign_inventory(n);
	while ((o = next_due(n, is_last_chance)) != NULL && sign(n, o)) {
		is_news = true;
		if (o->is_withdrawn)
			take_out(n, o);
	}
	if (is_news)
		kith_gossip_relay(n, NULL);
	at = retry_at(n);
	if (at != KITH_NEVER)
		kith_timer_set_earlier(n, &n->offers->timer, at);
}

void kith_own_offers_sign(struct kith_node *n)
{
	sign_due(n, false);
}

void kith_own_offers_flush(struct kith_node *n)
{
	sign_due(n, true);
}

bool kith_own_offers_are_spreading(const struct kith_node *n)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, n->own->peer);

	for (uint32_t i = 0; os != NULL && i < os->count; i++)
		if (kith_offer_is_spreading(n, &os->table[i]))
			return true;
	return false;
}

/* The keys of a service and of its parts differ only in the last byte. */
uint32_t kith_own_offers_queued(const struct kith_node *n, const uint8_t *key)
{
	uint32_t count = 0;

	for (uint32_t i = 0; kith_own_is_started(n) && i < n->offers->count; i++)
		count += n->offers->table[i].is_due &&
			 (key == NULL ||
			  memcmp(n->offers->table[i].key, key, KITH_SERVICE_KEY - 1) == 0);
	return count;
}

void kith_offer_on_timer(struct kith_node *n, void *)
{
	kith_own_offers_sign(n);
}

/* --- what the host says ----------------------------------------------------------------------- */

/* Addresses of others, and names that may become theirs, are a right of their own: else a member could
 * send everybody's clients to whomever it likes. */
static bool is_allowed(const struct kith_node *n, const struct kith_service_body *body)
{
	return kith_trust_allows_service(&n->own->certificate->c, body, n->own->body.addrs,
					 kith_member_body_all_addrs(&n->own->body));
}

/* A new entry; NULL: no memory. */
static struct kith_service_pending *add(struct kith_node *n, const uint8_t key[KITH_SERVICE_KEY])
{
	void *table = n->offers->table;
	struct kith_service_pending *o;

	if (!kith_mem_grow(&n->alloc, &table, &n->offers->room, n->offers->count + 1, sizeof(*o)))
		return NULL;
	n->offers->table = table;
	o = &n->offers->table[n->offers->count];
	*o = (struct kith_service_pending){.len = 0};
	memcpy(o->key, key, sizeof(o->key));
	n->offers->count++;
	return o;
}

/* The entry says this from now on; NULL: a new one. */
static int say(struct kith_node *n, struct kith_service_pending *o, const uint8_t key[KITH_SERVICE_KEY],
	       struct kith_bytes body, bool withdraws)
{
	uint8_t *copy = kith_mem_bytes(&n->alloc, body.len);

	if (copy != NULL && o == NULL)
		o = add(n, key);
	if (copy == NULL || o == NULL) {
		kith_mem_free(&n->alloc, copy);
		return KITH_ENOMEM;
	}
	memcpy(copy, body.p, body.len);
	kith_mem_free(&n->alloc, o->body);
	n->offers->withdrawn += (withdraws ? 1 : 0) - (o->is_withdrawn ? 1 : 0);
	o->body = copy;
	o->len = (uint32_t)body.len;
	o->is_withdrawn = o->is_urgent = withdraws;
	become_due(n, o);
	return 0;
}

/* Since when it is as it is said to be: as long as neither health nor note changed. */
static uint32_t since_of(const struct kith_node *n, const struct kith_service_pending *o,
			 const struct kith_service_body *body)
{
	struct kith_service_body was;

	if (o == NULL || o->is_withdrawn ||
	    kith_service_body_read((struct kith_bytes){o->body, o->len}, &was) != 0 ||
	    was.health != body->health || was.note.len != body->note.len ||
	    (was.note.len > 0 && memcmp(was.note.p, body->note.p, was.note.len) != 0))
		return kith_now_unix_s(n);
	return was.since;
}

static bool is_said(const struct kith_service_pending *o, const struct kith_fragment *p)
{
	return o != NULL && o->len == p->len && memcmp(o->body, p->body, p->len) == 0;
}

/* Whether its records find room beside the others, also when as many wait to be withdrawn as others
 * remember. Adds the new ones to *more. */
static bool has_room(const struct kith_node *n, const struct kith_fragments *parts, uint32_t *more)
{
	uint32_t i;

	for (i = 0; i < parts->count; i++) {
		const struct kith_service_pending *o = find(n, parts->all[i].key);

		*more += o == NULL || o->is_withdrawn ? 1 : 0;
	}
	return *more == 0 ||
	       (n->offers->count - n->offers->withdrawn + *more <= KITH_SERVICES_PER_OWNER &&
		n->offers->withdrawn < KITH_SERVICES_DELETED);
}

static int withdraw(struct kith_node *n, struct kith_service_pending *o,
		    const uint8_t key[KITH_SERVICE_KEY])
{
	struct kith_service_body body = {.flags = KITH_SERVICE_DELETED | KITH_SERVICE_LASTING};
	uint8_t bytes[KITH_PARTS_BODY];
	size_t len = sizeof(bytes);
	int r;

	memcpy(body.key, key, sizeof(body.key));
	r = kith_service_body_write(&body, bytes, &len);
	KITH_ASSERT(r == 0);
	r = say(n, o, key, (struct kith_bytes){bytes, len}, true);
	kith_own_offers_sign(n);
	return r;
}

/* Until this process has signed its services, members may list them as passing, from before a restart. */
static bool has_begun_signing(const struct kith_node *n)
{
	return kith_own_is_started(n) && n->offers->epoch == n->own->epoch;
}

/* Nothing of it is offered any longer. The bound is for a node that cannot start. */
static int drop(struct kith_node *n, struct kith_service_pending *o)
{
	if (o->is_said ||
	    (kith_own_is_started(n) && kith_catalogue_find(n, n->own->peer, o->key) != NULL) ||
	    (!has_begun_signing(n) && n->offers->withdrawn + 1 < KITH_SERVICES_DELETED))
		return withdraw(n, o, o->key);
	take_out(n, o); /* nobody has heard of it */
	return 0;
}

/* The parts from this one on go. */
static int drop_parts(struct kith_node *n, const uint8_t service[KITH_SERVICE_KEY], uint32_t from)
{
	uint8_t key[KITH_SERVICE_KEY];
	uint32_t i;
	int r = 0;

	for (i = from; r == 0 && i <= KITH_PARTS_MAX; i++) {
		struct kith_service_pending *o;

		kith_part_key(service, (uint8_t)i, key);
		o = find(n, key);
		if (o != NULL && !o->is_withdrawn)
			r = drop(n, o);
	}
	return r;
}

static bool is_bad_news(const struct kith_node *n, const uint8_t key[KITH_SERVICE_KEY],
			const struct kith_service_body *body)
{
	const enum kith_severity severity = kith_service_severity(body->flags, body);
	const struct kith_service_entry *entry;

	if (!has_begun_signing(n))
		return severity > KITH_SEVERITY_PASSING;
	entry = kith_catalogue_find(n, n->own->peer, key);
	return kith_offer_is_worsened(entry, severity) || kith_offer_loses_role(entry, body);
}

static bool is_promotion(const struct kith_node *n, const uint8_t key[KITH_SERVICE_KEY],
			 const struct kith_service_body *body)
{
	return has_begun_signing(n) &&
	       kith_offer_gains_role(kith_catalogue_find(n, n->own->peer, key), body);
}

/* Members list the old version of a service until they have all its records, so all are as urgent. */
static int say_all(struct kith_node *n, const struct kith_fragments *parts,
		   const struct kith_service_body *body)
{
	const bool is_urgent = is_bad_news(n, parts->all[0].key, body);
	const bool goes_first = is_promotion(n, parts->all[0].key, body);
	uint32_t i;
	int r = 0;

	for (i = parts->count; r == 0 && i-- > 0;) {
		const struct kith_fragment *p = &parts->all[i];
		struct kith_service_pending *o = find(n, p->key);

		if (!is_said(o, p))
			r = say(n, o, p->key, (struct kith_bytes){p->body, p->len}, false);
		o = find(n, p->key);
		if (r == 0)
			o->is_urgent = o->is_due && is_urgent;
		if (r == 0 && o->is_due && goes_first)
			o->turn = 0;
	}
	kith_own_offers_sign(n);
	return r != 0 ? r : drop_parts(n, parts->all[0].key, parts->count);
}

/* Cuts the service into records, if it may be offered. */
static int prepare(const struct kith_node *n, const struct kith_service_body *given,
		   struct kith_fragments *parts, uint32_t *records)
{
	struct kith_service_body body = *given;
	int r;

	kith_service_key(body.key, body.id);
	body.since = since_of(n, find(n, body.key), &body);
	r = kith_parts_cut(&body, parts);
	if (r != 0)
		return r;
	if (!is_allowed(n, &body))
		return KITH_ERIGHT;
	return has_room(n, parts, records) ? 0 : KITH_EFULL;
}

int kith_own_offer_check(const struct kith_node *n, const struct kith_service_body *body, uint32_t *records)
{
	struct kith_fragments parts;

	return prepare(n, body, &parts, records);
}

int kith_own_offer_put(struct kith_node *n, const struct kith_service_body *body)
{
	struct kith_fragments parts;
	uint32_t records = 0;
	const int r = prepare(n, body, &parts, &records);

	if (r != 0)
		return r;
	return say_all(n, &parts, body);
}

int kith_own_offer_drop(struct kith_node *n, struct kith_bytes id)
{
	uint8_t key[KITH_SERVICE_KEY];
	struct kith_service_pending *o;
	int r;

	kith_service_key(key, id);
	o = find(n, key);
	if (o == NULL || o->is_withdrawn)
		return KITH_ENOTFOUND;
	r = drop(n, o);
	return r != 0 ? r : drop_parts(n, key, 1);
}

void kith_own_offer_reflected(struct kith_node *n, const uint8_t key[KITH_SERVICE_KEY])
{
	if (find(n, key) == NULL && n->offers->withdrawn < KITH_SERVICES_DELETED &&
	    (!kith_own_is_started(n) || kith_catalogue_find(n, n->own->peer, key) == NULL))
		(void)withdraw(n, NULL, key); /* without memory: when it comes again */
}
