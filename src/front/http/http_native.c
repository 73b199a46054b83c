/* SPDX-License-Identifier: ISC */
#include "front/http/http_native.h"
#include "base/ascii.h"
#include "base/text.h"
#include "base/time.h"
#include "directory/failover.h"
#include "codec/json.h"
#include "front/http/http_request.h"
#include "front/http/http_session.h"
#include "api/request/reply.h"
#include "api/request/wait.h"
#include "api/state/changes.h"
#include "api/state/drift.h"
#include "api/state/filter.h"
#include "api/state/members.h"

#include <stdio.h>
#include <string.h>

/* --- what is waited for ---------------------------------------------------------------------- */

static uint64_t index_of_members(const struct kith_http_call *c)
{
	return c->host->directory->last.members;
}

/* One that is asked for by its id, or is not there, may be any. */
static uint64_t index_of_member(const struct kith_http_call *c)
{
	const struct kith_member *m = kith_directory_member(c->host->directory, c->params[0]);

	if (m == NULL || kith_member_is_id(c->params[0]))
		return index_of_members(c);
	return kith_directory_index(c->host->directory, m).self;
}

static uint64_t index_of_services(const struct kith_http_call *c)
{
	const struct kith_http_arg *name = kith_http_arg(c, "name");

	if (name == NULL || name->value.len == 0 || memchr(name->value.p, '*', name->value.len) != NULL ||
	    memchr(name->value.p, '?', name->value.len) != NULL)
		return c->host->directory->last.services;
	return kith_directory_offers(c->host->directory, name->value).index;
}

static uint64_t index_of_failover(const struct kith_http_call *c)
{
	return kith_failover_index(c->host->directory, c->params[0]);
}

/* All filters that are given are one. */
static struct kith_bytes join_filters(const struct kith_http_call *c, char whole[KITH_EXPR_TEXT_MAX + 2])
{
	struct kith_text t;

	kith_text_init(&t, whole, KITH_EXPR_TEXT_MAX + 2);
	for (uint32_t i = 0; i < c->request.arg_count; i++) {
		const struct kith_http_arg *arg = &c->request.args[i];

		if (!kith_bytes_are(arg->name, "filter"))
			continue;
		kith_text_str(&t, "\n");
		kith_text_mem(&t, (const char *)arg->value.p, arg->value.len);
	}
	return (struct kith_bytes){(uint8_t *)whole, t.len};
}

/* As kith_expr_parse(). */
static int read_filter(const struct kith_http_call *c, const struct kith_expr_fields *fields,
		       struct kith_expr *out)
{
	char whole[KITH_EXPR_TEXT_MAX + 2], why[KITH_EXPR_WHY_MAX];
	const struct kith_bytes text = join_filters(c, whole);

	out->count = 0;
	return text.len > 0 ? kith_expr_parse(out, fields, text, why) : 0;
}

/* Of the kinds that are asked for, all without, and that pass the filter. */
static uint64_t index_of_changes(const struct kith_http_call *c)
{
	struct kith_expr filter;
	unsigned kinds = 0;

	for (uint32_t i = 0; i < c->request.arg_count; i++)
		if (kith_bytes_are(c->request.args[i].name, "kinds"))
			kinds |= kith_changes_kind(c->request.args[i].value);
	if (read_filter(c, &kith_filter_changes, &filter) != 0)
		return UINT64_MAX; /* which is told at once */
	return kith_changes_since(c->host->app, c->known, kinds != 0 ? kinds : ~0u,
				  filter.count > 0 ? &filter : NULL);
}

static uint64_t (*const indexes[])(const struct kith_http_call *c) = {
	[KITH_WATCH_MEMBERS] = index_of_members,   [KITH_WATCH_MEMBER] = index_of_member,
	[KITH_WATCH_SERVICES] = index_of_services, [KITH_WATCH_FAILOVER] = index_of_failover,
	[KITH_WATCH_CHANGES] = index_of_changes,
};

