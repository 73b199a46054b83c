/* SPDX-License-Identifier: ISC */
#include "registry/checks.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/time.h"
#include "registry/checks_in.h"

#include <string.h>

struct kith_checks *kith_checks_new(const struct kith_alloc *alloc, const uint8_t seed[16])
{
	struct kith_checks *c = kith_mem_new(alloc, 1, sizeof(*c));

	if (c == NULL)
		return NULL;
	c->alloc = *alloc;
	c->deadline = KITH_NEVER;
	kith_rng_init(&c->rng, seed);
	return c;
}

static void free_entries(const struct kith_checks *c, struct entry *entries, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		kith_mem_free(&c->alloc, entries[i].output);
	kith_mem_free(&c->alloc, entries);
}

static void free_group(const struct kith_checks *c, struct group *g)
{
	free_entries(c, g->entries, g->count);
	kith_mem_free(&c->alloc, g);
}

void kith_checks_free(struct kith_checks **out)
{
	struct kith_checks *c = *out;
	struct kith_alloc alloc;

	if (c == NULL)
		return;
	alloc = c->alloc;
	for (uint32_t i = 0; i < c->count; i++)
		free_group(c, c->all[i]);
	kith_mem_free(&alloc, c->all);
	kith_mem_free(&alloc, c);
	*out = NULL;
}

void kith_checks_set_deadline(struct kith_checks *c)
{
	c->deadline = KITH_NEVER;
	for (uint32_t g = 0; g < c->count; g++) {
		c->deadline = kith_us_min(c->deadline, c->all[g]->held_until);
		for (uint32_t i = 0; i < c->all[g]->count; i++) {
			const struct entry *e = &c->all[g]->entries[i];
			const kith_us at = is_ttl(e) ? kith_ttl_deadline(c, e) : e->due;

			c->deadline = kith_us_min(c->deadline, at);
		}
	}
}

/* --- which there are ------------------------------------------------------------------------- */

static kith_us some_of(struct kith_checks *c, kith_us span)
{
	return kith_rng_below(&c->rng, (uint32_t)(span / KITH_MS) + 1) * KITH_MS;
}

static void begin_entry(struct kith_checks *c, struct entry *e, kith_us now, const struct kith_check *check)
{
	*e = (struct entry){.shown = {.check = *check, .health = check->initial, .since = now,
				      .output = KITH_CHECKS_UNCHECKED, .believed = now}};
	e->begun_at = e->awake_at = now;
	e->due = check->kind == KITH_CHECK_TTL
			 ? kith_us_add(now, interval_of(e))
			 : kith_us_add(now, some_of(c, kith_us_min(interval_of(e), KITH_CHECKS_FIRST)));
	if (kith_check_sets_tag(check)) /* after a restart, the role may have moved */
		e->due = now;
}

/* What is known of a check stays until its next result, also when it is made otherwise now: else each
 * edit would take its service out of the answers for a moment. */
static void take_over(struct entry *e, struct entry *old)
{
	const struct entry begun = *e;

	if (old->has_lapsed && !old->shown.is_known && !e->shown.check.is_restored &&
	    !e->shown.check.is_configured)
		return; /* the server has started and registers the check again */
	*e = *old;
	old->output = NULL;
	if (kith_check_is_same(&begun.shown.check, &old->shown.check))
		return;
	e->shown.check = begun.shown.check;
	e->due = begun.due;
	e->begun_at = e->awake_at = begun.begun_at;
	e->shown.has_passed = false;
	e->token = 0; /* what runs is the former one */
	e->row = 0;
}

static void fill_group(struct kith_checks *c, struct group *g, kith_us now, struct entry *entries,
		       const struct kith_check *checks, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		begin_entry(c, &entries[i], now, &checks[i]);
		for (uint32_t k = 0; k < g->count; k++) {
			const struct kith_check *old = &g->entries[k].shown.check;

			if (old->kind == checks[i].kind && strcmp(old->id, checks[i].id) == 0 &&
			    strcmp(old->tag, checks[i].tag) == 0) {
				take_over(&entries[i], &g->entries[k]);
				break;
			}
		}
		entries[i].shown.service = g->service;
	}
	free_entries(c, g->entries, g->count);
	g->entries = entries;
	g->count = count;
}

static struct group *add_group(struct kith_checks *c, uint32_t place, const char *service)
{
	struct group *g = kith_mem_new(&c->alloc, 1, sizeof(*g));
	void *all = c->all;

