/* SPDX-License-Identifier: ISC */
#include "registry/offers.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/search.h"
#include "directory/weights.h"
#include "codec/calls.h"
#include "registry/claim.h"
#include "registry/offers_in.h"
#include "registry/overrides.h"
#include "registry/owner.h"
#include "registry/share.h"
#include "registry/warm_up.h"

#include <string.h>

struct kith_offers *kith_offers_new(struct kith_node *node, const struct kith_alloc *alloc)
{
	struct kith_offers *o = kith_mem_new(alloc, 1, sizeof(*o));
	struct kith_member self;

	if (o == NULL)
		return NULL;
	o->alloc = *alloc;
	o->node = node;
	o->look_at = o->step_at = o->awaited_look_at = o->review_at = o->warm_up_at = KITH_NEVER;
	o->claims.due_at = KITH_NEVER;
	kith_node_self(node, &self);
	o->checks = kith_checks_new(alloc, self.mid.b); /* no two hosts begin at the same time */
	o->host = kith_mem_new(alloc, 1, offsetof(struct kith_definition, checks));
	if (o->checks == NULL || o->host == NULL)
		kith_offers_free(&o);
	return o;
}

void kith_offers_free(struct kith_offers **out)
{
	struct kith_offers *o = *out;
	struct kith_alloc alloc;

	if (o == NULL)
		return;
	alloc = o->alloc;
	for (uint32_t i = 0; i < o->count; i++)
		kith_mem_free(&alloc, o->all[i]);
	for (uint32_t i = 0; i < o->queue_count; i++)
		kith_mem_free(&alloc, o->queue[i]);
	kith_mem_free(&alloc, o->queue);
	kith_overrides_free(o);
	kith_checks_free(&o->checks);
	kith_mem_free(&alloc, o->host);
	kith_mem_free(&alloc, o->all);
	kith_mem_free(&alloc, o);
	*out = NULL;
}

const char *kith_offer_origin_name(enum kith_offer_origin origin)
{
	static const char *const names[] = {
#define X(upper, lower) [KITH_OFFER_##upper] = #lower,
		KITH_OFFER_ORIGINS(X)
#undef X
	};

	return names[origin];
}

/* Where an id is, or would be. */
static uint32_t place_of(const struct kith_offers *o, const char *id, bool *is_there)
{
	const uint32_t at = KITH_LOWER_BOUND(i, o->count, strcmp(o->all[i]->id, id) < 0);

	*is_there = at < o->count && strcmp(o->all[at]->id, id) == 0;
	return at;
}

struct kith_definition *kith_offers_get(const struct kith_offers *o, const char *id)
{
	bool is_there;
	const uint32_t place = place_of(o, id, &is_there);

	return is_there ? o->all[place] : NULL;
}

const struct kith_definition *kith_offers_find(const struct kith_offers *o, const char *id)
{
	return kith_offers_get(o, id);
}

const struct kith_definition *kith_offers_at(const struct kith_offers *o, uint32_t i)
{
	return i < o->count ? o->all[i] : NULL;
}

/* --- telling the node ------------------------------------------------------------------------ */

int kith_offers_tell(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	struct kith_published p;
	int rc;

	if (offer->obstacle != 0 || offer->catalog.is_twin)
		return 0;
	kith_share_follow(o, offer);
	kith_published_compose(o, offer, &p);
	if (kith_warm_up_follow(o, now, offer, &p))
		kith_published_compose(o, offer, &p);
	if (kith_offers_put_at_host(o, now, offer, p.def))
		return 0;
	rc = kith_node_service_put(o->node, now, &p.def);
	/* How it is matters more than why; what was said of it stays whole. */
	if (rc == KITH_ETOOBIG && p.def.note != NULL && p.def.note != offer->note) {
		p.def.note = NULL;
		rc = kith_node_service_put(o->node, now, &p.def);
	}
	return rc;
}

int kith_offers_publish(struct kith_offers *o, kith_us now, const char *id)
{
	const struct kith_drain drain = {kith_timed_drain_until_s(o, ""), kith_bytes_of(o->reason)};
	struct kith_definition *offer = kith_offers_get(o, id);
	int first = 0;

	if (id[0] != '\0')
		return offer != NULL ? kith_offers_tell(o, now, offer) : 0;
	/* It fails only after the node has announced its stop; the next process restores the drain. */
	(void)kith_node_set_drain(o->node, now, o->is_drained ? &drain : NULL);
	for (uint32_t i = 0; i < o->count; i++) {
		const int rc = kith_offers_tell(o, now, o->all[i]);

		first = first != 0 ? first : rc;
	}
	return first;
}

