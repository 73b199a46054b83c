/* SPDX-License-Identifier: ISC */
/* The problems of health checks and services. They are notes, because kith itself works. Only those of
 * roles.h are faults, because they endanger data. */
#include "api/state/roles.h"
#include "directory/grade.h"
#include "directory/peers.h"
#include "registry/overrides.h"
#include "registry/published.h"
#include "registry/role.h"
#include "registry/share.h"

#include <stdio.h>
#include <string.h>

enum { SHOWN_MAX = 4 }; /* of each kind; the last one counts the rest */
enum { REST_TEXT = 32, CHANGES_TEXT = 160 };

static const char *rest_of(uint32_t shown, uint32_t count, char out[REST_TEXT])
{
	if (shown < SHOWN_MAX || count == shown)
		return "";
	snprintf(out, REST_TEXT, "; and %u more", count - shown);
	return out;
}

static bool is_failing(const struct kith_checked *c)
{
	return !kith_check_sets_tag(&c->check) && c->health != KITH_SERVICE_PASSING &&
	       strcmp(c->output, KITH_CHECKS_UNCHECKED) != 0;
}

static const char *hint_for(const struct kith_checked *c)
{
	if (c->check.kind != KITH_CHECK_TTL)
		return NULL;
	if (strncmp(c->check.id, KITH_CONTAINER_CHECK, strlen(KITH_CONTAINER_CHECK)) != 0)
		return "its application must report that it passes";
	if (!c->is_known ||
	    strncmp(c->output, KITH_CHECKS_EXPIRED, strlen(KITH_CHECKS_EXPIRED)) == 0)
		return "nothing reports on this container; see: systemctl status kith-containers";
	return "check the container and its labels; see: journalctl -u kith-containers";
}

static void failing_checks(struct kith_condition *s, const struct kith_checks *checks)
{
	char rest[REST_TEXT], note[KITH_SERVICE_NOTE_MAX + 1];
	const struct kith_checked *c, *first[SHOWN_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; (c = kith_checks_at(checks, i)) != NULL; i++)
		if (is_failing(c) && count++ < SHOWN_MAX)
			first[count - 1] = c;
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		c = first[i];
		kith_check_note(note, kith_checked_passes(c) > 0 ? KITH_CHECKS_RISING : c->output);
		kith_problem(s,
			     KITH_PROBLEM(CHECK_FAILING, .hint = hint_for(c), .since = &c->since),
			     "the check %s %s%s%s%s", c->check.id,
			     c->health == KITH_SERVICE_WARNING ? "warns" : "is critical",
			     note[0] != '\0' ? ": " : "", note, rest_of(i + 1, count, rest));
	}
}

/* A standby that never answers no cannot be promoted, and a former primary would never give way. */
static void unclear_role(struct kith_condition *s, const struct kith_offers *offers)
{
	const struct kith_checks *checks = kith_offers_checks(offers);
	char note[KITH_SERVICE_NOTE_MAX + 1];
	const struct kith_definition *d;
	const struct kith_checked *c;

	for (uint32_t i = 0; (d = kith_offers_at(offers, i)) != NULL; i++) {
		if (d->claim.erring_since == 0 || !kith_role_is_declared(d) ||
		    kith_claim_check(d) == NULL)
			continue;
		c = kith_checks_find(checks, kith_claim_check(d)->id);
		if (c == NULL || !c->is_known || c->health == KITH_SERVICE_PASSING)
			continue;
		kith_check_note(note, c->output);
		kith_problem(s,
			     KITH_PROBLEM(CHECK_FAILING, .since = &d->claim.erring_since,
					  .hint = "for a standby, it must exit with 1 and print "
						  "nothing, or get the HTTP code 404 or 503"),
			     "the check %s gives neither yes nor no: %s", c->check.id, note);
		return;
	}
}

static void withheld_services(struct kith_condition *s, const struct kith_offers *offers)
{
	const struct kith_definition *offer, *first[SHOWN_MAX];
	struct kith_withheld why;
	char rest[REST_TEXT];
	uint32_t count = 0;

	for (uint32_t i = 0; (offer = kith_offers_at(offers, i)) != NULL; i++)
		if (offer->obstacle != 0 && count++ < SHOWN_MAX)
			first[count - 1] = offer;
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		kith_offers_explain(offers, first[i], &why);
		kith_problem(s, KITH_PROBLEM(SERVICE_WITHHELD, .hint = why.hint), "%s%s",
			     why.message, rest_of(i + 1, count, rest));
	}
}

static enum kith_extent extent_of(const struct kith_offers *offers,
				  const struct kith_definition *offer)
{
	struct kith_published p;

	if (offer == NULL || offer->obstacle != 0)
		return KITH_EXTENT_WHOLE;
	kith_published_compose(offers, offer, &p);
	return p.extent;
}

static const char *override_remark(const struct kith_offers *offers, const char *id)
{
	const struct kith_definition *offer = kith_offers_find(offers, id);

	if (offer == NULL)
		return ", but not registered now";
	return extent_of(offers, offer) != KITH_EXTENT_WHOLE
		       ? ", but the added tags and meta do not fit"
		       : "";
}

