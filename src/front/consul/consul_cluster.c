/* SPDX-License-Identifier: ISC */
/* Consul's reload, join, leave and force-leave. Each runs a row of the table of calls. */
#include "api/calls/native.h"
#include "base/text.h"
#include "front/consul/consul.h"
#include "front/consul/consul_route.h"
#include "front/http/http_native.h"

enum { STATUS_OK = 200, STATUS_ERROR = 500, STATUS_TIMEOUT = 504 };

static void begin_reply(struct kith_request *r, const char *)
{
	struct kith_http_call *c = kith_http_call_of(r);

	kith_http_answer(c, 0, NULL);
	kith_write_init(&r->w, &kith_form_msgpack, &c->body);
}

static void add_part(struct kith_text *t, const char *separator, struct kith_value part)
{
	struct kith_bytes text;

	if (!kith_value_text(part, &text) || text.len == 0)
		return;
	kith_text_str(t, separator);
	kith_text_mem(t, (const char *)text.p, text.len);
}

/* Writes the error of the call's envelope as one line. */
static void explain(struct kith_http_call *c, struct kith_text *t)
{
	const struct kith_tree_limits limits = {.len = KITH_RPC_BODY_MAX,
						.tokens = KITH_RPC_BODY_TOKENS,
						.depth = KITH_RPC_DEPTH_MAX};
	struct kith_tree *tree = kith_tree_new(c->body.alloc);
	struct kith_value_walk seeds;
	struct kith_value error, seed;

	if (tree != NULL)
		kith_tree_start(tree, &limits);
	if (tree == NULL || kith_tree_feed(tree, c->body.p, c->body.len) != 1) {
		kith_text_str(t, kith_strerror(KITH_ENOMEM));
		kith_tree_free(&tree);
		return;
	}
	error = kith_value_get(kith_tree_root(tree), "error");
	seeds = kith_value_walk(kith_value_get(kith_tree_root(tree), "seeds"));
	add_part(t, "", kith_value_get(error, "message"));
	while (kith_value_next(&seeds, &seed))
		add_part(t, ": ", kith_value_get(seed, "message"));
	add_part(t, "; ", kith_value_get(error, "hint"));
	kith_tree_free(&tree);
}

/* Consul answers every failure with 500. A timeout keeps its status: the outcome is unknown. */
static void end_reply(struct kith_request *r)
{
	struct kith_http_call *c = kith_http_call_of(r);
	char message[1024];
	struct kith_text t;

	c->t = r->t;
	if (r->status == STATUS_OK) {
		kith_http_answer(c, STATUS_OK, NULL);
		return;
	}
	kith_text_init(&t, message, sizeof(message));
	explain(c, &t);
	kith_http_say(c, r->status == STATUS_TIMEOUT ? STATUS_TIMEOUT : STATUS_ERROR, message);
}

static const struct kith_front front = {"consul", begin_reply, end_reply, NULL};

/* The end of the path becomes the argument `key`, and `flag` is set. Either may be NULL. */
static void run(struct kith_http_call *c, const char *name, const char *key, const char *flag)
{
	const struct kith_call *call = kith_call_find(kith_calls, kith_bytes_of(name));
	const bool is_list =
		key != NULL && kith_call_arg(call, kith_bytes_of(key))->type == KITH_ARG_TEXTS;
	struct kith_writer w;
	struct kith_buf args;

	kith_buf_init(&args, c->body.alloc, KITH_RPC_BODY_MAX);
	kith_write_init(&w, &kith_form_msgpack, &args);
	kith_write_map(&w);
	if (key != NULL) {
		kith_write_key(&w, key);
		if (is_list)
			kith_write_array(&w);
		kith_write_textn(&w, (const char *)c->params[0].p, c->params[0].len);
		if (is_list)
			kith_write_end(&w);
	}
	if (flag != NULL)
		kith_write_key_bool(&w, flag, true);
	kith_write_end(&w);
	c->r.front = &front;
	if (kith_write_done(&w))
		kith_http_run_call(c, call, &args);
	else
		kith_reply_no_memory(&c->r);
	kith_buf_fini(&args);
}

static void reload(struct kith_http_call *c)
{
	run(c, "kith.reload", NULL, NULL);
}

static void join(struct kith_http_call *c)
{
	run(c, "kith.join", "addrs", NULL);
}

static void leave(struct kith_http_call *c)
{
	run(c, "kith.leave", NULL, NULL);
}

/* As with Serf's call, a host that may not send events forgets the member by itself. */
static void force_leave(struct kith_http_call *c)
{
	struct kith_member self;

	kith_node_self(c->host->node, &self);
	run(c, "kith.forget", "name", (self.rights & KITH_RIGHT_EVENT) != 0 ? "everywhere" : NULL);
}

#define PUT(...) KITH_CONSUL_ROUTE(PUT, __VA_ARGS__)
const struct kith_http_route kith_consul_cluster_routes[] = {
	PUT("/v1/agent/reload", reload, "", "reloads the configuration"),
	PUT("/v1/agent/join/:address", join, "wan", "joins the cluster through this address"),
	PUT("/v1/agent/leave", leave, "", "leaves the cluster, and stops kithd"),
	PUT("/v1/agent/force-leave/:name", force_leave, "wan prune",
	    "makes all hosts forget a member"),
	{.path = NULL},
};