/* --- putting and dropping -------------------------------------------------------------------- */

static bool make_room(struct kith_offers *o)
{
	void *all = o->all;

	if (!kith_mem_grow(&o->alloc, &all, &o->room, o->count + 1, sizeof(struct kith_definition *)))
		return false;
	o->all = all;
	return true;
}

static void link_at(struct kith_offers *o, uint32_t place, struct kith_definition *offer)
{
	KITH_ASSERT(o->count < o->room);
	memmove(&o->all[place + 1], &o->all[place], (o->count - place) * sizeof(o->all[0]));
	o->all[place] = offer;
	o->count++;
}

static void unlink_at(struct kith_offers *o, uint32_t place)
{
	(void)kith_checks_set(o->checks, 0, o->all[place]->id, NULL, 0);
	kith_mem_free(&o->alloc, o->all[place]);
	o->count--;
	memmove(&o->all[place], &o->all[place + 1], (o->count - place) * sizeof(o->all[0]));
}

/* One that is new, with its checks: until they have found something they say how it is. */
static int tell_new(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	int rc = kith_checks_set(o->checks, now, offer->id, offer->checks, offer->check_count);

	if (rc == 0)
		rc = kith_offers_tell(o, now, offer);
	if (rc != 0)
		(void)kith_checks_set(o->checks, now, offer->id, NULL, 0);
	return rc;
}

/* One that takes the place of another: the node comes first, so that what it refuses costs the checks
 * nothing of what they know. */
static int tell_anew(struct kith_offers *o, kith_us now, struct kith_definition *offer,
		     struct kith_definition *old)
{
	const uint64_t revision = kith_checks_revision(o->checks);
	int rc = kith_offers_tell(o, now, offer);

	if (rc != 0)
		return rc;
	rc = kith_checks_set(o->checks, now, offer->id, offer->checks, offer->check_count);
	if (rc != 0)
		(void)kith_offers_tell(o, now, old);
	else if (kith_checks_revision(o->checks) != revision)
		(void)kith_offers_tell(o, now, offer); /* without memory the next tick does */
	return rc;
}

static void retag(struct kith_offers *o, kith_us now, const struct kith_definition *original)
{
	if (original != NULL)
		(void)kith_offers_publish(o, now, original->id);
}

/* Takes over the clone, also after an error. */
static int put(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	bool is_there;
	uint32_t place;
	int rc;

	if (offer == NULL || !make_room(o)) {
		kith_mem_free(&o->alloc, offer);
		return KITH_ENOMEM;
	}
	place = place_of(o, offer->id, &is_there);
	rc = is_there ? tell_anew(o, now, offer, o->all[place]) : tell_new(o, now, offer);
	if (rc != 0) {
		kith_mem_free(&o->alloc, offer);
		return rc;
	}
	kith_offers_settle(o, now, offer, is_there ? o->all[place]->obstacle : 0);
	if (kith_offers_over_at(o, now, offer) != KITH_NEVER)
		o->look_at = now; /* and reckons when */
	if (is_there) {
		kith_mem_free(&o->alloc, o->all[place]);
		o->all[place] = offer;
	} else {
		link_at(o, place, offer);
	}
	kith_twin_settle(o, now, offer);
	retag(o, now, kith_twin_original(o, offer));
	return 0;
}

static void set_reason(char out[KITH_SERVICE_NOTE_MAX + 1], const char *reason)
{
	KITH_ASSERT(strlen(reason) <= KITH_SERVICE_NOTE_MAX);
	memcpy(out, reason, strlen(reason) + 1);
}

static bool is_of_another(const struct kith_definition *old, const struct kith_definition *d,
			  const void *session)
{
	if (!kith_owner_eq(old->owner, d->owner))
		return true;
	if (d->program.is_heir && !old->program.has_drained && !old->is_stopping)
		return false;
	return old->origin == KITH_OFFER_SESSION && session != NULL && session != old->session &&
	       !kith_offer_is_resumed_by(old, d->client_pid);
}

