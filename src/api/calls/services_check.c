/* SPDX-License-Identifier: ISC */
/* The rows kith.checks and kith.check: how the checks of this host are, and what a service says itself. */
#include "api/calls/services.h"
#include "api/request/access.h"
#include "codec/when.h"
#include "registry/claim.h"

#include <string.h>

/* Whether an argument names the check, or its service. */
static bool is_named(struct kith_bytes id, const struct kith_checked *c)
{
	return kith_bytes_are(id, c->check.id) || kith_bytes_are(id, c->service);
}

static void refuse_unknown(struct kith_request *r)
{
	kith_reply_refuse(r, KITH_CALL_NOT_FOUND, "no local check, or service with a check, has this id",
			  "kith check lists the ids");
}

/* --- kith.checks ----------------------------------------------------------------------------- */

/* Leaves out every text that may hold a secret. */
static void write_outline(struct kith_writer *w, const struct kith_check *check)
{
	kith_write_key_text(w, "id", check->id);
	kith_write_key_text(w, "name", check->name);
	kith_write_key_text(w, "kind", kith_check_kind_name(check->kind));
	if (kith_check_sets_tag(check))
		kith_write_key_text(w, "tag", check->tag);
}

static const char *answer_of(const struct kith_offers *offers, const struct kith_checked *c)
{
	const struct kith_definition *d = kith_offers_find(offers, c->service);

	if (c->health != KITH_SERVICE_PASSING)
		return c->is_denied ? "no" : "error";
	return d != NULL && d->claim.is_superseded && strcmp(d->claim.tag, c->check.tag) == 0
		       ? "superseded"
		       : "yes";
}

static void write_checked(struct kith_request *r, const struct kith_checked *c)
{
	const enum kith_check_detail detail = kith_access_check_detail(r, c);
	char since[KITH_WHEN_TEXT], note[KITH_SERVICE_NOTE_MAX + 1];

	kith_write_map(&r->w);
	if (detail != KITH_DETAIL_OUTLINE)
		kith_check_write_keys(&r->w, &c->check, detail == KITH_DETAIL_SECRETS);
	else
		write_outline(&r->w, &c->check);
	kith_write_key_text(&r->w, "service", c->service);
	kith_write_key_text(&r->w, "health", kith_service_health_name(c->health));
	kith_write_key_text(&r->w, "since",
			    kith_when_rfc3339(kith_when_of(c->since, r->t.now, r->t.unix_ms), since));
	kith_write_key_text(&r->w, "output", kith_access_check_output(r, c, note));
	if (c->health == KITH_SERVICE_CRITICAL && (!c->is_known || kith_checked_passes(c) > 0))
		kith_write_key_u64(&r->w, "passed", kith_checked_passes(c));
	if (c->check.kind != KITH_CHECK_TTL && !c->has_passed)
		kith_write_key_bool(&r->w, "unconfirmed", true);
	if (kith_check_sets_tag(&c->check) && c->is_known)
		kith_write_key_text(&r->w, "answer", answer_of(r->s->host.offers, c));
	kith_write_end(&r->w);
}

static void write_states(struct kith_writer *w, const struct kith_offers *offers, struct kith_node *node)
{
	const struct kith_definition *offer;

	kith_write_key_map(w, "states");
	for (uint32_t i = 0; offers != NULL && (offer = kith_offers_at(offers, i)) != NULL; i++)
		if (!offer->catalog.is_twin)
			kith_write_key_text(w, offer->id, kith_offers_state(offers, offer));
	kith_write_end(w);
	kith_write_key_map(w, "warming");
	for (uint32_t i = 0; offers != NULL && (offer = kith_offers_at(offers, i)) != NULL; i++)
		if (offer->warmth.percent != 0)
			kith_write_key_u64(w, offer->id, offer->warmth.percent);
		else if (offer->warmth.has_steps && kith_node_services_queued(node, offer->id) > 0)
			kith_write_key_u64(w, offer->id, 100); /* the last step waits for the rate limit */
	kith_write_end(w);
}

void kith_services_checks(struct kith_request *r)
{
	const struct kith_offers *offers = r->s->host.offers;
	const struct kith_checked *c;
	struct kith_bytes id = {0};
	const bool has_id = kith_value_text(kith_value_get(r->args, "id"), &id);
	bool is_found = !has_id;

	for (uint32_t i = 0; !is_found && offers != NULL &&
			     (c = kith_checks_at(kith_offers_checks(offers), i)) != NULL; i++)
		is_found = is_named(id, c);
	if (!is_found) {
		refuse_unknown(r);
		return;
	}
	kith_reply_ok(r);
	kith_write_key_array(&r->w, "checks");
	for (uint32_t i = 0;
	     offers != NULL && (c = kith_checks_at(kith_offers_checks(offers), i)) != NULL; i++)
		if (!has_id || is_named(id, c))
			write_checked(r, c);
	kith_write_end(&r->w);
	write_states(&r->w, offers, r->s->host.node);
	kith_reply_end(r);
}

