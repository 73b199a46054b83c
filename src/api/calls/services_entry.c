/* SPDX-License-Identifier: ISC */
/* Writes one instance, for lists, picks and watches. */
#include "api/calls/services.h"

#include "api/state/absence.h"
#include "base/addr.h"
#include "directory/claims.h"
#include "directory/directory_in.h"
#include "directory/external.h"
#include "directory/grade.h"
#include "directory/meta.h"
#include "directory/weights.h"
#include "registry/overrides.h"

#include <string.h>

static void write_key_bytes(struct kith_writer *w, const char *key, struct kith_bytes text)
{
	kith_write_key(w, key);
	kith_write_textn(w, (const char *)text.p, text.len);
}

/* Its own, else those of its host, without the port of gossip. */
static void write_addrs(struct kith_writer *w, const struct kith_offer *offer)
{
	char text[KITH_ADDR_TEXT_MAX];

	kith_write_key(w, "addrs");
	if (offer->service.addrs.len > 0) {
		kith_write_texts(w, offer->service.addrs);
		return;
	}
	kith_write_array(w);
	for (uint8_t i = 0; offer->member != NULL && i < offer->member->addr_count; i++) {
		struct kith_addr a = offer->member->addrs[i];

		a.port = 0;
		kith_write_text(w, kith_addr_print(&a, text, sizeof(text)));
	}
	kith_write_end(w);
}

static void write_meta(struct kith_writer *w, struct kith_bytes meta)
{
	struct kith_bytes key, value;

	kith_write_key_map(w, "meta");
	for (size_t at = 0; kith_meta_next_shown(meta, &at, &key, &value);) {
		kith_write_keyn(w, (const char *)key.p, key.len);
		kith_write_textn(w, (const char *)value.p, value.len);
	}
	kith_write_end(w);
}

/* Which of the ways of registry/offers.h, of those of this host; null of others'. */
static void write_origin(struct kith_request *r, const struct kith_service *s)
{
	const struct kith_definition *own = NULL;
	char id[KITH_SERVICE_ID_MAX + 1] = "";

	if (s->self && r->s->host.offers != NULL && s->id.len < sizeof(id)) {
		memcpy(id, s->id.p, s->id.len);
		own = kith_offers_find(r->s->host.offers, id);
	}
	if (own != NULL)
		kith_write_key_text(&r->w, "origin", kith_offer_origin_name(own->origin));
	else
		kith_write_key_null(&r->w, "origin");
	if (own != NULL && kith_override_of(r->s->host.offers, id) != NULL)
		kith_write_key_bool(&r->w, "overridden", true);
	if (own != NULL && own->owner.is_app)
		kith_write_key_u64(&r->w, "owner_uid", own->owner.uid);
}

static void write_marks(struct kith_writer *w, const struct kith_service *s)
{
	const struct kith_bytes overridden = kith_meta_get(s->meta, KITH_META_OVERRIDDEN);
	const uint32_t until_s = kith_meta_drained_until_s(s);

	if (overridden.len > 0 && !s->self) /* write_origin() knows it without the mark */
		kith_write_key_bool(w, "overridden", true);
	if (kith_bytes_are(overridden, "weight"))
		kith_write_key_bool(w, "weight_overridden", true);
	if (until_s != 0)
		kith_write_key_unix(w, "drained_until", until_s);
}

static void write_weight(struct kith_writer *w, const struct kith_offer *offer)
{
	const struct kith_service *s = &offer->service;
	const bool may_warm_up = offer->weight_percent != 0 || offer->share_percent != 0;
	const uint16_t full = may_warm_up ? kith_full_weight_of(s->meta, s->weight) : 0;

	kith_write_key_u64(w, "weight", s->weight);
	if (offer->weight_percent != 0)
		kith_write_key_u64(w, "weight_percent", offer->weight_percent);
	if (full != 0)
		kith_write_key_u64(w, "full_weight", full);
	if (offer->share_percent != 0)
		kith_write_key_u64(w, "share_percent", offer->share_percent);
}

