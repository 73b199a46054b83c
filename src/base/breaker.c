/* SPDX-License-Identifier: ISC */
#include "base/breaker.h"
#include "base/time.h"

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
void kith_breaker_record(struct kith_breaker *b, kith_us now, enum kith_reported outcome)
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

void kith_breaker_advance(struct kith_breaker *b, kith_us now)
{
	if (b->run.is_over)
		enter(b, now, KITH_BREAKER_CLOSED, 0, "the instance has started anew");
	else if (b->state == KITH_BREAKER_OPEN)
		enter(b, now, KITH_BREAKER_TRIAL, TRIAL_S, "the next report decides");
	else
		enter(b, now, KITH_BREAKER_CLOSED, UNUSED_S, "the trial got no report");
}

/* Gossip may skip the record that ended a run. The same health with a later start reveals that gap. */
bool kith_breaker_is_new_run(const struct kith_breaker_run *was, const struct kith_breaker_run *is)
{
	if (is->was_out)
		return false;
	return was->was_out || is->place_digest != was->place_digest ||
	       (is->health_digest == was->health_digest && is->health_since != was->health_since);
}