/* Returns the index of the call's answer. Sets *drifts if that index can move without an event. */
static uint64_t index_of(const struct kith_http_call *c, const struct kith_call *m, bool *drifts)
{
	const bool is_members = m->watch == KITH_WATCH_MEMBERS;
	const struct kith_http_arg *name = kith_http_arg(c, "name");
	const uint64_t index = indexes[m->watch](c);
	char whole[KITH_EXPR_TEXT_MAX + 2];
	struct kith_expr filter;
	uint64_t drifted;

	*drifts = (is_members || m->watch == KITH_WATCH_SERVICES) &&
		  read_filter(c, is_members ? &kith_filter_members : &kith_filter_services, &filter) == 0 &&
		  kith_drifts(&filter);
	if (!*drifts)
		return index;
	drifted = kith_drift_index(c->host->app, name != NULL ? name->value : kith_bytes_of(""), &filter,
				   join_filters(c, whole));
	return drifted > index ? drifted : index;
}

/* --- arguments ------------------------------------------------------------------------------- */

/* The argument that says what is known, of a list and of changes. */
static const char *known_arg(const struct kith_call *m)
{
	return m->watch == KITH_WATCH_CHANGES ? "from" : "index";
}

/* What is said of the wait, and of who asks, is not the call's. */
static bool is_ours(const struct kith_call *m, struct kith_bytes name)
{
	return kith_bytes_are(name, "token") ||
	       (m->watch != KITH_WATCH_NONE &&
		(kith_bytes_are(name, known_arg(m)) || kith_bytes_are(name, "wait_ms")));
}

/* As its type wants it; what does not look like it stays text, and the call says what it must be. */
static void write_value(struct kith_writer *w, enum kith_arg_type type, struct kith_bytes text)
{
	uint64_t number;

	if (type == KITH_ARG_UINT && kith_decimal_parse(text, UINT64_MAX, &number))
		kith_write_u64(w, number);
	else if (type == KITH_ARG_BOOL && (text.len == 0 || kith_bytes_are(text, "true")))
		kith_write_bool(w, true);
	else if (type == KITH_ARG_BOOL && kith_bytes_are(text, "false"))
		kith_write_bool(w, false);
	else
		kith_write_textn(w, (const char *)text.p, text.len);
}

/* The i-th of the target; of one name the first counts, and a list of texts has all. */
static void write_arg(struct kith_writer *w, const struct kith_call *call,
		      const struct kith_http_request *r, uint32_t i)
{
	const struct kith_bytes name = r->args[i].name;
	const struct kith_arg *arg = kith_call_arg(call, name);

	for (uint32_t j = 0; j < i; j++)
		if (kith_bytes_equal(r->args[j].name, name))
			return;
	kith_write_keyn(w, (const char *)name.p, name.len);
	if (arg == NULL || arg->type != KITH_ARG_TEXTS) {
		write_value(w, arg != NULL ? arg->type : KITH_ARG_TEXT, r->args[i].value);
		return;
	}
	kith_write_array(w);
	for (; i < r->arg_count; i++)
		if (kith_bytes_equal(r->args[i].name, name))
			write_value(w, KITH_ARG_TEXT, r->args[i].value);
	kith_write_end(w);
}

static void write_params(struct kith_writer *w, const struct kith_http_call *c)
{
	const char *p = c->route->path;

	for (int i = 0; (p = strchr(p, ':')) != NULL; i++) {
		const size_t len = strcspn(++p, "/");

		kith_write_keyn(w, p, len);
		kith_write_textn(w, (const char *)c->params[i].p, c->params[i].len);
	}
}

/* The map of arguments. False: it is answered that the body is none. */
static bool read_args(struct kith_http_call *c, struct kith_buf *out)
{
	struct kith_value body, value;
	struct kith_value_walk walk;
	struct kith_bytes key;
	struct kith_writer w;
	char why[160];
	const struct kith_call *m = c->route->call;
	const int rc = kith_http_body(c, &body, why, sizeof(why));

	if (rc != 0 || !(kith_value_is(body, KITH_TREE_MAP) || kith_value_is(body, KITH_TREE_NIL))) {
		kith_http_native_refuse(c, 400, "usage", rc != 0 ? why : "the body is not a JSON object", "");
		return false;
	}
	kith_write_init(&w, &kith_form_msgpack, out);
	kith_write_map(&w);
	walk = kith_value_walk(body);
	while (kith_value_pair(&walk, &key, &value)) {
		kith_write_keyn(&w, (const char *)key.p, key.len);
		kith_write_value(&w, value);
	}
	for (uint32_t i = 0; i < c->request.arg_count; i++)
		if (!is_ours(m, c->request.args[i].name))
			write_arg(&w, m, &c->request, i);
	write_params(&w, c);
	if (m->watch == KITH_WATCH_CHANGES)
		kith_write_key_u64(&w, "from", c->known);
	kith_write_end(&w);
	return kith_write_done(&w);
}

