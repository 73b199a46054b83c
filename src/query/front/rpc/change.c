/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/change.h"

#include "query/codec/digest.h"
#include "query/codec/json.h"
#include "query/front/rpc/audit.h"
#include "query/front/rpc/conn.h"
#include "query/front/rpc/native.h"
#include "query/front/rpc/queries.h"
#include "query/front/rpc/reply.h"

#include <stdio.h>

void kith_change_set_key(struct kith_request *r)
{
	struct kith_bytes key = {0};
	char why[160];

	(void)kith_value_text(kith_value_get(r->args, "key"), &key);
	if (!kith_retry_set_key(&r->c->retry, key, why, sizeof(why))) {
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
		return;
	}
	kith_reply_ok(r);
	kith_reply_end(r);
}

/* Removes the first value from `rest`. Returns nil if there is none. */
static struct kith_value take_value(struct kith_tree *tree, struct kith_bytes *rest)
{
	const struct kith_tree_limits limits = {.len = KITH_RPC_BODY_MAX,
						.tokens = KITH_RPC_BODY_TOKENS,
						.depth = KITH_RPC_DEPTH_MAX};

	kith_tree_start(tree, &limits);
	if (rest->len == 0 || kith_tree_feed(tree, rest->p, rest->len) != 1)
		return (struct kith_value){.tree = NULL};
	rest->p += kith_tree_used(tree);
	rest->len -= kith_tree_used(tree);
	return kith_tree_root(tree);
}

/* Sends a stored reply under the new sequence number. Reuses the request's tree. */
static void replay(struct kith_request *r, struct kith_bytes reply)
{
	struct kith_bytes key, text = {(const uint8_t *)"", 0};
	struct kith_value_walk walk;
	struct kith_value value;
	char error[1024];

	(void)kith_value_text(kith_value_get(take_value(r->c->tree, &reply), "Error"), &text);
	snprintf(error, sizeof(error), "%.*s", (int)text.len, (const char *)text.p);
	kith_reply_head(r, error);
	if (r->call->kind == KITH_CALL_SERF) {
		kith_buf_add(&r->c->out, reply.p, reply.len);
	} else {
		walk = kith_value_walk(take_value(r->c->tree, &reply));
		kith_write_map(&r->w);
		while (kith_value_pair(&walk, &key, &value)) {
			kith_write_keyn(&r->w, (const char *)key.p, key.len);
			kith_write_value(&r->w, value);
		}
		kith_write_key_bool(&r->w, "replayed", true);
	}
	kith_reply_end(r);
}

static struct kith_retry_step refuse_key(struct kith_request *r, const char *message,
					 const char *hint)
{
	kith_retry_end(&r->s->retries, &r->c->retry);
	return (struct kith_retry_step){.action = KITH_RETRY_REFUSE,
					.error = KITH_CALL_USAGE,
					.message = message,
					.hint = hint};
}

static struct kith_retry_step apply_key(struct kith_request *r)
{
	bool is_session = false;

	if (r->c->retry.stage == KITH_RETRY_NO_KEY)
		return (struct kith_retry_step){.action = KITH_RETRY_RUN};
	if (kith_value_bool(kith_value_get(r->args, "session"), &is_session) && is_session)
		return refuse_key(r, "a session registration takes no idempotency key",
				  "it ends with its connection, so it is safe to repeat");
	if (r->call->run == kith_queries_start)
		return refuse_key(r, "a query takes no idempotency key: its answers are not stored",
				  "omit the key, or send an event instead");
	/* A retry may wait longer than the first attempt. */
	return kith_retry_begin(
		&r->s->retries, &r->c->retry,
		kith_digest_value(kith_digest_text(0, r->call->name), r->args, "wait_ms"), r->t);
}

void kith_change_run(struct kith_request *r)
{
	struct kith_retry_step step;

	/* Without arguments, kith.tags only lists the tags. */
	if (r->call->run == kith_native_tags && kith_value_count(r->args) == 0) {
		r->call->run(r);
		return;
	}
	step = apply_key(r);
	if (step.action == KITH_RETRY_RUN) {
		kith_audit_begin(r);
		r->call->run(r);
	} else if (step.action == KITH_RETRY_REPLAY) {
		replay(r, step.result);
	} else if (step.action == KITH_RETRY_REFUSE) {
		kith_reply_refuse(r, step.error, step.message, step.hint);
	}
}
