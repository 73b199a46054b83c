/* SPDX-License-Identifier: ISC */
/* The problems of health checks and services. They are notes, because kith itself works. */
#include "query/services/grade.h"
#include "query/state/problems.h"

#include <string.h>

enum { SHOWN_MAX = 4 }; /* of each kind; the last one counts the rest */

static void add_rest(struct kith_text *t, uint32_t shown, uint32_t count)
{
	if (shown < SHOWN_MAX || count == shown)
		return;
	kith_text_str(t, "; and ");
	kith_text_u64(t, count - shown);
	kith_text_str(t, " more");
}

static bool is_failing(const struct kith_checked *c)
{
	return c->health != KITH_SERVICE_PASSING && strcmp(c->output, KITH_CHECKS_UNCHECKED) != 0;
}

static void failing_checks(struct kith_condition *s, const struct kith_checks *checks,
			   kith_problem_f fn, void *ctx)
{
	char message[512], note[KITH_SERVICE_NOTE_MAX + 1];
	const struct kith_checked *c, *first[SHOWN_MAX];
	uint32_t count = 0;
	struct kith_text t;

	for (uint32_t i = 0; (c = kith_checks_at(checks, i)) != NULL; i++)
		if (is_failing(c) && count++ < SHOWN_MAX)
			first[count - 1] = c;
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		c = first[i];
		kith_check_note(note, c->output);
		kith_text_init(&t, message, sizeof(message));
		kith_text_str(&t, "the check ");
		kith_text_str(&t, c->check.id);
		kith_text_str(&t, c->health == KITH_SERVICE_WARNING ? " warns" : " is critical");
		kith_text_str(&t, note[0] != '\0' ? ": " : "");
		kith_text_str(&t, note);
		add_rest(&t, i + 1, count);
		fn(s,
		   &(struct kith_problem){
			   .code = "check_failing",
			   .message = message,
			   .hint = c->check.kind == KITH_CHECK_TTL
					   ? "its application must report that it passes"
					   : "kith check shows its target",
			   .since = c->since,
			   .is_note = true},
		   ctx);
	}
}

static void withheld_services(struct kith_condition *s, const struct kith_offers *offers,
			      kith_problem_f fn, void *ctx)
{
	const struct kith_definition *offer, *first[SHOWN_MAX];
	struct kith_withheld why;
	char message[sizeof(why.message) + 32];
	uint32_t count = 0;
	struct kith_text t;

	for (uint32_t i = 0; (offer = kith_offers_at(offers, i)) != NULL; i++)
		if (offer->obstacle != 0 && count++ < SHOWN_MAX)
			first[count - 1] = offer;
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		kith_offers_explain(offers, first[i], &why);
		kith_text_init(&t, message, sizeof(message));
		kith_text_str(&t, why.message);
		add_rest(&t, i + 1, count);
		fn(s,
		   &(struct kith_problem){.code = "service_withheld",
					  .message = message,
					  .hint = why.hint,
					  .since = KITH_NEVER,
					  .is_note = true},
		   ctx);
	}
}

/* Returns an instance that explains why none is usable, or NULL. A service whose hosts have all
 * left is gone on purpose. */
static const struct kith_offer *unusable_instance(const struct kith_offer_range *range)
{
	const struct kith_offer *found = NULL;

	for (uint32_t i = 0; i < range->count; i++) {
		const struct kith_offer *o = kith_range_offer(range, i);

		if (kith_offer_is_usable(o))
			return NULL;
		if (found == NULL && kith_offer_reason(o) != KITH_REASON_LEFT)
			found = o;
	}
	return found;
}

static void unavailable_services(struct kith_condition *s, const struct kith_directory *d,
				 kith_problem_f fn, void *ctx)
{
	const struct kith_offer *o, *first[SHOWN_MAX];
	struct kith_offer_range range;
	uint32_t count = 0;
	char message[512];
	struct kith_text t;

	for (uint32_t rank = 0; rank < d->offer_count; rank += range.count) {
		range = kith_directory_offers(d, kith_directory_offer(d, rank)->service.name);
		o = unusable_instance(&range);
		if (o != NULL && count++ < SHOWN_MAX)
			first[count - 1] = o;
	}
	for (uint32_t i = 0; i < count && i < SHOWN_MAX; i++) {
		o = first[i];
		kith_text_init(&t, message, sizeof(message));
		kith_text_mem(&t, (const char *)o->service.name.p, o->service.name.len);
		kith_text_str(&t, " has no usable instance: ");
		kith_text_str(&t, kith_reason_word(kith_offer_reason(o)));
		kith_text_str(&t, " on ");
		kith_text_str(&t, o->service.node);
		add_rest(&t, i + 1, count);
		fn(s,
		   &(struct kith_problem){.code = "service_unavailable",
					  .message = message,
					  .hint = kith_offer_reason(o) == KITH_REASON_DRAINED
							  ? "on that host: kith undrain ID, or "
							    "kith undrain for all its services"
							  : "kith services --all",
					  .since = KITH_NEVER,
					  .is_note = true},
		   ctx);
	}
}

void kith_problems_of_services(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_rpc_host *host = &s->app->host;

	if (host->offers != NULL) {
		withheld_services(s, host->offers, fn, ctx);
		failing_checks(s, kith_offers_checks(host->offers), fn, ctx);
	}
	if (kith_is_ready(&host->directory->readiness))
		unavailable_services(s, host->directory, fn, ctx);
}
