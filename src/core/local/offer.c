/* SPDX-License-Identifier: ISC */
#include "core/local/offer.h"

#include "base/check.h"
#include "base/mem.h"
#include "core/local/own.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/services/parts.h"
#include "core/transport/gossip.h"
#include "core/trust/fact.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include <string.h>

bool kith_own_offers_init(struct kith_node *n)
{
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
		o->due = n->offers->turns++;
	o->is_due = true;
}

/* Who is to be signed next: what is withdrawn, then who waits longest; NULL: nobody may be now. One more
 * waits for those that are withdrawn: else it would take the place of one that is not. */
static struct kith_service_pending *next_due(struct kith_node *n)
{
	struct kith_service_pending *next = NULL;
	uint32_t i;

	if (!kith_bucket_has(&n->offers->all, n->now, KITH_SERVICE_RATE, KITH_SERVICE_BURST))
		return NULL;
	for (i = 0; i < n->offers->count; i++) {
		struct kith_service_pending *o = &n->offers->table[i];

		if (o->is_due &&
		    (o->is_withdrawn || !kith_catalogue_is_full(n, n->own->peer, o->key)) &&
		    kith_bucket_has(&o->each, n->now, KITH_SERVICE_EACH_RATE, KITH_SERVICE_EACH_BURST) &&
		    (next == NULL || (o->is_withdrawn && !next->is_withdrawn) ||
		     (o->is_withdrawn == next->is_withdrawn && o->due < next->due)))
			next = o;
	}
	return next;
}

/* Signs what it says now. False: no memory. */
static bool sign(struct kith_node *n, struct kith_service_pending *o)
{
	struct kith_fact *record =
		kith_own_service(n, n->offers->seq + 1, (struct kith_bytes){o->body, o->len});
	struct kith_service_entry *entry;

	if (record == NULL)
		return false;
	n->offers->seq++; /* used, whatever becomes of it */
	entry = kith_catalogue_add(n, n->own->peer, kith_service_record_of(record));
	if (entry != NULL)
		kith_gossip_put(n, &entry->rumor, record, KITH_LANE_SERVICE);
	kith_fact_unref(n, record);
	if (entry == NULL)
		return false;
	(void)kith_bucket_take(&o->each, n->now, KITH_SERVICE_EACH_RATE, KITH_SERVICE_EACH_BURST);
	(void)kith_bucket_take(&n->offers->all, n->now, KITH_SERVICE_RATE, KITH_SERVICE_BURST);
	o->is_said = true;
	o->is_due = false;
	return true;
}

/* Nothing was signed under this epoch yet. */
static void begin_epoch(struct kith_node *n)
{
	uint32_t i;

	n->offers->epoch = n->own->epoch;
	n->offers->seq = 0;
	for (i = 0; i < n->offers->count; i++) {
		n->offers->table[i].is_said = false;
		become_due(n, &n->offers->table[i]);
	}
}

static bool is_any_due(const struct kith_local_services *os)
{
	uint32_t i;

	for (i = 0; i < os->count; i++)
		if (os->table[i].is_due)
			return true;
	return false;
}

/* What has to wait, for its rate or for memory, is tried again in a second. */
void kith_own_offers_sign(struct kith_node *n)
{
	struct kith_service_pending *o;
	bool is_news = false;

	if (!kith_own_is_started(n) || n->own->is_over || n->own->token != 0 ||
	    n->own->peer->record->epoch != n->own->epoch)
		return; /* nothing is signed under an epoch that others have not heard of from us */
	if (n->offers->epoch != n->own->epoch)
		begin_epoch(n);
	while ((o = next_due(n)) != NULL && sign(n, o)) {
		is_news = true;
		if (o->is_withdrawn)
			take_out(n, o);
	}
	if (is_news)
		kith_gossip_relay(n, NULL);
	if (is_any_due(n->offers))
		kith_timer_set_earlier(n, &n->offers->timer, kith_us_add(n->now, KITH_SECOND));
}

void kith_offer_on_timer(struct kith_node *n, void *owner)
{
	(void)owner;
	kith_own_offers_sign(n);
}

/* --- what the host says ----------------------------------------------------------------------- */

/* Addresses of others, and names that may become theirs, are a right of their own: else a member could
 * send everybody's clients to whomever it likes. */
static bool is_allowed(const struct kith_node *n, const struct kith_service_body *body)
{
	return kith_trust_allows_service(&n->own->certificate->c, body, n->own->body.addrs,
					 n->own->body.addr_count);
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
	o->is_withdrawn = withdraws;
	become_due(n, o);
	kith_own_offers_sign(n);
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
	struct kith_service_body body = {.flags = KITH_SERVICE_DELETED};
	uint8_t bytes[KITH_PARTS_BODY];
	size_t len = sizeof(bytes);
	int r;

	memcpy(body.key, key, sizeof(body.key));
	r = kith_service_body_write(&body, bytes, &len);
	KITH_ASSERT(r == 0);
	return say(n, o, key, (struct kith_bytes){bytes, len}, true);
}

/* Nothing of it is offered any longer. */
static int drop(struct kith_node *n, struct kith_service_pending *o)
{
	if (o->is_said || (kith_own_is_started(n) && kith_catalogue_find(n, n->own->peer, o->key) != NULL))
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

/* Its own record comes last: until others have that, they list what they did before. */
static int say_all(struct kith_node *n, const struct kith_fragments *parts)
{
	uint32_t i;
	int r = 0;

	for (i = parts->count; r == 0 && i-- > 0;) {
		const struct kith_fragment *p = &parts->all[i];
		struct kith_service_pending *o = find(n, p->key);

		if (!is_said(o, p))
			r = say(n, o, p->key, (struct kith_bytes){p->body, p->len}, false);
	}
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

	return r != 0 ? r : say_all(n, &parts);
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