static void write_rtt(struct kith_request *r, const struct kith_offer *offer)
{
	const uint32_t rtt_us = kith_near_rtt(&r->s->near, r->s->host.directory, offer->member);

	if (rtt_us != KITH_FAR_US)
		kith_write_key_u64(&r->w, "rtt_us", rtt_us);
	else
		kith_write_key_null(&r->w, "rtt_us");
}

static void write_external(struct kith_writer *w, const struct kith_offer *offer)
{
	if (!kith_is_external(&offer->service))
		return;
	kith_write_key_map(w, "external");
	kith_write_key_u64(w, "checkers", offer->route.checkers);
	kith_write_key_u64(w, "healthy", offer->route.healthy);
	kith_write_end(w);
}

static void write_breaker(struct kith_request *r, const struct kith_offer *o)
{
	const struct kith_breaker *b =
		kith_breakers_find(&r->s->host.directory->routing.breakers, &o->service);

	if (b == NULL || o->route.breaker == KITH_BREAKER_CLOSED)
		return;
	kith_write_key_map(&r->w, "breaker");
	kith_write_key_text(&r->w, "state", kith_breaker_word(kith_offer_breaker(o)));
	kith_write_key_text(&r->w, "reason", b->reason);
	kith_write_key_when(r, "since", b->since);
	kith_write_key_u64(&r->w, "left_ms",
			   (uint64_t)(kith_us_elapsed(r->t.now, b->until) / KITH_MS));
	kith_write_end(&r->w);
}

static void write_shown_failure(struct kith_request *r, const struct kith_offer *o)
{
	const char *word = o->member != NULL ? kith_shown_failure(r->s, o->member) : NULL;

	if (word != NULL)
		kith_write_key_text(&r->w, "shown_state", word);
}

void kith_write_service(struct kith_request *r, const struct kith_offer *offer)
{
	const struct kith_service *s = &offer->service;
	struct kith_writer *w = &r->w;
	struct kith_role_claim claim;

	kith_write_map(w);
	write_key_bytes(w, "name", s->name);
	write_key_bytes(w, "id", s->id);
	kith_write_key_text(w, "node", s->node);
	kith_write_key_id(w, "node_id", &s->owner);
	kith_write_key_text(w, "state", kith_status_name(s->status));
	kith_write_key_bool(w, "quarantined", s->quarantined);
	kith_write_key_bool(w, "self", s->self);
	write_origin(r, s);
	kith_write_key_text(w, "zone", s->zone);
	write_addrs(w, offer);
	if (s->port != 0)
		kith_write_key_u64(w, "port", s->port);
	else
		kith_write_key_null(w, "port");
	kith_write_key(w, "ports");
	kith_write_ports(w, s->ports);
	kith_write_key(w, "tags");
	kith_write_texts(w, s->tags);
	write_meta(w, s->meta);
	write_weight(w, offer);
	kith_write_key_text(w, "health", kith_service_health_name(s->health));
	if (s->health_since != 0)
		kith_write_key_unix(w, "health_since", s->health_since);
	else
		kith_write_key_null(w, "health_since");
	write_key_bytes(w, "note", s->note);
	kith_write_key_bool(w, "maintenance", s->maintenance);
	write_marks(w, s);
	if (offer->route.is_superseded && kith_claim_of(s, &claim))
		write_key_bytes(w, "superseded", claim.tag);
	kith_write_key_bool(w, "usable", kith_offer_is_usable(offer));
	kith_write_key_text(w, "grade", kith_grade_word(kith_offer_grade(offer)));
	kith_write_key_text(w, "reason", kith_reason_word(kith_offer_reason(offer)));
	if (kith_offer_is_stale(offer))
		kith_write_key_bool(w, "stale", true);
	if (offer->route.is_unsteady)
		kith_write_key_bool(w, "steady", false);
	write_rtt(r, offer);
	write_external(w, offer);
	write_breaker(r, offer);
	write_shown_failure(r, offer);
	kith_write_end(w);
}
