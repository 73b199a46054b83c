/* SPDX-License-Identifier: ISC */
#include "front/rpc/dispatch.h"
#include "api/calls/native.h"
#include "codec/digest.h"
#include "codec/json.h"
#include "front/serf/serf.h"
#include "api/request/access.h"

#include <stdio.h>

enum { IPC_VERSION = 1 };

static struct kith_rpc_conn *conn_of(struct kith_request *r)
{
	return KITH_CONTAINER(r, struct kith_rpc_conn, conn.request);
}

/* --- the session --- */

/* kithd cannot verify the name, so it believes only root, who could edit the history anyway. */
static void read_sudo_user(struct kith_request *r)
{
	const struct kith_bytes name = kith_arg_text(r, "SudoUser");
	struct kith_rpc_caller *caller = &r->caller;

	if (caller->has_uid && caller->uid == 0 && name.len > 0 &&
	    name.len < sizeof(caller->sudo_user))
		memcpy(caller->sudo_user, name.p, name.len);
}

static void handshake(struct kith_request *r)
{
	int64_t version = 0;

	(void)kith_value_i64(kith_value_get(r->args, "Version"), &version);
	if (version != IPC_VERSION) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, "Unsupported IPC version", "");
	} else if (conn_of(r)->has_handshake) {
		kith_reply_refuse(r, KITH_CALL_REFUSED, "Handshake already performed", "");
	} else {
		conn_of(r)->has_handshake = true;
		read_sudo_user(r);
		kith_serf_done(r);
	}
}

/* Takes the same time wherever the texts differ. */
static bool is_key(const char *key, struct kith_bytes shown)
{
	size_t len = strlen(key);
	volatile uint8_t difference = len != shown.len;

	for (size_t i = 0; i < shown.len; i++)
		difference |= (uint8_t)(shown.p[i] ^ (uint8_t)key[len > 0 ? i % len : 0]);
	return difference == 0;
}

static void auth(struct kith_request *r)
{
	const char *key = r->s->host.auth_key ? r->s->host.auth_key : "";
	struct kith_bytes shown = {0};

	(void)kith_value_text(kith_value_get(r->args, "AuthKey"), &shown);
	if (is_key(key, shown)) {
		conn_of(r)->has_key = true;
		kith_serf_done(r);
		return;
	}
	r->s->counters.keys_wrong++;
	kith_reply_refuse(r, KITH_CALL_NOT_ALLOWED, "Invalid authentication token", "");
	kith_app_log(r->s, KITH_RPC_WARN, "rpc: a client sent a wrong key");
}

static const struct kith_call session_calls[] = {
	{.name = "handshake",
	 .right = KITH_CALL_HELLO,
	 .access = KITH_ACCESS_NONE,
	 .has_body = true,
	 .run = handshake,
	 .args = KITH_ARGS({.name = "Version", .type = KITH_ARG_INT})},
	{.name = "auth",
	 .right = KITH_CALL_HELLO,
	 .has_body = true,
	 .run = auth,
	 .args = KITH_ARGS({.name = "AuthKey", .type = KITH_ARG_TEXT})},
	{.name = NULL},
};

const struct kith_call *kith_rpc_call(struct kith_bytes name)
{
	const struct kith_call *call = kith_call_find(kith_calls, name);

	if (call == NULL)
		call = kith_call_find(kith_serf_calls, name);
	return call != NULL ? call : kith_call_find(session_calls, name);
}

/* --- replies --- */

static void begin_reply(struct kith_request *r, const char *error)
{
	kith_conn_begin(r->c, &r->w, r->seq, error);
}

static void end_reply(struct kith_request *r)
{
	struct kith_conn *c = r->c;

	kith_conn_end(c, NULL);
	if (!c->is_closed)
		kith_request_end(r, r->status,
				 (struct kith_bytes){c->out.p + c->start, c->out.len - c->start});
}

static const struct kith_front fronts[] = {
	[KITH_CALL_SERF] = {"serf", begin_reply, end_reply, kith_serf_refuse},
	[KITH_CALL_NATIVE] = {"rpc", begin_reply, end_reply, NULL},
};

/* Sends an error header without a body. Closes the connection if `is_end` is set. */
static void refuse_bare(struct kith_request *r, const char *error, bool is_end)
{
	r->front = &fronts[KITH_CALL_SERF];
	kith_reply_head(r, error);
	kith_reply_end(r);
	if (is_end)
		kith_conn_shut(r->c);
}

static void malformed(struct kith_rpc_conn *c)
{
	c->conn.request.s->counters.malformed++;
	kith_conn_shut(&c->conn);
	/* Any user can reach the application socket, and must not fill the log. */
	kith_app_log(c->conn.request.s,
		     c->conn.request.access == KITH_ACCESS_FULL ? KITH_RPC_WARN : KITH_RPC_DEBUG,
		     "rpc: a client sent malformed data; connection closed");
}