	if (g == NULL || !kith_mem_grow(&c->alloc, &all, &c->room, c->count + 1, sizeof(struct group *))) {
		kith_mem_free(&c->alloc, g);
		return NULL;
	}
	c->all = all;
	memmove(&c->all[place + 1], &c->all[place], (c->count - place) * sizeof(c->all[0]));
	c->all[place] = g;
	c->count++;
	memcpy(g->service, service, strlen(service) + 1);
	return g;
}

static void drop_group(struct kith_checks *c, uint32_t place)
{
	free_group(c, c->all[place]);
	c->count--;
	memmove(&c->all[place], &c->all[place + 1], (c->count - place) * sizeof(c->all[0]));
	c->dropped = ++c->revision;
}

int kith_checks_set(struct kith_checks *c, kith_us now, const char *service,
		    const struct kith_check *checks, uint32_t count)
{
	bool is_there;
	const uint32_t place = kith_checks_place(c, service, &is_there);
	struct group *g = is_there ? c->all[place] : NULL;
	struct entry *entries;

	KITH_ASSERT(count <= KITH_CHECKS_MAX && strlen(service) <= KITH_SERVICE_ID_MAX);
	if (count == 0) {
		if (is_there)
			drop_group(c, place);
		kith_checks_set_deadline(c);
		return 0;
	}
	entries = kith_mem_new(&c->alloc, count, sizeof(*entries));
	if (entries != NULL && !is_there)
		g = add_group(c, place, service);
	if (entries == NULL || g == NULL) {
		kith_mem_free(&c->alloc, entries);
		return KITH_ENOMEM;
	}
	fill_group(c, g, now, entries, checks, count);
	if (is_there)
		kith_checks_judge(c, g, now);
	else
		kith_checks_set_verdict(c, g, now);
	kith_checks_set_deadline(c);
	return 0;
}

void kith_checks_forget(struct kith_checks *c, struct group *g, struct entry *e, kith_us now)
{
	const struct kith_check check = e->shown.check;

	kith_mem_free(&c->alloc, e->output);
	begin_entry(c, e, now, &check);
	e->shown.service = g->service;
	e->shown.health = KITH_SERVICE_CRITICAL;
	e->shown.needs_pass = true;
	if (!is_ttl(e))
		e->due = now;
	g->is_rechecked = true;
	g->verdict.since = now;
}

void kith_checks_recheck(struct kith_checks *c, kith_us now, const char *service, bool keeps_reports)
{
	struct group *g = kith_checks_group(c, service);

	if (g == NULL)
		return;
	for (struct entry *e = g->entries; e < g->entries + g->count; e++)
		if (!is_ttl(e) || (!keeps_reports && e->shown.health != KITH_SERVICE_CRITICAL))
			kith_checks_forget(c, g, e, now);
	g->is_rechecked = true;
	kith_checks_set_verdict(c, g, now);
	kith_checks_set_deadline(c);
}

void kith_checks_hurry(struct kith_checks *c, kith_us now, const char *service)
{
	struct group *g = kith_checks_group(c, service);

	for (uint32_t i = 0; g != NULL && i < g->count; i++) {
		struct entry *e = &g->entries[i];

		if (is_ttl(e))
			continue;
		e->begun_at = now;
		e->shown.has_passed = false;
		if (e->token == 0)
			e->due = now;
	}
	kith_checks_set_deadline(c);
}

/* --- results --------------------------------------------------------------------------------- */

/* A NUL becomes a blank. Without memory the former one stays. */
void kith_checks_set_output(struct kith_checks *c, struct entry *e, struct kith_bytes output)
{
	size_t len = output.len;
	char *copy;

	if (len > KITH_CHECK_OUTPUT_MAX)
		for (len = KITH_CHECK_OUTPUT_MAX; len > 0 && (output.p[len] & 0xC0) == 0x80;)
			len--;
	copy = kith_mem_bytes(&c->alloc, len + 1);
	if (copy == NULL)
		return;
	for (size_t i = 0; i < len; i++)
		copy[i] = (char)(output.p[i] != '\0' ? output.p[i] : ' ');
	copy[len] = '\0';
	kith_mem_free(&c->alloc, e->output);
	e->output = copy;
	e->shown.output = copy;
}

/* One result among others: it counts when as many in a row say better, or worse, as the check wants. */
static void weigh(struct entry *e, kith_us now, enum kith_service_health health)
{
	const bool is_better = health < e->shown.health;

	if (health == e->shown.health || is_better != e->is_better)
		e->row = 0;
	e->is_better = is_better;
	e->shown.is_known = e->shown.is_known || health == e->shown.health;
	if (health != e->shown.health &&
	    ++e->row >= (is_better ? e->shown.check.passes : e->shown.check.failures)) {
		set_health(e, now, health);
	} else if (!is_better && e->row > 0 && e->row == e->shown.check.warn_after) {
		set_health(e, now, KITH_SERVICE_WARNING);
		/* The same failures go on counting towards critical. */
		e->row = e->shown.check.warn_after;
	}
}

