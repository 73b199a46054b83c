/* SPDX-License-Identifier: ISC */
/* The verdict of kith status. */
#include "api/state/problems.h"
#include "base/text.h"
#include "base/time.h"

#include <stdio.h>

/* A summary walks all members, so frequent queries share one. */
#define SUMMARY_REUSED_US (250 * KITH_MS)

enum { CODES_TEXT = 256 }; /* two lists and the other fields fit in one answer */

struct tally {
	uint32_t count;
	char first[200]; /* the first problem's sentence */
};

static void tally_one(struct kith_condition *, const struct kith_problem *p, void *ctx)
{
	struct tally *tally = ctx;
	struct kith_text t;

	if (p->is_note || tally->count++ > 0)
		return;
	kith_text_init(&t, tally->first, sizeof(tally->first));
	kith_text_str(&t, p->message);
}

static enum kith_call_state verdict(const struct kith_condition *s, const struct tally *tally)
{
	if (!s->view.started)
		return KITH_CALL_STATE_STARTING;
	if (s->app->is_leaving || s->self.status == KITH_STATUS_LEFT)
		return KITH_CALL_STATE_LEAVING;
	if (s->is_isolated)
		return KITH_CALL_STATE_ISOLATED;
	if (tally->count > 0)
		return KITH_CALL_STATE_DEGRADED;
	if (!kith_is_ready(s->app->host.directory))
		return KITH_CALL_STATE_JOINING;
	if (s->others == 0)
		return s->is_seed_open ? KITH_CALL_STATE_JOINING : KITH_CALL_STATE_ALONE;
	return s->view.joined ? KITH_CALL_STATE_HEALTHY : KITH_CALL_STATE_JOINING;
}

/* What stands behind the first word: "degraded - 1 member failed". */
static void message(struct kith_text *t, const struct kith_condition *s, const struct tally *tally,
		    enum kith_call_state state)
{
	static const char *const sentences[] = {
		[KITH_CALL_STATE_STARTING] = "waiting for the epoch to be stored",
		[KITH_CALL_STATE_LEAVING] = "leaving, or has left",
		[KITH_CALL_STATE_ISOLATED] =
			"more than a third of the members failed: probably cut off",
		[KITH_CALL_STATE_DEGRADED] = "",
		[KITH_CALL_STATE_JOINING] = "waiting for the first answers",
		[KITH_CALL_STATE_ALONE] = "no other member is known",
		[KITH_CALL_STATE_HEALTHY] = "",
	};
	const uint32_t failed = s->failed_here + s->overdue_here;

	if (kith_expiry_is_refused(s->app, s->self.certificate_not_after) &&
	    !s->view.clock_differs &&
	    (state == KITH_CALL_STATE_DEGRADED || state == KITH_CALL_STATE_ISOLATED)) {
		kith_text_str(t, "this host's certificate has expired");
	} else if (state == KITH_CALL_STATE_ISOLATED && s->expiries.dropped > failed) {
		kith_text_str(t, "members were dropped because their certificates have expired");
	} else if (state == KITH_CALL_STATE_ISOLATED && kith_node_lacks_hub(s->app->host.node)) {
		kith_text_str(t, "this host reaches no hub");
	} else if (state != KITH_CALL_STATE_DEGRADED) {
		kith_text_str(t, sentences[state]);
	} else if (failed > 0) {
		kith_text_u64(t, failed);
		kith_text_str(t, failed == 1 ? " member failed" : " members failed");
		kith_text_str(t, s->failed_here == 0 ? " to restart" : "");
	} else {
		kith_text_str(t, tally->first);
	}
}

enum kith_call_state kith_status_verdict(struct kith_condition *s, struct kith_text *text)
{
	struct tally tally = {.count = 0};
	enum kith_call_state state;

	kith_problems(s, tally_one, &tally);
	state = verdict(s, &tally);
	message(text, s, &tally, state);
	return state;
}

static const char *list_codes(const uint32_t counts[KITH_PROBLEM_COUNT], char out[CODES_TEXT])
{
	struct kith_text t;

	kith_text_init(&t, out, CODES_TEXT);
	for (enum kith_problem_id id = 0; id < KITH_PROBLEM_COUNT; id++) {
		if (counts[id] == 0 || t.len + 1 + strlen(kith_problem_code(id)) >= CODES_TEXT)
			continue;
		kith_text_str(&t, t.len > 0 ? " " : "");
		kith_text_str(&t, kith_problem_code(id));
	}
	return out;
}

struct kith_bytes kith_status_summary(struct kith_app *app)
{
	static const char *const words[] = {
#define X(upper, word, help) [KITH_CALL_STATE_##upper] = word,
		KITH_CALL_STATES(X)
#undef X
	};
	char faults[CODES_TEXT], notes[CODES_TEXT];
	struct kith_problem_counts counts = {0};
	struct tally tally = {.count = 0};
	struct kith_condition s;

	if (app->t.now < app->summary_until)
		return kith_bytes_of(app->summary);
	kith_condition_look(&s, app);
	kith_problems(&s, kith_problem_count, &counts);
	for (enum kith_problem_id id = 0; id < KITH_PROBLEM_COUNT; id++)
		tally.count += counts.faults[id];
	snprintf(app->summary, sizeof(app->summary), "%.16s\n%s\n%s\n%s\n%s\n%.400s\n",
		 words[verdict(&s, &tally)], app->host.build, app->host.profile,
		 list_codes(counts.faults, faults), list_codes(counts.notes, notes),
		 app->host.pending_settings != NULL ? app->host.pending_settings : "");
	app->summary_until = app->t.now + SUMMARY_REUSED_US;
	return kith_bytes_of(app->summary);
}
