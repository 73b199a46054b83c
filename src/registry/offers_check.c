/* SPDX-License-Identifier: ISC */
#include "registry/offers_in.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/external.h"
#include "directory/meta.h"
#include "registry/ignored.h"

#include <string.h>

#define PAUSE_STEP (5 * KITH_SECOND) /* at most this much of a pause counts towards a removal */
#define PAUSE_MIN KITH_SECOND        /* a busy loop may be this late */

struct kith_checks *kith_offers_checks(const struct kith_offers *o)
{
	return o->checks;
}

/* --- unsupported fields ---------------------------------------------------------------------- */

void kith_offers_on_ignored(struct kith_offers *o, kith_offers_ignored_f fn, void *ctx)
{
	o->on_ignored = fn;
	o->ignored_ctx = ctx;
}

void kith_offers_report_ignored(const struct kith_offers *o, const struct kith_definition *d)
{
	char fields[KITH_IGNORED_MAX + 1];

	if (o->on_ignored != NULL && kith_ignored_of(d, fields))
		o->on_ignored(o->ignored_ctx, d->id, fields);
}

bool kith_offers_describe_ignored(const struct kith_offers *o, char *out, size_t size)
{
	char fields[KITH_IGNORED_MAX + 1];
	uint32_t count = 0;
	struct kith_text t;

	kith_text_init(&t, out, size);
	for (uint32_t i = 0; i <= o->count; i++) {
		const struct kith_definition *d = i < o->count ? o->all[i] : o->host;

		if (!kith_ignored_of(d, fields) || count++ > 0)
			continue;
		kith_text_str(&t, "unsupported fields of ");
		kith_text_str(&t, d != o->host ? d->id : "this host's checks");
		kith_text_str(&t, " are ignored: ");
		kith_text_str(&t, fields);
	}
	if (count > 1) {
		kith_text_str(&t, "; the log names ");
		kith_text_u64(&t, count - 1);
		kith_text_str(&t, " more as service.ignored");
	}
	return count > 0;
}

/* --- what follows from them ------------------------------------------------------------------ */

/* When it is withdrawn if it goes on like this. A configured one never is: the configuration would bring
 * it back with the next reload. Time during which the service was withheld or drained does not count,
 * nor does the wait for a first report after a reboot. */
kith_us kith_offers_over_at(const struct kith_offers *o, kith_us now, const struct kith_definition *offer)
{
	const struct kith_checked *c;
	kith_us at = KITH_NEVER;
	struct kith_verdict v;

	if (offer->origin == KITH_OFFER_CONFIGURED || offer->obstacle != 0 ||
	    kith_offers_any_drain_reason(o, offer) != NULL ||
	    !kith_checks_verdict(o->checks, offer->id, &v) || v.health != KITH_SERVICE_CRITICAL)
		return KITH_NEVER;
	/* A second critical check changes no verdict, so assume that each fails at once. */
	for (uint32_t i = 0; (c = kith_checks_of(o->checks, offer->id, i)) != NULL; i++) {
		const kith_us since =
			c->health == KITH_SERVICE_CRITICAL ? kith_us_max(c->since, c->awaited_until) : now;
		const kith_us span = (kith_us)c->check.deregister_after_ms * KITH_MS;

		if (span > 0)
			at = kith_us_min(at, kith_us_add(kith_us_max(since, offer->resumed_at), span));
		v.since = kith_us_max(v.since, c->awaited_until);
	}
	if (offer->deregister_after_ms > 0)
		at = kith_us_min(at, kith_us_add(kith_us_max(v.since, offer->resumed_at),
						 (kith_us)offer->deregister_after_ms * KITH_MS));
	return at;
}

void kith_offers_on_failed(struct kith_offers *o, kith_offers_failed_f fn, void *ctx)
{
	o->on_failed = fn;
	o->failed_ctx = ctx;
}