/* Removes the first value from `rest`. Returns nil if there is none. */
static struct kith_value take_stored(struct kith_tree *tree, struct kith_bytes *rest)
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

	(void)kith_value_text(kith_value_get(take_stored(conn_of(r)->tree, &reply), "Error"),
			      &text);
	snprintf(error, sizeof(error), "%.*s", (int)text.len, (const char *)text.p);
	kith_reply_head(r, error);
	if (r->call->kind == KITH_CALL_SERF) {
		kith_buf_add(&r->c->out, reply.p, reply.len);
	} else {
		walk = kith_value_walk(take_stored(conn_of(r)->tree, &reply));
		kith_write_map(&r->w);
		while (kith_value_pair(&walk, &key, &value)) {
			kith_write_keyn(&r->w, (const char *)key.p, key.len);
			kith_write_value(&r->w, value);
		}
		kith_write_key_bool(&r->w, "replayed", true);
		kith_write_end(&r->w);
	}
	kith_reply_end(r);
}

/* --- requests --- */

static struct kith_tree_limits limits_of(const struct kith_rpc_conn *c, bool is_body)
{
	struct kith_tree_limits limits = {.len = KITH_RPC_HEADER_MAX,
					  .tokens = KITH_RPC_HEADER_TOKENS,
					  .depth = KITH_RPC_DEPTH_MAX};

	if (is_body) {
		const bool is_operator = c->has_key && c->conn.request.access == KITH_ACCESS_FULL;

		limits.len = is_operator ? KITH_RPC_BODY_MAX : KITH_RPC_UNKNOWN_MAX;
		limits.tokens = KITH_RPC_BODY_TOKENS;
	}
	return limits;
}

void kith_rpc_expect(struct kith_rpc_conn *c, bool is_body)
{
	const struct kith_tree_limits limits = limits_of(c, is_body);

	c->is_in_body = is_body;
	kith_tree_start(c->tree, &limits);
}

/* Only a body gets this answer, since a header that cannot be read has no Seq. */
static void refuse_size(struct kith_rpc_conn *c)
{
	const struct kith_tree_limits limits = limits_of(c, true);
	char error[160];

	snprintf(error, sizeof(error),
		 "the request is too large: send at most %u bytes, %u values and %u levels",
		 (unsigned)limits.len, (unsigned)limits.tokens, (unsigned)limits.depth);
	refuse_bare(&c->conn.request, error, false);
}

/* A retry may wait longer than the first attempt. */
static uint64_t digest(struct kith_request *r)
{
	/* The command of 2.1.0 sends the same operand only as the id, and its keys must stay valid. */
	const bool repeats_id = kith_call_arg(r->call, kith_bytes_of("ids")) != NULL &&
				kith_arg_text(r, "id").p != NULL &&
				kith_bytes_equal(kith_arg_text(r, "id"), kith_arg_text(r, "name"));

	return kith_digest_value(kith_digest_text(0, r->call->name), r->args,
				 repeats_id ? "name" : "wait_ms");
}

static void run(struct kith_rpc_conn *c, struct kith_value args)
{
	struct kith_request *r = &c->conn.request;
	struct kith_retry_step step = {.action = KITH_RETRY_RUN};
	char why[160];

	r->args = args;
	r->front = &fronts[r->call->kind];
	if (!c->has_key && r->call->right != KITH_CALL_HELLO) {
		refuse_bare(r, "Authentication required", false);
		return;
	}
	if (c->is_anonymous) {
		r->denial = r->call->kind == KITH_CALL_NATIVE && !kith_change_only_lists(r)
				    ? "kith's own changes over TCP need an RPC key"
				    : NULL;
		r->denial_hint = "use the control socket, or set rpc.auth-key-file";
	}
	if (!kith_access_admit(r))
		return;
	if (kith_call_check(r->call, args, why, sizeof(why)) != 0) {
		if (r->call->kind == KITH_CALL_SERF)
			malformed(c);
		else
			kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
		return;
	}
	if (r->call->right == KITH_CALL_CHANGE)
		step = kith_change_admit(r, digest);
	if (step.action == KITH_RETRY_RUN)
		kith_request_run(r);
	else if (step.action == KITH_RETRY_REPLAY && step.result.len == 0 &&
		 r->call->kind == KITH_CALL_NATIVE)
		kith_change_reply_abridged(r);
	else if (step.action == KITH_RETRY_REPLAY)
		replay(r, step.result);
	else if (step.action == KITH_RETRY_REFUSE)
		kith_reply_refuse(r, step.error, step.message, step.hint);
}

/* Returns false if the header is malformed. */
static bool read_header(struct kith_rpc_conn *c, struct kith_bytes *name)
{
	struct kith_value root = kith_tree_root(c->tree);
	struct kith_value command = kith_value_get(root, "Command");
	struct kith_value seq = kith_value_get(root, "Seq");

	*name = (struct kith_bytes){0};
	c->conn.request.seq = 0;
	return kith_value_is(root, KITH_TREE_MAP) &&
	       (kith_value_is(command, KITH_TREE_NIL) || kith_value_text(command, name)) &&
	       (kith_value_is(seq, KITH_TREE_NIL) || kith_value_u64(seq, &c->conn.request.seq));
}