static bool is_catalog_same(const struct kith_catalog_state *a, const struct kith_catalog_state *b)
{
	return strcmp(a->node_address, b->node_address) == 0 && strcmp(a->checks, b->checks) == 0 &&
	       a->node_bytes == b->node_bytes && a->is_at_node == b->is_at_node && a->is_twin == b->is_twin;
}

int kith_offers_put(struct kith_offers *o, kith_us now, const struct kith_definition *d,
		    enum kith_offer_origin origin, const void *session)
{
	struct kith_definition *wanted = kith_definition_clone(&o->alloc, d);
	const struct kith_definition *old = kith_offers_get(o, d->id);
	const bool is_takeover = old != NULL && is_of_another(old, d, session);
	const struct kith_definition *twin = kith_twin_of(o, d);
	const bool ends_twin = kith_twin_is_outdated(twin, d);
	uint32_t records = 0;
	const bool is_new = old == NULL;
	bool is_same;
	int rc;

	KITH_ASSERT(origin == KITH_OFFER_SESSION || session == NULL);
	if (wanted == NULL)
		return KITH_ENOMEM;
	wanted->origin = origin;
	wanted->session = session;
	wanted->program.is_heir = false;
	/* A new owner or client inherits neither the drain nor the results of the checks. Only a
	 * program that is still stopping passes the operator's drain on. */
	wanted->is_drained = old != NULL && old->is_drained &&
			     (!is_takeover || (old->is_stopping && kith_owner_eq(old->owner, d->owner)));
	wanted->is_stopping = old != NULL && !is_takeover && session != NULL && old->is_stopping;
	set_reason(wanted->reason, wanted->is_drained ? old->reason : "");
	if (is_takeover && kith_offers_verify(o, d, &records) == 0) {
		(void)kith_checks_set(o->checks, now, d->id, NULL, 0);
		/* Without its checks, the service would be published as passing first. */
		(void)kith_checks_set(o->checks, now, d->id, d->checks, d->check_count);
	}
	wanted->is_at_host = d->is_at_host || kith_offers_address_right(o, d) == KITH_ADDRESSES_OWN;
	if (wanted->is_at_host)
		kith_offers_review(o, now);
	wanted->obstacle = kith_offers_obstacle(o, wanted);
	kith_offers_inherit_sockets(o, now, wanted, old,
				    old != NULL && kith_offer_is_resumed_by(old, d->client_pid));
	kith_twin_mark(o, wanted);
	/* The queue decides how warm a successor is. */
	wanted->warmth = old == NULL ? (struct kith_warmth){} : is_takeover ? d->warmth : old->warmth;
	wanted->share = old != NULL ? old->share : (struct kith_own_share){};
	wanted->had_namesake = old != NULL && old->had_namesake;
	wanted->claim = (struct kith_own_claim){};
	if (old != NULL && kith_owner_eq(old->owner, d->owner) && strcmp(old->name, d->name) == 0)
		wanted->claim = old->claim;
	wanted->may_wait = false;
	wanted->resumed_at = now;
	is_same = !is_new && old->origin == origin && old->session == session &&
		  old->is_at_host == wanted->is_at_host && !is_takeover &&
		  kith_definition_is_same(old, d) && is_catalog_same(&old->catalog, &wanted->catalog);
	rc = put(o, now, wanted);
	if (rc != 0 || is_same)
		return rc;
	if (ends_twin)
		(void)kith_offers_drop(o, now, twin->id);
	o->stirred_at = o->sockets_at = now;
	o->edits++;
	o->revision++;
	kith_offers_report_ignored(o, wanted);
	if (is_new) {
		o->added_revision = o->revision;
		memcpy(o->added_id, wanted->id, sizeof(o->added_id));
	}
	return rc;
}

static void mark_siblings(struct kith_offers *o, const struct kith_definition *gone)
{
	if (strcmp(gone->id, gone->name) != 0)
		return;
	for (uint32_t i = 0; i < o->count; i++)
		o->all[i]->had_namesake |= strcmp(o->all[i]->name, gone->name) == 0;
}

