/* SPDX-License-Identifier: ISC */
/* A service that was accepted once stays registered. While the host's addresses, its certificate or
 * a limit forbid the record, the service is withheld: the node does not have it. */
#include "base/text.h"
#include "base/time.h"
#include "registry/offers_in.h"

#include <string.h>

#define RETRY_GAP (5 * KITH_SECOND) /* no event announces a new host name or socket */

static bool is_obstacle(int rc)
{
	return rc == KITH_ERIGHT || rc == KITH_EFULL || rc == KITH_ETOOBIG;
}

static int try_record(const struct kith_offers *o, const struct kith_definition *d,
		      uint32_t *records)
{
	struct kith_published p;
	int rc;

	kith_published_compose(o, d, &p);
	p.def.note = d->note; /* kith_offers_tell() drops any other note that does not fit */
	rc = kith_node_service_check(o->node, &p.def, records);
	return rc == 0 && d->is_at_host && kith_offers_absent_address(o, d).len > 0 ? KITH_ERIGHT
										    : rc;
}

/* Returns the obstacle of the service that has the id, name and addresses of `d`, or 0. */
static int known_obstacle(const struct kith_offers *o, const struct kith_definition *d)
{
	const struct kith_definition *old = kith_offers_get(o, d->id);

	if (old == NULL || strcmp(old->name, d->name) != 0 || old->addrs_len != d->addrs_len ||
	    memcmp(old->values, d->values, d->addrs_len) != 0)
		return 0;
	return old->obstacle;
}

/* A configuration that exceeds a limit by itself would wait for ever. */
static bool may_wait(const struct kith_offers *o, const struct kith_definition *d, int rc)
{
	return is_obstacle(rc) &&
	       (rc == known_obstacle(o, d) ||
		(d->may_wait && (rc == KITH_ERIGHT || d->origin != KITH_OFFER_CONFIGURED)));
}

int kith_offers_verify(const struct kith_offers *o, const struct kith_definition *d,
		       uint32_t *records)
{
	const int rc = try_record(o, d, records);

	return may_wait(o, d, rc) ? 0 : rc;
}

int kith_offers_obstacle(const struct kith_offers *o, const struct kith_definition *d)
{
	uint32_t records = 0;
	const int rc = try_record(o, d, &records);

	return may_wait(o, d, rc) ? rc : 0;
}

void kith_offers_on_withheld(struct kith_offers *o, kith_offers_withheld_f fn, void *ctx)
{
	o->on_withheld = fn;
	o->withheld_ctx = ctx;
}

void kith_offers_review_by(struct kith_offers *o, kith_us at)
{
	o->review_at = kith_us_min(o->review_at, at);
}

void kith_offers_settle(struct kith_offers *o, kith_us now, struct kith_definition *offer,
			int former_obstacle)
{
	if (offer->obstacle != 0) {
		/* Peers may still list the record of an earlier process. */
		if (kith_node_service_drop(o->node, now, offer->id) == KITH_ENOTFOUND &&
		    former_obstacle == 0)
			(void)kith_node_service_retract(o->node, now, offer->id);
		kith_offers_review_by(o, kith_us_add(now, RETRY_GAP));
	} else if (former_obstacle != 0) {
		offer->resumed_at = o->look_at = now;
	}
	if (offer->is_at_host && kith_offers_place(o, offer) == KITH_PLACED_ELSEWHERE)
		kith_offers_review_by(o, kith_us_add(now, RETRY_GAP));
	if (offer->is_at_host)
		o->sockets_at = now;
	if (offer->obstacle != former_obstacle && o->on_withheld != NULL)
		o->on_withheld(o->withheld_ctx, offer);
}

static void review(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	const int former = offer->obstacle;
	uint32_t records = 0;
	int rc;

	if (kith_offers_stays_expired(o, offer))
		return;
	if (!offer->is_at_host && kith_offers_address_right(o, offer) == KITH_ADDRESSES_OWN)
		offer->is_at_host = true;
	offer->obstacle = 0;
	rc = try_record(o, offer, &records);
	(void)kith_offers_find_sockets(o, now, offer);
	if (rc == 0)
		rc = kith_offers_tell(o, now, offer);
	if (rc == KITH_ENOMEM)
		o->advertised.is_published = false; /* the next tick tries again */
	offer->obstacle = rc == 0 || is_obstacle(rc) ? rc : former;
	kith_offers_settle(o, now, offer, former);
}

