/* SPDX-License-Identifier: ISC */
#include "query/services/breaker.h"
#include "base/mem.h"
#include "base/time.h"
#include "query/codec/digest.h"
#include "query/services/directory.h"
#include "query/services/external.h"

#include <string.h>

enum {
	FAILURES_IN_ROW = 5,
	WINDOW_REPORTS_MIN = 20,
	OPEN_MIN_S = 30,
	OPEN_MAX_S = 300,
	TRIAL_S = 300,	/* a trial without a report closes the breaker */
	STABLE_S = 300, /* closed for this long, the next opening is short again */
	UNUSED_S = 3600
};

const char *kith_breaker_word(enum kith_breaker_state state)
{
	static const char *const words[] = {
#define X(upper, word) word,
		KITH_BREAKER_STATES(X)
#undef X
	};

	return words[state];
}

/* --- one breaker --- */

static void enter(struct kith_breaker *b, kith_us now, enum kith_breaker_state state,
		  uint32_t length_s, const char *reason)
{
	b->state = state;
	b->reason = reason;
	b->since = now;
	b->until = kith_us_add(now, length_s * KITH_SECOND);
	b->failures_in_row = 0;
	memset(b->window, 0, sizeof(b->window));
}

static void trip(struct kith_breaker *b, kith_us now, const char *reason)
{
	const bool was_stable = b->state == KITH_BREAKER_CLOSED &&
				kith_us_elapsed(b->since, now) >= STABLE_S * KITH_SECOND;

	b->open_s = b->open_s == 0 || was_stable ? OPEN_MIN_S : 2 * b->open_s;
	if (b->open_s > OPEN_MAX_S)
		b->open_s = OPEN_MAX_S;
	enter(b, now, KITH_BREAKER_OPEN, b->open_s, reason);
}

/* Adds a report to the window. Returns true if it has enough reports and half of them failed. */
static bool add_to_window(struct kith_breaker *b, int64_t now_s, bool has_failed)
{
	uint64_t reports = 0, failures = 0;

	for (int64_t s = now_s; s > b->last_report_s && s > now_s - KITH_BREAKER_WINDOW_S; s--)
		memset(&b->window[s % KITH_BREAKER_WINDOW_S], 0, sizeof(b->window[0]));
	b->last_report_s = now_s;
	b->window[now_s % KITH_BREAKER_WINDOW_S].reports++;
	b->window[now_s % KITH_BREAKER_WINDOW_S].failures += has_failed;
	for (int i = 0; i < KITH_BREAKER_WINDOW_S; i++) {
		reports += b->window[i].reports;
		failures += b->window[i].failures;
	}
	return reports >= WINDOW_REPORTS_MIN && 2 * failures >= reports;
}

/* An open breaker ignores outcomes: they belong to calls that began before it opened. */
static void record(struct kith_breaker *b, kith_us now, enum kith_reported outcome)
{
	const bool has_failed = outcome == KITH_REPORTED_FAIL;

	if (outcome == KITH_REPORTED_RESET) {
		b->open_s = 0;
		enter(b, now, KITH_BREAKER_CLOSED, UNUSED_S, "reset on request");
	} else if (b->state == KITH_BREAKER_TRIAL && has_failed) {
		trip(b, now, "the trial call failed");
	} else if (b->state == KITH_BREAKER_TRIAL) {
		enter(b, now, KITH_BREAKER_CLOSED, UNUSED_S, "the trial call succeeded");
	} else if (b->state == KITH_BREAKER_CLOSED) {
		b->until = kith_us_add(now, UNUSED_S * KITH_SECOND);
		b->failures_in_row = has_failed ? b->failures_in_row + 1 : 0;
		if (b->failures_in_row == FAILURES_IN_ROW)
			trip(b, now, "5 calls in a row failed");
		else if (add_to_window(b, now / KITH_SECOND, has_failed))
			trip(b, now, "half of the calls in 10 s failed");
	}
}

static struct kith_breaker_run run_of(const struct kith_service *s)
{
	return (struct kith_breaker_run){
		.place_digest = kith_digest_bytes(s->port, s->addrs),
		.health_digest = kith_digest_bytes((uint64_t)s->epoch << 8 | s->health, s->note),
		.health_since = s->health_since,
		.was_out = s->maintenance || s->health == KITH_SERVICE_CRITICAL};
}

/* Gossip may skip the record that ended a run. The same health with a later start reveals that gap.
 */
static bool is_new_run(const struct kith_breaker_run *was, const struct kith_breaker_run *is)
{
	return was->was_out || is->place_digest != was->place_digest ||
	       (is->health_digest == was->health_digest && is->health_since != was->health_since);
}

/* --- the table --- */

static int compare(const struct kith_breaker *b, const struct kith_service *s,
		   const struct kith_mid *owner)
{
	const struct kith_bytes name = {(const uint8_t *)b->name, strlen(b->name)};
	int order = kith_fold_compare(name, s->name);

	if (order == 0)
		order = memcmp(b->owner.b, owner->b, sizeof(owner->b));
	if (order == 0)
		order = strncmp(b->id, (const char *)s->id.p, s->id.len);
	return order != 0 ? order : b->id[s->id.len] != '\0';
}