bool kith_offers_stays_expired(const struct kith_offers *o, const struct kith_definition *offer)
{
	struct kith_verdict v;

	return offer->obstacle == KITH_ETIMEOUT && kith_checks_verdict(o->checks, offer->id, &v) &&
	       v.health == KITH_SERVICE_CRITICAL;
}

/* The program of a session still runs and will not register again, so its service is only withheld. */
static int expire(struct kith_offers *o, kith_us now, uint32_t place)
{
	struct kith_definition *offer = o->all[place];
	const struct kith_checked *c, *worst = NULL;

	for (uint32_t i = 0; (c = kith_checks_of(o->checks, offer->id, i)) != NULL; i++)
		if (!kith_check_sets_tag(&c->check) && (worst == NULL || c->health > worst->health))
			worst = c;
	if (o->on_failed != NULL && worst != NULL)
		o->on_failed(o->failed_ctx, offer, worst);
	if (offer->session == NULL)
		return kith_offers_drop_at(o, now, place);
	offer->obstacle = KITH_ETIMEOUT;
	kith_offers_settle(o, now, offer, 0);
	return 0;
}

/* Returns the latest moment from which a time of kith_offers_over_at() counts. */
static kith_us counted_since(const struct kith_offers *o, const struct kith_definition *offer)
{
	kith_us since = offer->resumed_at;
	const struct kith_checked *c;
	struct kith_verdict v;

	if (offer->deregister_after_ms > 0 && kith_checks_verdict(o->checks, offer->id, &v))
		since = kith_us_max(since, v.since);
	for (uint32_t i = 0; (c = kith_checks_of(o->checks, offer->id, i)) != NULL; i++) {
		since = kith_us_max(since, c->awaited_until);
		if (c->health == KITH_SERVICE_CRITICAL && c->check.deregister_after_ms > 0)
			since = kith_us_max(since, c->since);
	}
	return since;
}

/* No check runs while the host is suspended, so a service cannot show its recovery in that time. */
static void excuse_pause(struct kith_offers *o, kith_us now)
{
	const kith_us late_us = now > o->step_at ? now - o->step_at : 0;

	for (uint32_t i = 0; late_us >= PAUSE_MIN && i < o->count; i++)
		if (kith_offers_over_at(o, now, o->all[i]) != KITH_NEVER)
			o->all[i]->resumed_at =
				kith_us_min(kith_us_add(counted_since(o, o->all[i]), late_us), now);
}

static void withdraw_dead(struct kith_offers *o, kith_us now)
{
	o->look_at = KITH_NEVER;
	for (uint32_t i = o->count; i-- > 0;) {
		const kith_us at = kith_offers_over_at(o, now, o->all[i]);

		if (o->all[i]->obstacle == KITH_ETIMEOUT && !kith_offers_stays_expired(o, o->all[i]))
			kith_offers_review_by(o, now);
		/* After a leave nothing is offered any more; without memory it is tried again. */
		if (at > now)
			o->look_at = kith_us_min(o->look_at, at);
		else if (expire(o, now, i) == KITH_ENOMEM)
			o->look_at = now;
	}
}

/* The node sends nothing for a service that is unchanged. */
static bool publish_all(struct kith_offers *o, kith_us now)
{
	bool is_complete = true;

	for (uint32_t i = 0; i < o->count; i++)
		is_complete &= kith_offers_tell(o, now, o->all[i]) != KITH_ENOMEM;
	return is_complete;
}

/* Passes the services whose verdict changed to the node. Returns false if memory ran out. */
static bool publish_verdicts(struct kith_offers *o, kith_us now)
{
	bool is_complete = true;
	const char *id;

	for (uint32_t at = 0; (id = kith_checks_changed(o->checks, o->told, &at)) != NULL;) {
		struct kith_definition *offer = kith_offers_get(o, id);

		if (offer == NULL)
			return publish_all(o, now);
		is_complete &= kith_offers_tell(o, now, offer) != KITH_ENOMEM;
	}
	return is_complete;
}