int kith_offers_drop_at(struct kith_offers *o, kith_us now, uint32_t place)
{
	const struct kith_definition *original = kith_twin_original(o, o->all[place]);
	const int rc = kith_node_service_drop(o->node, now, o->all[place]->id);

	/* One that the node does not know is gone all the same. */
	if (rc != 0 && rc != KITH_ENOTFOUND)
		return rc;
	o->revision++;
	o->edits++;
	mark_siblings(o, o->all[place]);
	unlink_at(o, place);
	retag(o, now, original);
	return 0;
}

int kith_offers_drop(struct kith_offers *o, kith_us now, const char *id)
{
	bool is_there;
	const uint32_t place = place_of(o, id, &is_there);
	const struct kith_definition *twin = is_there ? kith_twin_of(o, o->all[place]) : NULL;
	const int rc = is_there ? kith_offers_drop_at(o, now, place) : KITH_ENOTFOUND;

	return rc == 0 && twin != NULL ? kith_offers_drop(o, now, twin->id) : rc;
}

void kith_offers_tick(struct kith_offers *o, kith_us now)
{
	kith_claims_tick(o, now); /* before any record shows a new result of a role check */
	kith_sessions_tick(o, now);
	kith_offers_review(o, now);
	kith_offers_follow_sockets(o, now);
	kith_offers_look(o, now);
	kith_offers_serve_queue(o, now);
	kith_warm_up_tick(o, now);
	kith_offers_keep_checks(o);
}

/* --- what is configured ---------------------------------------------------------------------- */

static bool is_among(const struct kith_definition *const *all, uint32_t count, const char *id)
{
	for (uint32_t i = 0; i < count; i++)
		if (strcmp(all[i]->id, id) == 0)
			return true;
	return false;
}

/* The checks that were added to a configured service stay, as far as they fit. */
static int put_configured(struct kith_offers *o, kith_us now, const struct kith_definition *configured)
{
	const struct kith_definition *old = kith_offers_get(o, configured->id);
	struct kith_definition d;

	kith_definition_copy(&d, configured);
	for (uint32_t i = 0; i < d.check_count; i++)
		d.checks[i].is_configured = true;
	if (old != NULL && old->origin == KITH_OFFER_CONFIGURED)
		(void)kith_offer_inherit_checks(&d, old, NULL);
	return kith_offers_put(o, now, &d, KITH_OFFER_CONFIGURED, NULL);
}

/* First what goes, which makes room for what comes. */
static int apply(struct kith_offers *o, kith_us now, const struct kith_definition *const *all,
		 uint32_t count, uint32_t *failed)
{
	int rc = 0;

	*failed = 0;
	for (uint32_t i = o->count; i-- > 0 && rc == 0;)
		if (o->all[i]->origin == KITH_OFFER_CONFIGURED && !is_among(all, count, o->all[i]->id))
			rc = kith_offers_drop_at(o, now, i);
	for (uint32_t i = 0; i < count && rc == 0; i++) {
		*failed = i;
		rc = put_configured(o, now, all[i]);
	}
	return rc;
}

/* What was offered before is offered again; that it was accepted once, it is again, but for a leave
 * meanwhile or memory that ran out: then there is less. */
static void roll_back(struct kith_offers *o, kith_us now, struct kith_definition *const *before,
		      uint32_t count)
{
	for (uint32_t i = o->count; i-- > 0;) {
		bool was_there = false;

		for (uint32_t k = 0; k < count; k++)
			was_there |= strcmp(before[k]->id, o->all[i]->id) == 0;
		if (!was_there)
			(void)kith_offers_drop_at(o, now, i);
	}
	for (uint32_t k = 0; k < count; k++)
		(void)put(o, now, kith_definition_clone(&o->alloc, before[k]));
}

int kith_offers_configure(struct kith_offers *o, kith_us now, const struct kith_definition *const *all,
			  uint32_t count, uint32_t *failed)
{
	const uint32_t before_count = o->count;
	struct kith_definition **before =
		kith_mem_new(&o->alloc, before_count + 1, sizeof(struct kith_definition *));
	int rc = 0;

	*failed = 0;
	if (before == NULL)
		return KITH_ENOMEM;
	for (uint32_t i = 0; i < before_count && rc == 0; i++) {
		before[i] = kith_definition_clone(&o->alloc, o->all[i]);
		rc = before[i] != NULL ? 0 : KITH_ENOMEM;
	}
	if (rc == 0) {
		rc = apply(o, now, all, count, failed);
		if (rc != 0)
			roll_back(o, now, before, before_count);
	}
	for (uint32_t i = 0; i < before_count; i++) {
		if (rc == 0 && before[i]->origin == KITH_OFFER_CONFIGURED)
			kith_offers_report_dropped(o, before[i]->id, before[i]);
		kith_mem_free(&o->alloc, before[i]);
	}
	kith_mem_free(&o->alloc, before);
	return rc;
}

