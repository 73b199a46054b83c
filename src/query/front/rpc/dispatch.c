/* SPDX-License-Identifier: ISC */
#include "query/front/rpc/dispatch.h"
#include "base/check.h"
#include "query/front/rpc/change.h"
#include "query/front/rpc/reply.h"

static void start_value(struct kith_rpc_conn *c, bool is_body)
{
	struct kith_tree_limits limits = {.len = KITH_RPC_HEADER_MAX,
					  .tokens = KITH_RPC_HEADER_TOKENS,
					  .depth = KITH_RPC_DEPTH_MAX};

	if (is_body) {
		limits.len = c->has_key ? KITH_RPC_BODY_MAX : KITH_RPC_UNKNOWN_MAX;
		limits.tokens = KITH_RPC_BODY_TOKENS;
	}
	c->is_in_body = is_body;
	kith_tree_start(c->tree, &limits);
}

/* Sends an error header without a body. Closes the connection if `is_end` is set. */
static void refuse_bare(struct kith_rpc_conn *c, struct kith_rpc_time t, const char *error,
			bool is_end)
{
	struct kith_request r = kith_conn_request(c, t);

	kith_reply_head(&r, error);
	(void)kith_write_done(&r.w);
	kith_conn_end(c, r.start, NULL);
	if (is_end)
		kith_conn_shut(c);
}

static void run(struct kith_rpc_conn *c, struct kith_rpc_time t, struct kith_value args)
{
	struct kith_request r = kith_conn_request(c, t);
	char why[160];

	r.args = args;
	if (!c->has_key && c->call->right != KITH_CALL_HELLO) {
		refuse_bare(c, t, "Authentication required", false);
	} else if (kith_call_check(c->call, args, why, sizeof(why)) != 0) {
		if (c->call->kind == KITH_CALL_SERF)
			kith_conn_malformed(c);
		else
			kith_reply_refuse(&r, KITH_CALL_USAGE, why, "");
	} else if (c->kind == KITH_RPC_UNIX_LOOKING && c->call->right == KITH_CALL_CHANGE) {
		kith_reply_refuse(&r, KITH_CALL_NOT_ALLOWED, "this user has read-only access",
				  "run as root or as a member of the control group");
	} else if (c->call->right == KITH_CALL_CHANGE) {
		kith_change_run(&r);
	} else {
		c->call->run(&r);
	}
}

void kith_conn_call(struct kith_rpc_conn *c, struct kith_rpc_time t, const struct kith_call *call,
		    struct kith_bytes args)
{
	struct kith_request r;

	KITH_ASSERT(c->kind == KITH_RPC_ONCE);
	c->call = call;
	start_value(c, true);
	if (kith_tree_feed(c->tree, args.p, args.len) == 1) {
		run(c, t, kith_tree_root(c->tree));
		return;
	}
	r = kith_conn_request(c, t);
	kith_reply_refuse(&r, KITH_CALL_TOO_BIG, "there are too many arguments", "");
}

/* Returns false if the header is malformed. */
static bool read_header(struct kith_rpc_conn *c, struct kith_bytes *name)
{
	struct kith_value root = kith_tree_root(c->tree);
	struct kith_value command = kith_value_get(root, "Command");
	struct kith_value seq = kith_value_get(root, "Seq");

	*name = (struct kith_bytes){0};
	c->seq = 0;
	return kith_value_is(root, KITH_TREE_MAP) &&
	       (kith_value_is(command, KITH_TREE_NIL) || kith_value_text(command, name)) &&
	       (kith_value_is(seq, KITH_TREE_NIL) || kith_value_u64(seq, &c->seq));
}

/* Some Serf clients send {} or nil after a command that takes no body. */
static bool is_spare_body(const struct kith_rpc_conn *c)
{
	const struct kith_value v = kith_tree_root(c->tree);

	return c->call != NULL && !c->call->has_body && kith_value_count(v) == 0 &&
	       (kith_value_is(v, KITH_TREE_MAP) || kith_value_is(v, KITH_TREE_NIL));
}

static void take_header(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	struct kith_bytes name;

	if (is_spare_body(c)) {
		start_value(c, false);
		return;
	}
	if (!read_header(c, &name)) {
		kith_conn_malformed(c);
		return;
	}
	c->call = kith_call_find(name);
	if (!c->has_handshake && !kith_bytes_are(name, "handshake")) {
		refuse_bare(c, t, "Handshake required", true);
	} else if (c->call == NULL) {
		refuse_bare(c, t, "Unsupported command", true);
	} else if (c->call->has_body) {
		start_value(c, true);
	} else {
		run(c, t, (struct kith_value){.tree = NULL});
		start_value(c, false);
	}
}

/* Handles one header or body. Returns false if it is incomplete or has to wait. */
static bool take_value(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	const bool is_body = c->is_in_body;
	size_t used;
	int rc;

	rc = kith_tree_feed(c->tree, c->in.p + c->in_head, c->in.len - c->in_head);
	if (rc == 0)
		return false;
	if (rc < 0) {
		kith_conn_malformed(c);
		return false;
	}
	used = kith_tree_used(c->tree);
	if (is_body) {
		run(c, t, kith_tree_root(c->tree));
		start_value(c, false);
	} else {
		take_header(c, t);
	}
	/* A request that waits for its idempotency key stays in the input, and is parsed again. */
	if (c->retry.stage == KITH_RETRY_QUEUED || c->retry.stage == KITH_RETRY_STORING_KEY) {
		start_value(c, is_body);
		return false;
	}
	c->in_head += used;
	return true;
}

static bool is_free(const struct kith_rpc_conn *c)
{
	return !c->is_closed && !c->is_choked && c->pending == KITH_PENDING_NONE &&
	       !kith_retry_is_waiting(&c->retry);
}

void kith_conn_work(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	bool was_wanted = kith_rpc_wants_input(c);

	c->has_work = false;
	while (is_free(c) && c->in_head < c->in.len && take_value(c, t))
		;
	kith_buf_skip(&c->in, c->in_head);
	c->in_head = 0;
	kith_buf_trim(&c->in, KITH_CONN_BUFFER_KEPT);
	/* The client has stopped sending, and all its requests are answered. */
	if (c->has_eof && is_free(c))
		kith_conn_shut(c);
	if (kith_rpc_wants_input(c) != was_wanted)
		kith_conn_is_ready(c);
}

void kith_conn_resume(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	if (c->retry.stage == KITH_RETRY_STORING_RESULT)
		kith_retry_end(&c->server->retries, &c->retry);
	else
		(void)take_value(c, t);
	c->has_work = true;
	kith_conn_is_ready(c);
}

void kith_rpc_input(struct kith_rpc_conn *c, struct kith_rpc_time t, const uint8_t *buf, size_t len)
{
	c->server->t = t;
	if (c->is_closed || c->has_eof)
		return;
	kith_buf_add(&c->in, buf, len);
	if (c->in.bad)
		kith_conn_malformed(c);
	else
		kith_conn_work(c, t);
}

void kith_rpc_eof(struct kith_rpc_conn *c, struct kith_rpc_time t)
{
	c->server->t = t;
	if (c->has_eof || c->is_closed)
		return;
	kith_conn_end_session(c);
	c->has_eof = true;
	if (c->pending == KITH_PENDING_CHANGES) { /* end the long poll */
		c->pending_until = t.now;
		c->server->has_work = true;
	}
	kith_conn_work(c, t);
}