/* The results of a session's checks count again after a crash, so each change is stored. */
static void keep_verdicts(struct kith_offers *o)
{
	const char *id;

	for (uint32_t at = 0; (id = kith_checks_changed(o->checks, o->told, &at)) != NULL;) {
		const struct kith_definition *offer = kith_offers_get(o, id);

		o->revision += offer == NULL || offer->origin == KITH_OFFER_SESSION;
	}
}

/* No record carries the checks of the host, so no event of the node reports them. */
static void report_host_checks(struct kith_offers *o)
{
	const struct kith_checked *c;

	for (uint32_t i = 0; (c = kith_checks_of(o->checks, "", i)) != NULL; i++) {
		const uint8_t state = c->is_known ? (uint8_t)(1 + c->health) : 0;

		if (state == o->host_states[i])
			continue;
		o->host_states[i] = state;
		o->drain_revision++;
		if (c->is_known && c->health != KITH_SERVICE_PASSING && o->on_failed != NULL)
			o->on_failed(o->failed_ctx, NULL, c);
	}
}

void kith_offers_look(struct kith_offers *o, kith_us now)
{
	uint64_t revision;
	bool is_told = true;

	excuse_pause(o, now);
	kith_checks_tick(o->checks, now);
	report_host_checks(o);
	revision = kith_checks_revision(o->checks);
	if (o->told != revision) {
		is_told = publish_verdicts(o, now);
		keep_verdicts(o);
		o->look_at = now;
	}
	if (is_told)
		o->told = revision;
	if (now >= o->look_at)
		withdraw_dead(o, now);
	/* While a removal is ahead, the looks follow in short steps, so that a late one shows a pause. */
	o->step_at = o->look_at != KITH_NEVER && kith_checks_are_pauses_excused(o->checks)
			     ? kith_us_add(now, PAUSE_STEP)
			     : KITH_NEVER;
}

kith_us kith_offers_deadline(const struct kith_offers *o)
{
	const kith_us look_at = kith_us_min(kith_us_min(o->look_at, o->step_at),
					    kith_us_min(o->warm_up_at, o->claims.due_at));

	return kith_us_min(kith_us_min(look_at, o->awaited_look_at),
			   kith_us_min(o->review_at, kith_checks_deadline(o->checks)));
}

/* --- before a stop --------------------------------------------------------------------------- */

/* Returns true if the node's signed record of the offer puts it into answers, and stores it in *s. */
static bool is_served(const struct kith_offers *o, const struct kith_definition *offer,
		      struct kith_service *s)
{
	const struct kith_bytes id = kith_bytes_of(offer->id);
	struct kith_member self;

	kith_node_self(o->node, &self);
	return kith_node_service(o->node, &self.mid, id, s) == 0 && !s->maintenance &&
	       s->health != KITH_SERVICE_CRITICAL;
}

/* An external service does not stop with this host: its check would fail for a local reason. */
void kith_offers_check_last(struct kith_offers *o, kith_us now)
{
	struct kith_service s;

	kith_checks_run_last(o->checks, now, "");
	for (uint32_t i = 0; i < o->count; i++)
		if (is_served(o, o->all[i], &s) && !kith_is_external(&s))
			kith_checks_run_last(o->checks, now, o->all[i]->id);
}

/* --- after a drain --------------------------------------------------------------------------- */

static void recheck(struct kith_offers *o, kith_us now, struct kith_definition *d)
{
	d->resumed_at = now;
	kith_checks_recheck(o->checks, now, d->id, !kith_definition_is_server(d));
}

void kith_offers_recheck(struct kith_offers *o, kith_us now, struct kith_definition *offer)
{
	o->stirred_at = o->sockets_at = now; /* the server may have restarted */
	recheck(o, now, offer != NULL ? offer : o->host);
	for (uint32_t i = 0; offer == NULL && i < o->count; i++)
		recheck(o, now, o->all[i]);
}