/* Up to a tenth early, so that those that began together do not stay so; and a slow one leaves its target
 * some rest. */
static kith_us next_due(struct kith_checks *c, const struct entry *e, kith_us now)
{
	const kith_us interval = interval_of(e);

	return kith_us_max(kith_us_add(e->started, interval - some_of(c, interval / 10)),
			   kith_us_add(now, interval / 10));
}

/* A service that is starting should not wait for a whole interval. The gap grows with the wait, so a dead
 * service soon costs no more than a healthy one. A deployment waits for an undrain, so all of its passes
 * come at this pace. */
static kith_us retry_gap_us(const struct entry *e, kith_us now)
{
	return kith_us_max(KITH_CHECKS_FIRST, kith_us_elapsed(e->begun_at, now) / 8);
}

static void retry_until_passed(struct entry *e, kith_us now)
{
	if (!e->shown.has_passed || e->shown.needs_pass)
		e->due = kith_us_min(e->due, kith_us_add(now, retry_gap_us(e, now)));
}

/* A standby is as good as a primary, so any result that settles the tag ends the wait for a pass. The
 * tag outlives only a short restart of kithd. */
static void take_tag_result(struct kith_checks *c, struct entry *e, kith_us now, bool has_passed)
{
	const bool is_current = e->started >= e->begun_at;

	weigh(e, now, has_passed ? KITH_SERVICE_PASSING : KITH_SERVICE_CRITICAL);
	e->shown.has_passed |= is_current && e->row == 0;
	e->shown.needs_pass &= !e->shown.has_passed;
	e->due = is_current ? next_due(c, e, now) : now;
	e->shown.believed = kith_us_add(e->due, KITH_CHECKS_TAG_BELIEVED);
	retry_until_passed(e, now);
}

static void take_result(struct kith_checks *c, struct entry *e, kith_us now,
			enum kith_service_health health)
{
	c->counted[e->shown.check.kind][health]++;
	if (e->is_last && health == KITH_SERVICE_CRITICAL)
		set_health(e, now, health);
	else
		weigh(e, now, health);
	e->due = next_due(c, e, now);
	e->shown.believed = kith_us_add(e->due, KITH_CHECKS_BELIEVED);
	if (e->started < e->begun_at) /* it was under way at an undrain */
		e->due = now;
	else
		e->shown.has_passed |= health != KITH_SERVICE_CRITICAL;
	if (e->shown.health == KITH_SERVICE_CRITICAL) /* else failures would reach their threshold early */
		retry_until_passed(e, now);
}

/* A check that hides its errors denies the role of a dead server too. A server that is starting may
 * answer before its health check passes, so that denial is soon asked for again. */
static void take_denial(struct kith_checks *c, struct group *of, struct entry *e, kith_us now,
			bool is_denial)
{
	const bool is_denied = is_denial && of->verdict.health != KITH_SERVICE_CRITICAL;

	if (is_denial && !is_denied)
		e->due = kith_us_min(e->due, kith_us_add(now, retry_gap_us(e, now)));
	if (is_denied != e->shown.is_denied)
		of->revision = ++c->revision;
	e->shown.is_denied = is_denied;
}

static void end_run(struct kith_checks *c, kith_us now, uint64_t token, enum kith_service_health health,
		    struct kith_bytes output, bool is_denial)
{
	struct group *of;
	struct entry *e = kith_checks_entry(c, NULL, token, &of);
	const bool needed_pass = e != NULL && e->shown.needs_pass;

	KITH_ASSERT(token != 0);
	if (e == NULL)
		return;
	e->token = 0;
	kith_checks_set_output(c, e, output);
	if (kith_check_sets_tag(&e->shown.check))
		take_tag_result(c, e, now, health == KITH_SERVICE_PASSING);
	else
		take_result(c, e, now, health);
	/* A yes that check.passes does not count yet leaves the no standing. */
	if (kith_check_sets_tag(&e->shown.check) && e->row == 0)
		take_denial(c, of, e, now, is_denial);
	e->is_last = false;
	if (needed_pass && !e->shown.needs_pass)
		of->is_unsaved = c->has_unsaved = true;
	kith_checks_judge(c, of, now);
	kith_checks_set_deadline(c);
}

