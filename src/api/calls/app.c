/* SPDX-License-Identifier: ISC */
#include "api/calls/app.h"

#include "base/mem.h"
#include "base/time.h"
#include "directory/difference.h"
#include "directory/early.h"
#include "api/broadcast/fleet.h"
#include "api/request/wait.h"
#include "registry/claim.h"
#include "registry/share.h"
#include "registry/timed_drain.h"
#include "api/state/changes.h"
#include "api/state/crashes.h"
#include "api/state/decisions.h"
#include "api/state/expiry.h"
#include "api/state/feed.h"
#include "api/state/history.h"
#include "api/state/proof.h"
#include "api/state/members.h"
#include "api/state/relief.h"
#include "api/state/revoked.h"
#include <stdio.h>

int kith_app_init(struct kith_app *s, const struct kith_rpc_host *host, struct kith_rpc_time t)
{
	if (host->node == NULL || host->directory == NULL || host->leave == NULL ||
	    host->cluster == NULL || host->version == NULL)
		return KITH_EINVAL;
	*s = (struct kith_app){.host = *host, .t = t, .born = t.now};
	if (host->alloc.realloc == NULL)
		s->host.alloc = kith_alloc_libc;
	for (int i = 0; i < KITH_CHANGED_KIND_COUNT; i++)
		s->changed_of[i] = s->changed[i].lost = host->directory->index;
	host->directory->keeps_differences = true;
	kith_list_init(&s->waits);
	kith_list_init(&s->feeds.all);
	kith_retries_init(&s->retries, &s->host.alloc);
	return 0;
}

void kith_app_fini(struct kith_app *s)
{
	if (s->host.node == NULL)
		return;
	kith_fleet_fini(s);
	kith_feeds_free_rows(s, UINT32_MAX);
	kith_mem_free(&s->host.alloc, s->departed);
	kith_mem_free(&s->host.alloc, s->revoked);
	kith_mem_free(&s->host.alloc, s->proxies.rows);
	kith_mem_free(&s->host.alloc, s->expired);
	for (int i = 0; i < KITH_CHANGED_KIND_COUNT; i++)
		kith_mem_free(&s->host.alloc, s->changed[i].all);
	kith_retries_fini(&s->retries);
	kith_near_fini(&s->near, &s->host.alloc);
	s->host.node = NULL;
}

static void note_dropped(struct kith_app *s, const struct kith_event *e)
{
	struct kith_dropped_last *d = &s->dropped[e->dropped];

	if (d->addr.family == 0 ||
	    kith_us_elapsed(d->last, s->t.now) > KITH_DROPPED_SHOWN_S * KITH_SECOND)
		d->first = s->t.now;
	d->last = s->t.now;
	d->addr = e->addr;
	d->mid = e->mid;
}

void kith_app_event(struct kith_app *s, struct kith_rpc_time t, const struct kith_event *e)
{
	s->t = t;
	if (e->kind <= KITH_EVENT_REAPED)
		kith_expiry_event(s, e);
	kith_history_event(s, e);
	if (e->kind <= KITH_EVENT_REAPED) {
		kith_changes_event(s, e, KITH_CHANGED_MEMBER);
		kith_departed_event(s, e);
		kith_revoked_event(s, e);
	} else if (e->kind == KITH_EVENT_SERVICE) {
		kith_changes_service(s, e);
		kith_difference_forget(s->host.directory, e);
	} else if (e->kind == KITH_EVENT_STARTED) { /* the node itself is alive from here on */
		(void)kith_changes_news(s, KITH_CHANGED_MEMBER);
	} else if (e->kind == KITH_EVENT_DROPPED) {
		note_dropped(s, e);
	} else if (e->kind == KITH_EVENT_LEAVE_DONE) {
		s->has_left = true;
		s->leave_confirmer = e->by;
	}
	kith_waits_run(s, e);
}

void kith_app_set_readiness(struct kith_app *s, struct kith_rpc_time t, const char *cause)
{
	struct kith_directory *d = s->host.directory;

	s->t = t;
	if (cause != NULL) {
		snprintf(d->unready, sizeof(d->unready), "kithd is not ready: %s", cause);
		kith_early_on_unready(d, t.now);
		return;
	}
	d->unready[0] = '\0';
	kith_directory_expire(d);
	(void)kith_changes_news(s, KITH_CHANGED_SERVICE);
	s->changed_unlisted = kith_changes_news(s, KITH_CHANGED_MEMBER);
}

static bool must_save_retries(const struct kith_app *s)
{
	return s->host.save_retries != NULL && kith_retries_need_write(&s->retries);
}

static void tick_offers(struct kith_app *s)
{
	const struct kith_directory *view = s->host.directory;
	const bool has_view = view->is_made && (kith_is_ready(view) ? !kith_proof_is_unsynced(s)
								    : kith_early_is_alone(view));
	char id[KITH_SERVICE_ID_MAX + 1];

	kith_claims_set_view(s->host.offers, has_view ? view : NULL, s->t.unix_ms);
	while (kith_timed_drain_expire(s->host.offers, s->t.now, id)) {
		const struct kith_definition *d = kith_offers_find(s->host.offers, id);
		const bool stays = kith_lasting_drain_reason(s->host.offers, id) != NULL;
		const char *why =
			stays ? "only the drain without an end stays" : "the drain has expired";

		kith_history_add(s, (struct kith_history_entry){.kind = "change",
								.event = "maintenance",
								.service = d != NULL ? d->name : "",
								.id = id,
								.reason = why,
								.outcome = "done"});
	}
	if (view->is_made)
		kith_shares_tick(s->host.offers, s->t.now, view);
	kith_offers_tick(s->host.offers, s->t.now);
}

void kith_app_tick(struct kith_app *s, struct kith_rpc_time t)
{
	s->t = t;
	kith_decisions_tick(s);
	kith_changes_tick(s);
	kith_crashes_tick(s);
	kith_expiry_tick(s);
	kith_relief_tick(s);
	kith_feeds_tick(s);
	s->has_work = false;
	if (s->host.offers != NULL)
		tick_offers(s);
	kith_fleet_tick(s);
	kith_waits_run(s, NULL);
	if (must_save_retries(s))
		s->host.save_retries(s->host.ctx);
}

kith_us kith_app_deadline(const struct kith_app *s)
{
	kith_us deadline = kith_us_min(kith_decisions_deadline(s), kith_waits_deadline(s));

	deadline = kith_us_min(deadline, kith_crashes_deadline(s));
	deadline = kith_us_min(deadline, kith_fleet_deadline(s));
	deadline = kith_us_min(deadline, kith_feeds_deadline(s));
	if (s->has_work || must_save_retries(s))
		return s->t.now;
	if (s->host.offers != NULL) {
		deadline = kith_us_min(deadline, kith_offers_deadline(s->host.offers));
		deadline = kith_us_min(deadline, kith_timed_drain_deadline(s->host.offers));
	}
	return kith_us_min(deadline, kith_breakers_deadline(&s->host.directory->routing.breakers));
}

bool kith_app_is_idle(const struct kith_app *s)
{
	for (const struct kith_request *r = NULL; (r = kith_wait_next(s, r, NULL)) != NULL;)
		if (r->wait.kind->holds_exit)
			return false;
	return s->retries.ended == s->retries.revision;
}