/* Some Serf clients send {} or nil after a command that takes no body. */
static bool is_spare_body(const struct kith_rpc_conn *c)
{
	const struct kith_request *r = &c->conn.request;
	const struct kith_value v = kith_tree_root(c->tree);

	return r->call != NULL && !r->call->has_body && kith_value_count(v) == 0 &&
	       (kith_value_is(v, KITH_TREE_MAP) || kith_value_is(v, KITH_TREE_NIL));
}

static void take_header(struct kith_rpc_conn *c)
{
	struct kith_request *r = &c->conn.request;
	struct kith_bytes name;

	if (is_spare_body(c)) {
		kith_rpc_expect(c, false);
		return;
	}
	if (!read_header(c, &name)) {
		malformed(c);
		return;
	}
	r->call = kith_rpc_call(name);
	if (!c->has_handshake && !kith_bytes_are(name, "handshake")) {
		refuse_bare(r, "Handshake required", true);
	} else if (r->call == NULL) {
		refuse_bare(r, "Unsupported command", true);
	} else if (r->call->has_body) {
		kith_rpc_expect(c, true);
	} else {
		run(c, (struct kith_value){.tree = NULL});
		kith_rpc_expect(c, false);
	}
}

/* Handles one header or body. Returns false if it is incomplete or has to wait. */
static bool take_value(struct kith_rpc_conn *c)
{
	const struct kith_request *r = &c->conn.request;
	const bool is_body = c->is_in_body;
	size_t used;
	int rc;

	rc = kith_tree_feed(c->tree, c->in.p + c->in_head, c->in.len - c->in_head);
	if (rc == 0)
		return false;
	if (rc < 0) {
		if (rc == KITH_ETOOBIG && is_body)
			refuse_size(c);
		malformed(c);
		return false;
	}
	used = kith_tree_used(c->tree);
	if (is_body) {
		run(c, kith_tree_root(c->tree));
		kith_rpc_expect(c, false);
	} else {
		take_header(c);
	}
	/* A request that waits for readiness or its key stays in the input, and is parsed again. */
	if (r->was_held || r->retry.stage == KITH_RETRY_QUEUED ||
	    r->retry.stage == KITH_RETRY_STORING_KEY) {
		kith_rpc_expect(c, is_body);
		return false;
	}
	c->in_head += used;
	return true;
}

static bool is_free(const struct kith_rpc_conn *c)
{
	return !c->conn.is_closed && !c->conn.is_choked && c->conn.request.wait.kind == NULL;
}

static void work(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	const bool was_wanted = kith_rpc_wants_input(c);

	c->conn.request.t = t;
	while (is_free(c) && c->in_head < c->in.len && take_value(c))
		;
	kith_buf_skip(&c->in, c->in_head);
	c->in_head = 0;
	kith_buf_trim(&c->in, KITH_CONN_BUFFER_KEPT);
	/* The client has stopped sending, and all its requests are answered. */
	if (c->has_eof && is_free(c))
		kith_conn_shut(&c->conn);
	if (is_free(c))
		kith_list_remove(&c->conn.in_stalled);
	else if (!kith_list_has(&c->conn.in_stalled))
		kith_list_append(&c->conn.conns->stalled, &c->conn.in_stalled);
	if (kith_rpc_wants_input(c) != was_wanted)
		kith_conn_is_ready(&c->conn);
}

void kith_rpc_resume(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	if (!kith_list_has(&c->conn.in_stalled) || !is_free(c))
		return;
	kith_conn_is_ready(&c->conn);
	work(c, t);
}

bool kith_rpc_wants_input(const struct kith_rpc_conn *c)
{
	const struct kith_wait_kind *wait = c->conn.request.wait.kind;

	/* A long wait reads on, to notice a client that is gone; but no second request ahead. */
	return !c->conn.is_closed && !c->has_eof && !c->conn.is_choked &&
	       (wait == NULL || (wait->is_poll && c->in.len == 0));
}

void kith_rpc_input(struct kith_rpc_conn *c, struct kith_rpc_time t, const uint8_t *buf, size_t len)
{
	c->conn.request.s->t = t;
	if (c->conn.is_closed || c->has_eof)
		return;
	kith_buf_add(&c->in, buf, len);
	if (c->in.bad)
		malformed(c);
	else
		work(c, t);
}

void kith_rpc_eof(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	struct kith_wait *wait = &c->conn.request.wait;

	c->conn.request.s->t = t;
	if (c->has_eof || c->conn.is_closed)
		return;
	kith_conn_end_session(&c->conn);
	c->has_eof = true;
	if (wait->kind != NULL && wait->kind->is_poll)
		wait->until = t.now;
	work(c, t);
}