const char *kith_offers_state(const struct kith_offers *o, const struct kith_definition *offer)
{
	struct kith_published p;
	struct kith_service s;

	kith_published_compose(o, offer, &p);
	if (p.def.maintenance)
		return "drained";
	if (offer->obstacle != 0)
		return "withheld";
	if (p.def.health == KITH_SERVICE_CRITICAL && !p.is_local)
		return "critical";
	return is_served(o, offer, &s) || p.is_local ? "serving" : "queued";
}

/* --- one by one ------------------------------------------------------------------------------ */

int kith_offers_put_host(struct kith_offers *o, kith_us now, const struct kith_definition *d)
{
	struct kith_definition *host = kith_definition_clone(&o->alloc, d);

	if (host == NULL || kith_checks_set(o->checks, now, "", d->checks, d->check_count) != 0) {
		kith_mem_free(&o->alloc, host);
		return KITH_ENOMEM;
	}
	if (!kith_definition_is_same(host, o->host)) {
		o->edits++;
		o->drain_revision++;
		memset(o->host_states, 0, sizeof(o->host_states));
		kith_offers_report_ignored(o, host);
	}
	kith_mem_free(&o->alloc, o->host);
	o->host = host;
	o->revision++;
	return 0;
}

static int set(struct kith_offers *o, kith_us now, const struct kith_definition *offer,
	       const struct kith_definition *d)
{
	return offer != NULL ? kith_offers_put(o, now, d, offer->origin, offer->session)
			     : kith_offers_put_host(o, now, d);
}

int kith_offers_check_put(struct kith_offers *o, kith_us now, const char *service,
			  const struct kith_check *check)
{
	const struct kith_definition *offer = kith_offers_get(o, service);
	struct kith_definition d;
	int rc;

	if (offer == NULL && service[0] != '\0')
		return KITH_ENOTFOUND;
	kith_definition_copy(&d, offer != NULL ? offer : o->host);
	rc = kith_definition_add_check(&d, check);
	return rc != 0 ? rc : set(o, now, offer, &d);
}

static bool lacks_added(const struct kith_definition *d, const struct kith_check *check)
{
	for (uint32_t i = 0; i < d->check_count; i++)
		if (strcmp(d->checks[i].id, check->id) == 0)
			return false;
	return !check->is_configured;
}

int kith_offer_inherit_checks(struct kith_definition *d, const struct kith_definition *old,
			      const char *except)
{
	int rc = 0;

	for (uint32_t i = 0; i < old->check_count && rc == 0; i++)
		if (lacks_added(d, &old->checks[i]) &&
		    (except == NULL || strncmp(old->checks[i].id, except, strlen(except)) != 0))
			rc = kith_definition_add_check(d, &old->checks[i]);
	return rc;
}

void kith_offers_on_dropped(struct kith_offers *o, kith_offers_dropped_f fn, void *ctx)
{
	o->on_dropped = fn;
	o->dropped_ctx = ctx;
}

void kith_offers_report_dropped(const struct kith_offers *o, const char *id,
				const struct kith_definition *old)
{
	const struct kith_definition *offer = kith_offers_get(o, id);

	for (uint32_t i = 0; offer != NULL && o->on_dropped != NULL && i < old->check_count; i++)
		if (lacks_added(offer, &old->checks[i]))
			o->on_dropped(o->dropped_ctx, id, old->checks[i].id);
}

int kith_offers_check_drop(struct kith_offers *o, kith_us now, const char *id)
{
	const struct kith_checked *known = kith_checks_find(o->checks, id);
	const struct kith_definition *offer;
	struct kith_definition d;
	uint32_t kept = 0;

	if (known == NULL)
		return KITH_ENOTFOUND;
	offer = kith_offers_get(o, known->service);
	kith_definition_copy(&d, offer != NULL ? offer : o->host);
	KITH_ASSERT(d.check_count <= KITH_CHECKS_MAX);
	for (uint32_t i = 0; i < d.check_count; i++)
		if (strcmp(d.checks[i].id, id) != 0)
			d.checks[kept++] = d.checks[i];
	d.check_count = kept;
	return set(o, now, offer, &d);
}
