/* SPDX-License-Identifier: ISC */
#include "api/state/decisions.h"
#include "base/text.h"
#include "directory/claims.h"
#include "directory/grade.h"
#include "directory/review.h"
#include "api/state/changes.h"
#include "api/state/roles.h"

#include <string.h>

static const char *tripped_word(const struct kith_offer *o)
{
	return o != NULL && o->route.breaker != KITH_BREAKER_CLOSED
		       ? kith_breaker_word(kith_offer_breaker(o))
		       : NULL;
}

void kith_changes_service(struct kith_app *s, const struct kith_event *e)
{
	const struct kith_bytes id = kith_bytes_of(e->service_id);
	const struct kith_offer *o = NULL;
	struct kith_service record;

	if (e->change != KITH_SERVICE_REMOVED &&
	    kith_node_service(s->host.node, &e->mid, id, &record) == 0) {
		if (e->change == KITH_SERVICE_ADDED)
			kith_breakers_follow(&s->host.directory->routing.breakers, &record, true);
		o = kith_routing_listed(s->host.directory, &record);
	}
	/* This event reports it as unreachable, so an answer to the first pings is news. */
	if (o != NULL && kith_offer_is_pending(o))
		kith_review_skip(s->host.directory, o);
	kith_changes_decided(s, e, o, tripped_word(o));
}

static void wake_watchers(struct kith_app *s, const struct kith_offer *o, const char *breaker)
{
	struct kith_event e = {.kind = KITH_EVENT_SERVICE,
			       .change = KITH_SERVICE_CHANGED,
			       .mid = o->service.owner};

	memcpy(e.service, o->service.name.p, o->service.name.len);
	memcpy(e.service_id, o->service.id.p, o->service.id.len);
	kith_changes_decided(s, &e, o, breaker);
}

static void report_breaker(struct kith_app *s, const struct kith_breaker *b,
			   const struct kith_offer *o)
{
	const char *state = kith_breaker_word(o != NULL ? kith_offer_breaker(o) : b->state);
	char reason[KITH_HISTORY_FIELD_BYTES + 1];
	struct kith_text t;

	if (o != NULL) {
		kith_review_skip(s->host.directory, o);
		wake_watchers(s, o, state);
	}
	kith_text_init(&t, reason, sizeof(reason));
	kith_text_str(&t, o != NULL && kith_offer_passes(o) ? "in the answers: breaker "
							    : "out of the answers: breaker ");
	kith_text_str(&t, state);
	kith_text_str(&t, ": ");
	kith_text_str(&t, b->reason);
	kith_history_add(s, (struct kith_history_entry){.kind = "service",
							.event = "changed",
							.node = b->node,
							.service = b->name,
							.id = b->id,
							.reason = reason});
}

/* Returns the listed instance of a breaker, or NULL if it is gone. */
static const struct kith_offer *offer_of(const struct kith_directory *d,
					 const struct kith_breaker *b)
{
	const struct kith_offer_range range = kith_directory_offers(d, kith_bytes_of(b->name));

	for (uint32_t i = 0; i < range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&range, i);

		if (!o->route.is_duplicate &&
		    kith_breakers_find(&d->routing.breakers, &o->service) == b)
			return o;
	}
	return NULL;
}

const struct kith_offer *kith_decisions_breaker(struct kith_app *s, const struct kith_breaker *b)
{
	struct kith_directory *d = s->host.directory;
	const struct kith_offer *o;

	kith_directory_reroute(d, kith_bytes_of(b->name));
	(void)kith_directory_update(d); /* without memory, the next query tries again */
	o = offer_of(d, b);
	report_breaker(s, b, o);
	if (s->host.breaker != NULL)
		s->host.breaker(s->host.ctx, b,
				o != NULL && kith_offer_breaker(o) == KITH_BREAKER_HELD);
	return o;
}

static void on_changed(void *ctx, const struct kith_offer *o, bool follows_status)
{
	struct kith_app *s = ctx;
	const struct kith_directory *d = s->host.directory;
	const struct kith_offer *instance = kith_routing_instance(d, o);
	const struct kith_breaker *b = kith_breakers_find(&d->routing.breakers, &o->service);

	if (b != NULL && !follows_status && kith_offer_reason(o) == KITH_REASON_EJECTED) {
		if (o == instance)
			report_breaker(s, b, o);
		return;
	}
	if (!follows_status)
		wake_watchers(s, instance, tripped_word(instance));
	kith_history_decision(s, o);
}

static void on_role_changed(void *ctx, const struct kith_offer *o)
{
	if (!kith_offer_has_succeeded(o)) /* otherwise its record has had an event */
		wake_watchers(ctx, o, tripped_word(o));
	kith_roles_report(ctx, o);
}

/* Without services, the directory can wait for the next turn of the loop. */
static bool is_behind(const struct kith_app *s)
{
	struct kith_view view;

	kith_node_view(s->host.node, &view);
	return view.services > 0 && !kith_directory_is_current(s->host.directory);
}

void kith_decisions_tick(struct kith_app *s)
{
	struct kith_directory *d = s->host.directory;
	const struct kith_breaker *b;

	while ((b = kith_breakers_expire(&d->routing.breakers, d->alloc, s->t.now)) != NULL)
		(void)kith_decisions_breaker(s, b);
	/* Follow the node even if nobody asks, to see which member had a name first. */
	if (kith_directory_follow(d, s->t.now) != 0)
		d->followed_until = s->t.now + KITH_SECOND; /* without memory, try again later */
	kith_node_retain_failed(s->host.node, d->alone.setting == KITH_ALONE_KEEP &&
						      kith_alone_is_keeping(&d->alone));
	if (d->alone.has_news || d->families.has_news)
		s->changed_unlisted = kith_changes_news(s, KITH_CHANGED_SERVICE);
	if (d->families.has_member_news)
		s->changed_unlisted = kith_changes_news(s, KITH_CHANGED_MEMBER);
	d->alone.has_news = d->families.has_news = d->families.has_member_news = false;
	if (kith_list_is_empty(&d->routing.queue))
		kith_review(d,
			    &(struct kith_review){s->host.node, s->t.now, s->changed_awaited != 0,
						  on_changed, s, on_role_changed});
}

kith_us kith_decisions_deadline(const struct kith_app *s)
{
	const struct kith_directory *d = s->host.directory;

	if (d->alone.has_news || d->families.has_news)
		return s->t.now;
	if (is_behind(s))
		return d->followed_until;
	return kith_review_is_due(d) && kith_list_is_empty(&d->routing.queue) ? s->t.now
									      : KITH_NEVER;
}