/* The operator did that on purpose, and may have forgotten. */
static void overridden_services(struct kith_condition *s, const struct kith_offers *offers)
{
	const struct kith_overridden *e, *first[SHOWN_MAX];
	char rest[REST_TEXT], changes[CHANGES_TEXT];
	uint32_t count = 0;
	struct kith_text t;

	for (uint32_t i = 0; (e = kith_overrides_at(offers, i)) != NULL; i++)
		if (!kith_override_is_empty(&e->override) && count++ < SHOWN_MAX)
			first[count - 1] = e;
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		kith_text_init(&t, changes, sizeof(changes));
		kith_override_describe(&t, &first[i]->override);
		while (!kith_text_is_valid(changes, t.len))
			changes[--t.len] = '\0';
		kith_problem(s, KITH_PROBLEM(OVERRIDDEN), "%s is overridden%s: %s%s%s",
			     first[i]->id, override_remark(offers, first[i]->id), changes,
			     t.cut ? "..." : "", rest_of(i + 1, count, rest));
	}
}

/* The instances of a group have the same doubt. */
static void unmet_shares(struct kith_condition *s, const struct kith_offers *offers)
{
	char doubts[SHOWN_MAX][KITH_SHARE_DOUBT_BYTES];
	const struct kith_definition *d;
	uint32_t count = 0;

	for (uint32_t i = 0; count < SHOWN_MAX && (d = kith_offers_at(offers, i)) != NULL; i++) {
		bool is_new = kith_share_describe_doubt(offers, d, doubts[count]);

		for (uint32_t k = 0; is_new && k < count; k++)
			is_new = strcmp(doubts[k], doubts[count]) != 0;
		if (is_new)
			kith_problem(s, KITH_PROBLEM(SHARE_UNMET), "%s", doubts[count++]);
	}
}

/* The size is checked at each registration, but other services may have taken the host's last records. */
static void unpublished_roles(struct kith_condition *s, const struct kith_offers *offers)
{
	const struct kith_checked *c;

	for (uint32_t i = 0; (c = kith_checks_at(kith_offers_checks(offers), i)) != NULL; i++) {
		if (!kith_check_sets_tag(&c->check) ||
		    extent_of(offers, kith_offers_find(offers, c->service)) != KITH_EXTENT_BARE)
			continue;
		kith_problem(s,
			     KITH_PROBLEM(SERVICE_WITHHELD, .hint = "shorten its tags or its meta"),
			     "the tag %s of %s is not published: this host has no room for it",
			     c->check.tag, c->service);
		return;
	}
}

/*
 * Returns an instance that explains why none is usable, or NULL.
 * - A service whose hosts have all left, departed or gone to sleep is gone on purpose.
 * - A branch does not miss the services of other sites.
 * - A hub misses a service only if no instance works in a branch either.
 */
static const struct kith_offer *unusable_instance(const struct kith_app *app,
						  const struct kith_offer_range *range)
{
	const bool is_hub = kith_node_is_hub(app->host.node, NULL);
	const struct kith_offer *found = NULL;

	if (!range->is_routed && kith_range_counts(range).usable > 0)
		return NULL;
	for (uint32_t i = 0; i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);

		if (kith_offer_is_usable(o) ||
		    (is_hub && kith_offer_cause(o) == KITH_REASON_UNREACHABLE))
			return NULL;
		if (found == NULL && !kith_absence_ends(app, o) &&
		    !kith_absence_is_elsewhere(app, o))
			found = o;
	}
	return found;
}

static void unavailable_services(struct kith_condition *s, const struct kith_directory *d)
{
	const struct kith_offer *o, *first[SHOWN_MAX];
	uint32_t count = 0;
	char rest[REST_TEXT];
	const char *hint;

	for (struct kith_offer_range range = {0}; kith_directory_next_name(d, &range);) {
		o = unusable_instance(s->app, &range);
		if (o != NULL && count++ < SHOWN_MAX)
			first[count - 1] = o;
	}
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		o = first[i];
		hint = kith_offer_cause(o) == KITH_REASON_DRAINED
			       ? "on that host: kith undrain ID, or kith undrain for all its "
				 "services"
			       : NULL;
		kith_problem(s, KITH_PROBLEM(SERVICE_UNAVAILABLE, .hint = hint),
			     "%.*s has no usable instance: %s on %s%s", (int)o->service.name.len,
			     (const char *)o->service.name.p, kith_reason_word(kith_offer_cause(o)),
			     o->service.node, rest_of(i + 1, count, rest));
	}
}

static void stale_answers(struct kith_condition *s, const struct kith_directory *d)
{
	uint32_t count = 0;

	if (!kith_alone_is_keeping(&d->alone))
		return;
	for (uint32_t i = 0; i < d->offer_count; i++)
		count += kith_offer_is_remembered(kith_directory_offer(d, i));
	if (count > 0)
		kith_problem(s, KITH_PROBLEM(ANSWERS_STALE),
			     "answers are old: this host lost contact, and keeps the last state of "
			     "%u instance%s",
			     count, count == 1 ? "" : "s");
}

static void taken_peers_name(struct kith_condition *s, const struct kith_rpc_host *host)
{
	const enum kith_peers_meaning meaning = kith_peers_meaning(host->directory, host->cluster);

	if (meaning != KITH_MEANS_PEERS)
		kith_problem(s, KITH_PROBLEM(PEERS_NAME_TAKEN),
			     "%s is called peers, so no DNS names list the peers of a service",
			     meaning == KITH_MEANS_ZONE ? "a zone" : "the cluster");
}

void kith_problems_of_services(struct kith_condition *s)
{
	const struct kith_rpc_host *host = &s->app->host;

	kith_problems_of_roles(s);
	stale_answers(s, host->directory);
	taken_peers_name(s, host);
	if (host->offers != NULL) {
		withheld_services(s, host->offers);
		unpublished_roles(s, host->offers);
		unclear_role(s, host->offers);
		overridden_services(s, host->offers);
		unmet_shares(s, host->offers);
		failing_checks(s, kith_offers_checks(host->offers));
	}
	if (kith_is_ready(host->directory))
		unavailable_services(s, host->directory);
}
