/* SPDX-License-Identifier: ISC */
#include "api/request/change.h"
#include "base/mem.h"
#include "api/request/access.h"
#include "api/request/audit.h"
#include "api/request/reply.h"

#include <string.h>

enum { STATUS_OK = 200 };

void kith_change_set_key(struct kith_request *r)
{
	char why[160];

	if (!kith_retry_set_key(&r->retry, kith_arg_text(r, "key"), why, sizeof(why))) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
		return;
	}
	if (r->access != KITH_ACCESS_FULL)
		kith_retry_confine(&r->retry, r->caller.uid);
	kith_reply_ok(r);
	kith_reply_end(r);
}

static void step_key(struct kith_request *r)
{
	if (r->t.now < kith_retry_deadline(&r->s->retries, &r->retry, r->t.now))
		return;
	if (r->retry.stage == KITH_RETRY_STORING_RESULT)
		kith_retry_end(&r->s->retries, &r->retry);
	kith_wait_end(r);
}

static const struct kith_wait_kind key_wait = {.step = step_key};

static struct kith_retry_step refusal(struct kith_request *r, enum kith_call_error error,
				      const char *message, const char *hint)
{
	kith_retry_end(&r->s->retries, &r->retry);
	return (struct kith_retry_step){
		.action = KITH_RETRY_REFUSE, .error = error, .message = message, .hint = hint};
}

bool kith_change_only_lists(const struct kith_request *r)
{
	return r->call != NULL && r->call->lists_if_bare && kith_value_count(r->args) == 0;
}

/* A request that has waited for its key has paid before. Without a key, a heartbeat is free, and so
 * is the report of a crash, which changes no more than the end of the connection would. */
static bool is_free(const struct kith_request *r)
{
	if (r->access == KITH_ACCESS_FULL || kith_retry_is_waiting(&r->retry))
		return true;
	return r->retry.stage == KITH_RETRY_NO_KEY &&
	       (r->call->is_frequent || (strcmp(r->call->name, "kith.deregister") == 0 &&
					 kith_arg_u64(r, "exit_status", 0) != 0));
}

static uint64_t edits(const struct kith_request *r)
{
	return r->s->host.offers != NULL ? kith_offers_edits(r->s->host.offers) : 0;
}

void kith_change_compare(struct kith_request *r)
{
	r->is_unchanged = edits(r) == r->edits;
}

static bool is_among(const struct kith_request *r, const char *const *names)
{
	const char *name = r->call != NULL ? r->call->name : r->route;

	while (*names != NULL && strcmp(*names, name) != 0)
		names++;
	return *names != NULL;
}

/* These calls need no new record. The next process gets the heartbeats from the disk, so a slow
 * stop expires no TTL. */
static bool runs_in_stop(const struct kith_request *r)
{
	static const char *const always[] = {"kith.stop",
					     "kith.report",
					     "kith.respond",
					     "respond",
					     "kith.check",
					     "/v1/agent/check/pass/:id",
					     "/v1/agent/check/warn/:id",
					     "/v1/agent/check/fail/:id",
					     "/v1/agent/check/update/:id",
					     NULL};
	static const char *const leaves[] = {"kith.leave", "leave", "/v1/agent/leave", NULL};

	return kith_change_only_lists(r) || is_among(r, always) ||
	       (r->s->is_leaving && is_among(r, leaves));
}

/* Refuses a change during a stop. Released clients would never repeat two refused requests:
 * - A session's registration gets not_ready, which they take for a kithd that is down.
 * - Its deregistration gets no answer before the exit ends the connection. */
static struct kith_retry_step put_off(struct kith_request *r)
{
	static const char *const removals[] = {"kith.deregister", NULL};
	static const struct kith_wait_kind until_exit = {.step = NULL};
	const bool must_retry = r->c != NULL && kith_arg_flag(r, "session") && !r->s->is_leaving;

	if (r->c != NULL && is_among(r, removals) &&
	    (r->has_session || kith_arg_flag(r, "lasting"))) {
		kith_retry_end(&r->s->retries, &r->retry);
		kith_wait(r, &until_exit, KITH_NEVER);
		return (struct kith_retry_step){.action = KITH_RETRY_WAIT};
	}
	r->temporary = KITH_TEMPORARY_STOPPING;
	return refusal(r, must_retry ? KITH_CALL_NOT_READY : KITH_CALL_REFUSED,
		       "kithd is stopping; nothing changed", "try again when kithd is back");
}