/* --- drains ---------------------------------------------------------------------------------- */

int kith_offers_set_drain(struct kith_offers *o, kith_us now, struct kith_definition *offer,
			  bool is_drained, const char *reason)
{
	struct kith_definition before;
	bool differs;
	int rc;

	kith_definition_copy(&before, offer);
	offer->is_drained = is_drained;
	/* Only a restored drain stays the program's own. */
	offer->program.has_drained &= is_drained && !before.is_drained && kith_offer_awaits_client(offer);
	set_reason(offer->reason, is_drained ? reason : "");
	differs = before.is_drained != is_drained || strcmp(before.reason, offer->reason) != 0;
	rc = kith_offers_tell(o, now, offer);
	o->edits += rc == 0 && differs;
	if (rc != 0)
		kith_definition_copy(offer, &before);
	else if (differs)
		o->revision++;
	return rc;
}

static int drain_one(struct kith_offers *o, kith_us now, const char *id, bool is_drained,
		     const char *reason)
{
	struct kith_definition *offer = kith_offers_get(o, id);

	if (offer == NULL)
		return KITH_ENOTFOUND;
	if (offer->is_drained && !is_drained)
		kith_offers_recheck(o, now, offer);
	return kith_offers_set_drain(o, now, offer, is_drained, reason);
}

static int drain_all(struct kith_offers *o, kith_us now, bool is_drained, const char *reason)
{
	const bool differs =
		kith_offers_is_drained(o) != is_drained || (is_drained && strcmp(o->reason, reason) != 0);

	if (differs && !is_drained)
		kith_offers_recheck(o, now, NULL);
	o->revision++;
	o->drain_revision += differs;
	o->edits += differs || o->is_drained != is_drained;
	o->is_drained = is_drained;
	o->is_shutting_down &= is_drained;
	set_reason(o->reason, is_drained ? reason : "");
	return kith_offers_publish(o, now, "");
}

int kith_offers_maintain(struct kith_offers *o, kith_us now, const char *id, bool is_drained,
			 const char *reason)
{
	return id != NULL ? drain_one(o, now, id, is_drained, reason)
			  : drain_all(o, now, is_drained, reason);
}

int kith_offers_drain(struct kith_offers *o, kith_us now, const char *id, bool is_drained,
		      const char *reason)
{
	if (!is_drained && id != NULL && kith_offers_is_drained(o) && kith_offers_get(o, id) != NULL)
		return KITH_ESTATE;
	for (uint32_t i = 0; !is_drained && id == NULL && i < o->count; i++) {
		if (o->all[i]->is_drained)
			kith_offers_recheck(o, now, o->all[i]);
		o->edits += o->all[i]->is_drained;
		o->all[i]->is_drained = o->all[i]->program.has_drained = false;
		set_reason(o->all[i]->reason, "");
	}
	/* The program may have been replaced although another client has ended the drain. */
	for (uint32_t i = 0; !is_drained && i < o->count; i++)
		if (id == NULL || strcmp(o->all[i]->id, id) == 0)
			kith_checks_hurry(o->checks, now, o->all[i]->id);
	return kith_offers_maintain(o, now, id, is_drained, reason);
}

void kith_offers_shut_down(struct kith_offers *o, kith_us now)
{
	o->is_shutting_down = true;
	o->drain_revision++;
	for (uint32_t i = 0; i < o->count; i++) {
		o->revision += o->all[i]->origin == KITH_OFFER_SESSION; /* it is stored as ended */
		(void)kith_offers_tell(o, now, o->all[i]);
	}
}

uint64_t kith_offers_edits(const struct kith_offers *o)
{
	return o->edits;
}

uint64_t kith_offers_drain_revision(const struct kith_offers *o)
{
	return o->drain_revision;
}