void kith_offers_review(struct kith_offers *o, kith_us now)
{
	struct kith_own_memo memo = {.host = ""};

	if (!kith_offers_follow_self(o) && now < o->review_at)
		return;
	o->review_at = KITH_NEVER;
	o->memo = &memo;
	for (uint32_t i = 0; i < o->count && o->advertised.is_published; i++)
		review(o, now, o->all[i]);
	o->memo = NULL;
	o->queue_revision = 0; /* an application may wait at an address that has returned */
}

static bool has_further_addrs(const struct kith_offers *o)
{
	for (uint32_t i = 0; i < o->count; i++)
		if (o->all[i]->is_at_host && o->all[i]->obstacle == 0 &&
		    kith_offers_place(o, o->all[i]) == KITH_PLACED_THERE &&
		    kith_offers_address_right(o, o->all[i]) == KITH_ADDRESSES_OWN)
			return true;
	return false;
}

/* A check that changes may have found a new or a dead server, which belongs in the same record. */
void kith_offers_follow_sockets(struct kith_offers *o, kith_us now)
{
	const bool had_further_addrs = o->has_further_addrs;
	kith_us limit_us = KITH_LISTING_MAX_US;

	if (o->told != kith_checks_revision(o->checks))
		o->stirred_at = now;
	else if (now < o->sockets_at)
		return;
	o->has_further_addrs = has_further_addrs(o);
	for (uint32_t i = 0; i < o->count; i++) {
		struct kith_definition *offer = o->all[i];

		if (kith_offers_find_sockets(o, now, offer) ||
		    o->has_further_addrs != had_further_addrs) {
			o->stirred_at = now;
			if (kith_offers_tell(o, now, offer) == KITH_ENOMEM)
				kith_offers_review_by(o, now + KITH_LISTING_MIN_US);
		}
		o->revision += offer->sockets.is_stored != offer->sockets.history.has_served;
		offer->sockets.is_stored = offer->sockets.history.has_served;
		limit_us = kith_us_min(limit_us, kith_listening_limit_us(
							 kith_offers_judge_sockets(o, offer, false),
							 offer->sockets.has_command_warning));
	}
	o->sockets_at = now + kith_listening_gap_us(now - o->stirred_at, limit_us);
}

bool kith_offers_allows_name(const struct kith_offers *o, const struct kith_definition *d)
{
	const struct kith_service_def bare = {.name = d->name, .id = d->id};
	uint32_t records = 0;

	return kith_node_service_check(o->node, &bare, &records) != KITH_ERIGHT;
}

void kith_offers_explain(const struct kith_offers *o, const struct kith_definition *offer,
			 struct kith_withheld *out)
{
	const struct kith_bytes absent = kith_offers_absent_address(o, offer);
	struct kith_text t;

	kith_text_init(&t, out->message, sizeof(out->message));
	kith_text_str(&t, offer->id);
	kith_text_str(&t, " is not published: ");
	if (offer->obstacle == KITH_EFULL) {
		kith_text_str(&t, "this host has reached its limit of services");
		out->hint = "remove one: kith deregister ID";
	} else if (offer->obstacle == KITH_ETIMEOUT) {
		kith_text_str(&t, "it was critical for longer than its --deregister-after");
		out->hint = "it returns when its checks pass; see kith check";
	} else if (offer->obstacle == KITH_ETOOBIG) {
		kith_text_str(&t, "its record is too large with this host's addresses");
		out->hint = "shorten its id, note or named ports";
	} else if (!kith_offers_allows_name(o, offer)) {
		kith_text_str(&t, "the certificate of this host does not allow its name");
		out->hint = "on the host with the authority file: kith renew HOST --service NAME";
	} else if (kith_offers_describe_misplaced(o, offer, KITH_PLACED_NOWHERE, out->message,
						  sizeof(out->message))) {
		out->hint = kith_misplaced_hint;
	} else {
		kith_text_str(&t, "this host does not have the address ");
		kith_text_mem(&t, (const char *)absent.p, absent.len);
		out->hint = "a floating address needs no action; for a remote server: kith renew "
			    "HOST --external";
	}
}