struct kith_retry_step kith_change_admit(struct kith_request *r,
					 uint64_t (*digest)(struct kith_request *r))
{
	struct kith_retry_step step = {.action = KITH_RETRY_RUN};

	r->edits = edits(r);
	if (r->denial != NULL)
		return refusal(r, KITH_CALL_NOT_ALLOWED, r->denial, r->denial_hint);
	if (r->s->is_stopping && !runs_in_stop(r))
		return put_off(r);
	if (!is_free(r) && !kith_access_pay(r))
		return refusal(r, KITH_CALL_REFUSED, KITH_ACCESS_TOO_FAST,
			       KITH_ACCESS_TOO_FAST_HINT);
	if (r->retry.stage == KITH_RETRY_NO_KEY || kith_change_only_lists(r))
		return step;
	if (r->call != NULL && r->call->is_query)
		return refusal(r, KITH_CALL_USAGE,
			       "a query takes no idempotency key: its answers are not stored",
			       "omit the key, or send an event instead");
	step = kith_retry_begin(&r->s->retries, &r->retry, digest(r), r->t);
	if (step.action == KITH_RETRY_WAIT)
		kith_wait(r, &key_wait, KITH_NEVER);
	return step;
}

void kith_request_run(struct kith_request *r)
{
	if (r->call->needs_view &&
	    !(r->call->is_lookup && kith_wait_knows_service(r, kith_arg_text(r, "name"))) &&
	    (kith_wait_for_ready(r) || kith_reply_if_unready(r)))
		return;
	if (r->call->right == KITH_CALL_CHANGE && !r->call->is_frequent &&
	    !kith_change_only_lists(r))
		kith_audit_call(r);
	r->call->run(r);
}

enum kith_conflict kith_change_conflict(const struct kith_request *r,
					const struct kith_definition *known, enum kith_claim claim)
{
	if (known != NULL && known->origin == KITH_OFFER_CONFIGURED)
		return KITH_CONFLICT_CONFIGURED;
	if (known == NULL || claim == KITH_CLAIM_REMOVAL)
		return KITH_CONFLICT_NONE;
	if (known->origin == KITH_OFFER_REGISTERED)
		return claim == KITH_CLAIM_SESSION ? KITH_CONFLICT_PERSISTENT : KITH_CONFLICT_NONE;
	if (kith_offer_awaits_client(known) && claim == KITH_CLAIM_SESSION &&
	    (known->client_pid == r->caller.pid || !kith_offers_is_held(r->s->host.offers, known)))
		return KITH_CONFLICT_NONE;
	if (known->session != r)
		return KITH_CONFLICT_OTHER_SESSION;
	return claim == KITH_CLAIM_SESSION ? KITH_CONFLICT_NONE : KITH_CONFLICT_OWN_SESSION;
}

void kith_change_end_session(struct kith_request *r, kith_us now)
{
	if (r->has_session)
		kith_offers_session_over(r->s->host.offers, now, r);
	r->has_session = false;
}

static void answer_absent(struct kith_request *r)
{
	kith_reply_refuse(r, KITH_CALL_NOT_FOUND, "this host lists nothing under that name",
			  r->wait.is_on_disk ? "any earlier removal is stored now"
					     : "an earlier removal may not be stored yet, and a "
					       "restart would undo it; see kith status");
}

bool kith_change_repeat_removal(struct kith_request *r, enum kith_rpc_keep what)
{
	if (!r->s->is_unstored[what])
		return false;
	kith_wait_for_disk(r, what, answer_absent);
	return true;
}

void kith_change_reply_abridged(struct kith_request *r)
{
	kith_reply_ok(r);
	kith_write_key_bool(&r->w, "abridged", true);
	kith_write_key_bool(&r->w, "replayed", true);
	kith_reply_end(r);
}

void kith_request_end(struct kith_request *r, uint16_t status, struct kith_bytes reply)
{
	/* A restart may undo an unstored change, so its key must not replay a success. */
	const bool is_open = status == 0 || r->is_unstored;

	kith_wait_end(r);
	if (r->progress != NULL) {
		kith_mem_free(&r->s->host.alloc, r->progress);
		r->progress = NULL;
		r->index = 0;
	}
	kith_audit_end(r, status);
	r->is_unchanged = r->is_unstored = false;
	kith_access_settle(r, kith_status_is_refusal(status));
	if (is_open) {
		kith_retry_end(&r->s->retries, &r->retry);
	} else if (r->retry.stage == KITH_RETRY_RUNNING && r->access != KITH_ACCESS_FULL &&
		   kith_status_is_refusal(status)) {
		/* Refusals are free, so their keys must not displace those of other users. */
		kith_retry_forget(&r->s->retries, &r->retry);
	} else if (r->retry.stage == KITH_RETRY_RUNNING) {
		if (r->has_envelope && status == STATUS_OK && reply.len > KITH_RETRY_RESULT_BYTES)
			reply.len = 0; /* see kith_change_reply_abridged() */
		kith_retry_finish(&r->s->retries, &r->retry, status, reply, r->t.now);
		kith_wait(r, &key_wait, KITH_NEVER);
	}
}