/* --- kith.check ------------------------------------------------------------------------------ */

/* The check of this id, else the one of kind ttl of the service; NULL: there is none. */
static const struct kith_checked *find(const struct kith_checks *checks, struct kith_bytes id)
{
	const struct kith_checked *c, *best = NULL;

	for (uint32_t i = 0; (c = kith_checks_at(checks, i)) != NULL; i++) {
		if (kith_bytes_are(id, c->check.id))
			return c;
		if (is_named(id, c) && (best == NULL || best->check.kind != KITH_CHECK_TTL))
			best = c;
	}
	return best;
}

/* A report that is taken, and not answered yet. */
struct reported {
	char check[KITH_CHECK_ID_MAX + 1], service[KITH_SERVICE_ID_MAX + 1];
	enum kith_service_health health;
};

static void answer(struct kith_request *r)
{
	const struct reported *done = r->wait.data;

	kith_reply_ok(r);
	kith_write_key_map(&r->w, "checked");
	kith_write_key_text(&r->w, "id", done->check);
	kith_write_key_text(&r->w, "service", done->service);
	kith_write_key_text(&r->w, "health", kith_service_health_name(done->health));
	kith_write_end(&r->w);
	if (!r->wait.needs_disk)
		kith_write_key_null(&r->w, "kept");
	kith_services_write_backlog(r, done->service);
	kith_reply_end(r);
}

/* Only a new health waits for the disk: a stalled disk must not delay the heartbeats. A repeated
 * failure waits too if the first may not be stored. */
static void report(struct kith_request *r, const struct kith_checked *c, enum kith_service_health health,
		   struct kith_bytes note)
{
	struct kith_offers *offers = r->s->host.offers;
	const struct kith_definition *offer = kith_offers_find(offers, c->service);
	struct reported *done = kith_wait_data(r, sizeof(*done));
	bool needs_disk;

	if (done == NULL)
		return;
	/* Each change of health is written and gossiped. Only a recovery may be put off. */
	if (c->check.kind == KITH_CHECK_TTL && health != c->health && !kith_access_pay(r)) {
		if (health < c->health) {
			kith_reply_refuse(r, KITH_CALL_REFUSED, KITH_ACCESS_TOO_FAST,
					  KITH_ACCESS_TOO_FAST_HINT);
			return;
		}
		kith_access_owe(r);
	}
	memcpy(done->check, c->check.id, sizeof(done->check));
	memcpy(done->service, c->service, strlen(c->service) + 1);
	done->health = health;
	needs_disk = (c->health != health || strcmp(c->output, KITH_CHECKS_UNCHECKED) == 0 ||
		      (health == KITH_SERVICE_CRITICAL && r->s->is_unstored[KITH_RPC_KEEP_SERVICES])) &&
		     (offer == NULL || offer->session != r);
	if (kith_checks_report(kith_offers_checks(offers), r->t.now, done->check, health, note) != 0) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, "kithd runs this check itself",
				  "only a TTL check accepts reports: add --check-ttl 30s to the "
				  "service's other options");
		return;
	}
	kith_offers_tick(offers, r->t.now); /* the others hear of it now */
	if (needs_disk)
		kith_wait_for_disk(r, KITH_RPC_KEEP_SERVICES, answer);
	else
		answer(r);
}

void kith_services_check(struct kith_request *r)
{
	struct kith_offers *offers = r->s->host.offers;
	struct kith_checks *checks = offers != NULL ? kith_offers_checks(offers) : NULL;
	enum kith_service_health health;
	const struct kith_checked *c = NULL;
	struct kith_bytes id = {0}, note = {0};

	(void)kith_value_text(kith_value_get(r->args, "id"), &id);
	(void)kith_value_text(kith_value_get(r->args, "note"), &note);
	if (checks != NULL)
		c = find(checks, id);
	if (!kith_value_health(kith_value_get(r->args, "health"), &health)) {
		kith_reply_refuse(r, KITH_CALL_USAGE, "'health' must be passing, warning or critical", "");
	} else if (c == NULL) {
		refuse_unknown(r);
	} else if (kith_services_may_change(r, kith_offers_find(offers, c->service))) {
		report(r, c, health, note);
	}
}
