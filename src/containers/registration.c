/* SPDX-License-Identifier: ISC */
#include "containers/registration.h"

#include <stdio.h>
#include <string.h>

/* kithd's history records each refusal, so the retries slow down. */
enum { PAUSE_MS = 500, RETRY_FIRST_MS = 5000, RETRY_LAST_MS = 600'000 };

static struct kith_step wait_until(int64_t due_ms)
{
	return (struct kith_step){.kind = KITH_STEP_WAIT, .due_ms = due_ms};
}

static struct kith_step unwanted_step(const struct kith_registration *r, struct kith_wish wish)
{
	if (r->holder != KITH_HOLDER_ENGINE)
		return (struct kith_step){.kind = KITH_STEP_FORGET};
	if (!wish.may_remove)
		return wait_until(INT64_MAX);
	return (struct kith_step){.kind = KITH_STEP_DEREGISTER, .is_urgent = r->is_passing};
}

struct kith_step kith_registration_step(const struct kith_registration *r, struct kith_wish wish,
					int64_t now_ms)
{
	const bool is_refused = r->refusal[0] != '\0', is_own = r->holder == KITH_HOLDER_ENGINE;
	const char *note = is_refused ? r->refusal : wish.note;
	const int64_t retry_at_ms = is_refused ? r->retry_at_ms : INT64_MAX;

	if (r->holder == KITH_HOLDER_UNKNOWN)
		return (struct kith_step){.kind = KITH_STEP_AUDIT};
	/* A new definition inherits the health, so worse health goes first. */
	if (wish.is_wanted && is_own && r->is_passing && note != NULL && *note != '\0')
		return (struct kith_step){
			.kind = KITH_STEP_REPORT, .is_urgent = true, .note = note};
	if (now_ms < r->paused_until_ms)
		return wait_until(r->paused_until_ms);
	if (!wish.is_wanted)
		return unwanted_step(r, wish);
	if (r->holder == KITH_HOLDER_OTHER || note == NULL)
		return wait_until(INT64_MAX);
	if (is_refused ? now_ms >= retry_at_ms : r->sent != KITH_SENT_FULL)
		return (struct kith_step){.kind = KITH_STEP_REGISTER};
	if (r->sent == KITH_SENT_NOTHING)
		return (struct kith_step){.kind = KITH_STEP_REGISTER_BARE};
	if (now_ms >= r->renew_at_ms || strcmp(note, r->note) != 0)
		return (struct kith_step){.kind = KITH_STEP_REPORT, .note = note};
	return wait_until(retry_at_ms < r->renew_at_ms ? retry_at_ms : r->renew_at_ms);
}

void kith_registration_begin(struct kith_registration *r, struct kith_step step, int64_t now_ms)
{
	if (step.kind == KITH_STEP_REGISTER) {
		r->sent = KITH_SENT_FULL;
	} else if (step.kind == KITH_STEP_REGISTER_BARE) {
		r->sent = KITH_SENT_BARE;
	} else if (step.kind == KITH_STEP_REPORT) {
		snprintf(r->note, sizeof(r->note), "%s", step.note);
		r->is_passing = step.note[0] == '\0';
		r->renew_at_ms = now_ms + KITH_CONTAINER_RENEW_MS;
	}
}

void kith_registration_succeed(struct kith_registration *r, enum kith_step_kind kind)
{
	if (kind == KITH_STEP_DEREGISTER)
		*r = (struct kith_registration){.holder = KITH_HOLDER_NONE};
	if (kind != KITH_STEP_REGISTER && kind != KITH_STEP_REGISTER_BARE)
		return;
	r->holder = KITH_HOLDER_ENGINE;
	r->renew_at_ms = 0;
	if (kind == KITH_STEP_REGISTER)
		r->refusal[0] = '\0';
}

void kith_registration_fail(struct kith_registration *r, enum kith_step_kind kind,
			    const char *message, int64_t now_ms)
{
	const bool was_bare = r->refusal[0] != '\0' && r->holder == KITH_HOLDER_ENGINE;

	if (kind == KITH_STEP_REGISTER && message != NULL) {
		/* If the arguments changed meanwhile, the refusal is not about them. */
		if (r->sent != KITH_SENT_FULL)
			return;
		snprintf(r->refusal, sizeof(r->refusal), "%s", message);
		r->retry_gap_ms = r->retry_gap_ms == 0			? RETRY_FIRST_MS
				  : r->retry_gap_ms < RETRY_LAST_MS / 2 ? 2 * r->retry_gap_ms
									: RETRY_LAST_MS;
		r->retry_at_ms = now_ms + r->retry_gap_ms;
		r->sent = was_bare ? KITH_SENT_BARE : KITH_SENT_NOTHING;
		return;
	}
	r->paused_until_ms = now_ms + PAUSE_MS;
	if (kind == KITH_STEP_REGISTER_BARE && message != NULL)
		r->paused_until_ms = r->retry_at_ms;
	if (kind == KITH_STEP_REGISTER || kind == KITH_STEP_REGISTER_BARE)
		r->sent = KITH_SENT_NOTHING;
	else
		r->holder = KITH_HOLDER_UNKNOWN;
	r->renew_at_ms = 0;
}

void kith_registration_audit(struct kith_registration *r, enum kith_holder holder, bool is_passing)
{
	if (holder != KITH_HOLDER_ENGINE)
		r->sent = KITH_SENT_NOTHING;
	if (is_passing != r->is_passing) /* as after an undrain */
		r->renew_at_ms = 0;
	r->holder = holder;
	r->is_passing = is_passing;
}

void kith_registration_redefine(struct kith_registration *r)
{
	r->sent = KITH_SENT_NOTHING;
	r->refusal[0] = '\0';
	r->retry_gap_ms = r->paused_until_ms = 0;
}