/* --- answers --------------------------------------------------------------------------------- */

void kith_http_native_refuse(struct kith_http_call *c, unsigned status, const char *code,
			     const char *message, const char *hint)
{
	struct kith_writer w;

	kith_http_answer(c, status, KITH_HTTP_JSON);
	kith_write_init(&w, &kith_form_json, &c->body);
	kith_write_map(&w);
	kith_write_key_u64(&w, "v", KITH_CALLS_VERSION);
	kith_write_key_bool(&w, "ok", false);
	kith_write_key_map(&w, "error");
	kith_write_key_text(&w, "code", code);
	kith_write_key_text(&w, "message", message);
	kith_write_key_text(&w, "hint", hint);
	kith_write_temporary(&w, &c->r);
	kith_write_end(&w);
	kith_write_end(&w);
	(void)kith_write_done(&w);
}

void kith_http_refuse_target(struct kith_http_call *c, const char *target, int error)
{
	char text[128] = "the path or query string is malformed";

	if (error == KITH_ETOOBIG)
		snprintf(text, sizeof(text),
			 "the URL has too many parts: use at most %d query arguments and %d path segments",
			 KITH_HTTP_ARGS_MAX, KITH_HTTP_SEGMENTS_MAX);
	if (strncmp(target, "/kith/", 6) == 0)
		kith_http_native_refuse(c, 400, "usage", text, "");
	else
		kith_http_say(c, 400, text);
}

/* The envelope's first words, for who does not read the body: proxies, and shells. */
static void write_headers(struct kith_http_call *c, uint64_t index)
{
	struct kith_view view;
	kith_us age;

	kith_node_view(c->host->node, &view);
	age = kith_us_elapsed(view.answered, c->t.now);
	kith_http_header_u64(c, "X-Kith-Index", index != 0 ? index : c->host->directory->index);
	if (age != KITH_NEVER)
		kith_http_header_u64(c, "X-Kith-Age-Ms", (uint64_t)(age / KITH_MS));
	kith_http_header(c, "X-Kith-Isolated", view.isolated ? "true" : "false");
	kith_http_header(c, "Cache-Control", "no-store");
}

static void begin_reply(struct kith_request *r, const char *error)
{
	struct kith_http_call *c = kith_http_call_of(r);

	if (r->has_session && error[0] == '\0') {
		kith_http_session_begin_event(c);
		return;
	}
	kith_http_answer(c, 0, KITH_HTTP_JSON);
	kith_write_init(&r->w, &kith_form_json, &c->body);
}

static void end_reply(struct kith_request *r)
{
	struct kith_http_call *c = kith_http_call_of(r);

	c->t = r->t;
	c->status = r->status;
	write_headers(c, r->index);
	if (kith_http_is_stream(c) && r->has_session)
		kith_http_session_end_event(c);
	if (c->body.bad)
		kith_http_native_refuse(c, 503, "no_memory", "kithd is out of memory", "");
}

const struct kith_front kith_http_front = {"http", begin_reply, end_reply, NULL};

/* --- the handler ----------------------------------------------------------------------------- */

/* False: it is answered that it is no number. Without one *out stays. */
static bool take_number(struct kith_http_call *c, const char *name, uint64_t most, uint64_t *out)
{
	const struct kith_http_arg *arg = kith_http_arg(c, name);
	uint64_t number;

	if (arg == NULL)
		return true;
	if (kith_decimal_parse(arg->value, UINT64_MAX, &number) && number <= most) {
		*out = number;
		return true;
	}
	kith_http_native_refuse(c, 400, "usage", strcmp(name, "wait_ms") == 0
		? "'wait_ms' must be 0 to 600000" : "the index must be a number from an earlier answer", "");
	return false;
}