void kith_checks_result(struct kith_checks *c, kith_us now, uint64_t token,
			enum kith_service_health health, struct kith_bytes output)
{
	end_run(c, now, token, health, output, false);
}

void kith_checks_denial(struct kith_checks *c, kith_us now, uint64_t token,
			enum kith_service_health health, struct kith_bytes output)
{
	end_run(c, now, token, health, output, true);
}

/* Only a check that is critical already is repeated, so no repeat counts towards its failures. A relapse
 * is not, because the repeats would catch each short life of a server that keeps crashing. */
void kith_checks_refusal(struct kith_checks *c, kith_us now, uint64_t token, struct kith_bytes output)
{
	struct group *of;
	struct entry *e = kith_checks_entry(c, NULL, token, &of);

	end_run(c, now, token, KITH_SERVICE_CRITICAL, output, false);
	if (e == NULL || e->shown.health != KITH_SERVICE_CRITICAL)
		return;
	if (e->shown.since > kith_us_max(e->begun_at, e->refused_since)) {
		e->is_relapse = e->refused_since != 0 &&
				e->shown.since - e->refused_since < KITH_CHECKS_RELAPSE_WITHIN;
		e->refused_since = e->shown.since;
	}
	if (e->is_relapse || kith_us_elapsed(e->shown.since, now) >= KITH_CHECKS_REFUSED_FOR)
		return;
	e->due = kith_us_min(e->due, kith_us_add(now, KITH_CHECKS_FIRST));
	kith_checks_set_deadline(c);
}

bool kith_checks_refresh(struct kith_checks *c, kith_us now, const char *id, kith_us since)
{
	struct group *of;
	struct entry *e = kith_checks_entry(c, id, 0, &of);

	if (e == NULL || e->token != 0)
		return false;
	if (e->started >= since)
		return true;
	e->due = now;
	kith_checks_set_deadline(c);
	return false;
}

void kith_checks_skip(struct kith_checks *c, kith_us now, uint64_t token)
{
	struct group *of;
	struct entry *e = kith_checks_entry(c, NULL, token, &of);

	KITH_ASSERT(token != 0);
	if (e == NULL)
		return;
	e->token = 0;
	e->is_last = false;
	e->due = next_due(c, e, now);
	retry_until_passed(e, now);
	kith_checks_set_deadline(c);
}

void kith_checks_run_last(struct kith_checks *c, kith_us now, const char *service)
{
	bool is_there;
	const uint32_t place = kith_checks_place(c, service, &is_there);

	for (uint32_t i = 0; is_there && i < c->all[place]->count; i++) {
		struct entry *e = &c->all[place]->entries[i];

		e->is_last = e->shown.check.kind != KITH_CHECK_TTL &&
			     e->shown.health != KITH_SERVICE_CRITICAL;
		if (e->is_last && e->token == 0)
			e->due = now;
	}
	kith_checks_set_deadline(c);
}

bool kith_checks_await_last(const struct kith_checks *c)
{
	for (uint32_t g = 0; g < c->count; g++)
		for (uint32_t i = 0; i < c->all[g]->count; i++)
			if (c->all[g]->entries[i].is_last)
				return true;
	return false;
}

/* --- time ------------------------------------------------------------------------------------ */

bool kith_checks_next(struct kith_checks *c, kith_us now, struct kith_check_run *run)
{
	if (now < c->deadline)
		return false;
	for (uint32_t g = 0; g < c->count; g++) {
		for (uint32_t i = 0; i < c->all[g]->count; i++) {
			struct entry *e = &c->all[g]->entries[i];

			if (now < e->due || e->shown.check.kind == KITH_CHECK_TTL)
				continue;
			e->token = ++c->last_token;
			e->started = now;
			e->due = KITH_NEVER;
			*run = (struct kith_check_run){.token = e->token, .check = &e->shown.check};
			kith_checks_set_deadline(c);
			return true;
		}
	}
	return false;
}

void kith_checks_tick(struct kith_checks *c, kith_us now)
{
	if (now < c->deadline)
		return;
	for (uint32_t g = 0; g < c->count; g++) {
		for (uint32_t i = 0; i < c->all[g]->count; i++)
			if (is_ttl(&c->all[g]->entries[i]))
				kith_ttl_tick(c, c->all[g], &c->all[g]->entries[i], now);
		kith_checks_judge(c, c->all[g], now);
	}
	kith_checks_set_deadline(c);
}

kith_us kith_checks_deadline(const struct kith_checks *c)
{
	return c->deadline;
}