/* Returns the breaker, or NULL with the position for a new one in *at. */
static struct kith_breaker *search(const struct kith_breakers *t, const struct kith_service *s,
				   uint32_t *at)
{
	const struct kith_mid owner = kith_instance_owner(s);
	uint32_t low = 0, high = t->count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;
		const int order = compare(t->all[middle], s, &owner);

		if (order == 0)
			return t->all[middle];
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*at = low;
	return NULL;
}

const struct kith_breaker *kith_breakers_find(const struct kith_breakers *t,
					      const struct kith_service *s)
{
	uint32_t at;

	return t->count > 0 ? search(t, s, &at) : NULL;
}

static void remove_at(struct kith_breakers *t, const struct kith_alloc *alloc, uint32_t at)
{
	kith_mem_free(alloc, t->all[at]);
	t->count--;
	memmove(t->all + at, t->all + at + 1, (t->count - at) * sizeof(struct kith_breaker *));
}

static bool evict(struct kith_breakers *t, const struct kith_alloc *alloc)
{
	uint32_t oldest = t->count;

	for (uint32_t i = 0; i < t->count; i++)
		if (t->all[i]->state == KITH_BREAKER_CLOSED &&
		    (oldest == t->count || t->all[i]->until < t->all[oldest]->until))
			oldest = i;
	if (oldest == t->count)
		return false;
	remove_at(t, alloc, oldest);
	t->evicted++;
	return true;
}

static struct kith_breaker *insert(struct kith_breakers *t, const struct kith_alloc *alloc,
				   const struct kith_service *s)
{
	struct kith_breaker *b = kith_mem_new(alloc, 1, sizeof(*b));
	void *all = t->all;
	uint32_t at = 0;

	if (b == NULL ||
	    !kith_mem_grow(alloc, &all, &t->room, t->count + 1, sizeof(struct kith_breaker *))) {
		kith_mem_free(alloc, b);
		return NULL;
	}
	t->all = all;
	memcpy(b->name, s->name.p, s->name.len);
	memcpy(b->id, s->id.p, s->id.len);
	if (!kith_is_external(s))
		memcpy(b->node, s->node, strnlen(s->node, KITH_NAME_MAX));
	b->owner = kith_instance_owner(s);
	(void)search(t, s, &at);
	memmove(t->all + at + 1, t->all + at, (t->count - at) * sizeof(struct kith_breaker *));
	t->all[at] = b;
	t->count++;
	return b;
}

int kith_breakers_report(struct kith_breakers *t, const struct kith_alloc *alloc, kith_us now,
			 const struct kith_service *s, enum kith_reported outcome)
{
	enum kith_breaker_state before;
	uint32_t at;
	struct kith_breaker *b = search(t, s, &at);

	if (b == NULL && t->count == KITH_BREAKERS_MAX && !evict(t, alloc))
		return KITH_EFULL;
	if (b == NULL)
		b = insert(t, alloc, s);
	if (b == NULL)
		return KITH_ENOMEM;
	before = b->state;
	if (!b->run.is_over)
		b->run = run_of(s);
	record(b, now, outcome);
	t->next_at = kith_us_min(t->next_at, b->until);
	t->reports += outcome != KITH_REPORTED_RESET;
	t->failures += outcome == KITH_REPORTED_FAIL;
	t->openings += b->state != before && b->state == KITH_BREAKER_OPEN;
	return b->state != before;
}

/* The record of an external service shows a checker's vote, and nothing about a run. */
void kith_breakers_follow(struct kith_breakers *t, const struct kith_service *s, bool is_added)
{
	uint32_t at;
	struct kith_breaker *b = t->count > 0 && !kith_is_external(s) ? search(t, s, &at) : NULL;
	struct kith_breaker_run run;

	if (b == NULL)
		return;
	run = run_of(s);
	if (run.was_out) {
		b->run.was_out = true;
	} else if (is_added || is_new_run(&b->run, &run)) {
		b->run.is_over = true;
		t->next_at = 0;
	}
}

const struct kith_breaker *kith_breakers_expire(struct kith_breakers *t,
						const struct kith_alloc *alloc, kith_us now)
{
	kith_us next_at = KITH_NEVER;

	if (now < t->next_at)
		return NULL;
	for (uint32_t i = t->count; i-- > 0;) {
		struct kith_breaker *b = t->all[i];

		if (b->run.is_over && b->state != KITH_BREAKER_CLOSED) {
			enter(b, now, KITH_BREAKER_CLOSED, 0, "the instance has started anew");
			return b;
		}
		if (now < b->until && !b->run.is_over) {
			next_at = kith_us_min(next_at, b->until);
		} else if (b->state == KITH_BREAKER_OPEN) {
			enter(b, now, KITH_BREAKER_TRIAL, TRIAL_S, "the next report decides");
			return b;
		} else if (b->state == KITH_BREAKER_TRIAL) {
			enter(b, now, KITH_BREAKER_CLOSED, UNUSED_S, "the trial got no report");
			return b;
		} else {
			remove_at(t, alloc, i);
		}
	}
	t->next_at = next_at;
	return NULL;
}

kith_us kith_breakers_deadline(const struct kith_breakers *t)
{
	return t->count > 0 ? t->next_at : KITH_NEVER;
}

void kith_breakers_fini(struct kith_breakers *t, const struct kith_alloc *alloc)
{
	for (uint32_t i = 0; i < t->count; i++)
		kith_mem_free(alloc, t->all[i]);
	kith_mem_free(alloc, t->all);
	*t = (struct kith_breakers){.all = NULL};
}