/* Whether the call is going to refuse an argument or the filter: who waits is told of that at once. */
static bool is_mistaken(const struct kith_http_call *c, const struct kith_call *m)
{
	const struct kith_expr_fields *fields = m->watch == KITH_WATCH_MEMBERS ? &kith_filter_members
					      : m->watch == KITH_WATCH_CHANGES ? &kith_filter_changes
									       : &kith_filter_services;
	struct kith_expr filter;

	for (uint32_t i = 0; i < c->request.arg_count; i++) {
		const struct kith_bytes name = c->request.args[i].name;

		if (!is_ours(m, name) && kith_call_arg(m, name) == NULL)
			return true;
	}
	return read_filter(c, fields, &filter) != 0;
}

/* True: it waits, since nothing has changed since, or it is refused. A wait takes up to a sixteenth more
 * than was asked for, so that many who began together do not come back together. */
static bool waits(struct kith_http_call *c, const struct kith_call *m)
{
	const uint64_t last = c->host->directory->index;
	const bool is_first = c->until == KITH_NEVER;
	uint64_t wait_ms = 0;
	kith_us wait;
	bool drifts;

	if (is_first) /* of changes the present one is meant when none is given */
		c->known = m->watch == KITH_WATCH_CHANGES ? last : 0;
	if (!take_number(c, known_arg(m), UINT64_MAX, &c->known) ||
	    !take_number(c, "wait_ms", KITH_RPC_CHANGES_WAIT_MS, &wait_ms))
		return true;
	wait = (kith_us)wait_ms * KITH_MS;
	if (is_first)
		c->ends_at = kith_us_add(c->t.now, wait + c->t.now % (wait / 16 + 1));
	if (c->t.now >= c->ends_at || c->known > last || (is_first && is_mistaken(c, m)) ||
	    index_of(c, m, &drifts) > c->known)
		return false;
	c->is_over = false; /* only the time until a recheck may be */
	kith_http_wait(c, drifts ? kith_us_min(c->ends_at, kith_drift_recheck_at(c->t.now)) : c->ends_at);
	return true;
}

void kith_http_run_call(struct kith_http_call *c, const struct kith_call *call,
			const struct kith_buf *args)
{
	const struct kith_tree_limits limits = {
		.len = KITH_RPC_BODY_MAX, .tokens = KITH_RPC_BODY_TOKENS, .depth = KITH_RPC_DEPTH_MAX};
	struct kith_request *r = &c->r;
	char why[160];

	if (c->tree == NULL && (c->tree = kith_tree_new(c->body.alloc)) == NULL) {
		kith_reply_no_memory(r);
		return;
	}
	kith_tree_start(c->tree, &limits);
	if (kith_tree_feed(c->tree, args->p, args->len) != 1) {
		kith_reply_refuse(r, KITH_CALL_TOO_BIG, "there are too many arguments", "");
		return;
	}
	r->call = call;
	r->args = kith_tree_root(c->tree);
	if (kith_call_check(r->call, r->args, why, sizeof(why)) != 0)
		kith_reply_refuse(r, KITH_CALL_USAGE, why, "");
	else if (kith_http_session_admit(c))
		kith_request_run(r);
}

void kith_http_native(struct kith_http_call *c)
{
	const struct kith_call *m = c->route->call;
	struct kith_buf args;

	if (m->watch != KITH_WATCH_NONE && c->r.progress == NULL) {
		const struct kith_http_arg *name = m->is_lookup ? kith_http_arg(c, "name") : NULL;
		const struct kith_bytes service = name != NULL ? name->value : kith_bytes_of("");
		bool drifts;

		(void)kith_directory_follow(c->host->directory, c->t.now);
		/* A long poll on an incomplete view would only delay its failure. */
		if ((!m->needs_view || kith_wait_knows_service(&c->r, service)) && waits(c, m))
			return;
		/* The row answers with what is so now, and an older index would wake for that once more. */
		(void)kith_directory_update(c->host->directory);
		c->r.index = m->watch != KITH_WATCH_CHANGES ? index_of(c, m, &drifts) : 0;
	}
	kith_buf_init(&args, c->body.alloc, KITH_RPC_BODY_MAX);
	if (read_args(c, &args))
		kith_http_run_call(c, m, &args);
	kith_buf_fini(&args);
}
