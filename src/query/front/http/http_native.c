/* SPDX-License-Identifier: ISC */
#include "query/front/http/http_native.h"
#include "base/bytes.h"
#include "base/text.h"
#include "base/time.h"
#include "query/front/rpc/changes.h"
#include "query/front/rpc/dispatch.h"
#include "query/front/rpc/filter.h"
#include "query/front/http/http_openapi.h"
#include "query/codec/json.h"
#include "query/services/failover.h"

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

	return m != NULL ? kith_directory_index(c->host->directory, m).self : index_of_members(c);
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

/* All that are given are one. As kith_expr_parse(). */
static int read_filter(const struct kith_http_call *c, const struct kith_expr_fields *fields,
		       struct kith_expr *out)
{
	char whole[KITH_EXPR_TEXT_MAX + 2], why[KITH_EXPR_WHY_MAX];
	struct kith_text t;

	kith_text_init(&t, whole, sizeof(whole));
	for (uint32_t i = 0; i < c->request.arg_count; i++) {
		const struct kith_http_arg *arg = &c->request.args[i];

		if (!kith_bytes_are(arg->name, "filter"))
			continue;
		kith_text_str(&t, "\n");
		kith_text_mem(&t, (const char *)arg->value.p, arg->value.len);
	}
	out->count = 0;
	if (t.len == 0)
		return 0;
	return kith_expr_parse(out, fields, (struct kith_bytes){(uint8_t *)whole, t.len}, why);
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
	return kith_changes_since(c->host->rpc, c->known, kinds != 0 ? kinds : ~0u,
				  filter.count > 0 ? &filter : NULL);
}

/* --- the rows -------------------------------------------------------------------------------- */

/* Columns: method, path below /kith/v1, call, whether it changes anything, what is waited for, help. */
#define ROWS(X) \
	X(GET, "/version", "kith.version", false, NULL, "the versions of kithd, libkith and the protocol") \
	X(GET, "/status", "kith.status", false, NULL, "health of this host and its cluster, with problems and hints") \
	X(GET, "/members", "kith.members", false, index_of_members, "members, by name") \
	X(GET, "/members/:name", "kith.member", false, index_of_member, "one member") \
	X(GET, "/why/:name", "kith.why", false, NULL, "the evidence for a member's state") \
	X(GET, "/ping/:name", "kith.ping", false, NULL, "probes a member now, over four paths") \
	X(GET, "/rtt/:name", "kith.rtt", false, NULL, "estimated round-trip time between two members; sends no probe") \
	X(GET, "/dns/:name", "kith.dns", false, NULL, "explains this host's answer to a DNS query") \
	X(GET, "/changes", "kith.changes", false, index_of_changes, "changes since an index") \
	X(GET, "/history", "kith.history", false, NULL, "past state changes, with reasons and callers") \
	X(GET, "/services", "kith.services", false, index_of_services, "instances of services") \
	X(GET, "/pick/:name", "kith.pick", false, NULL, "the instances of a service that a key maps to") \
	X(GET, "/failover", "kith.failovers", false, NULL, "the failover lists of this host") \
	X(GET, "/failover/:name", "kith.failover", false, index_of_failover, "the first entry of a list that has usable instances") \
	X(GET, "/checks", "kith.checks", false, NULL, "the checks of this host, with their output") \
	X(GET, "/authorities", "kith.authorities", false, NULL, "authorities and tickets that may admit hosts") \
	X(GET, "/stats", "kith.stats", false, NULL, "counters") \
	X(PUT, "/services/:id", "kith.register", true, NULL, "registers a local service") \
	X(DELETE, "/services/:id", "kith.deregister", true, NULL, "deregisters a local service") \
	X(POST, "/checks/:id", "kith.check", true, NULL, "reports the result of a TTL check") \
	X(POST, "/report/:name", "kith.report", true, NULL, "reports a call to an instance's circuit breaker") \
	X(POST, "/maintenance", "kith.maintenance", true, NULL, "drains or undrains a service or this host") \
	X(POST, "/join", "kith.join", true, NULL, "joins the cluster through these addresses") \
	X(POST, "/leave", "kith.leave", true, NULL, "leaves the cluster, and stops kithd") \
	X(POST, "/members/:name/release", "kith.release", true, NULL, "ends the quarantine of a member") \
	X(DELETE, "/members/:name", "kith.forget", true, NULL, "removes a failed or left member from the list") \
	X(POST, "/renew", "kith.renew", true, NULL, "delivers a renewed certificate to its host") \
	X(POST, "/revoke", "kith.revoke", true, NULL, "publishes a revocation signed by an authority") \
	X(POST, "/vouch", "kith.vouch", true, NULL, "publishes a delegation that lets another key admit hosts") \
	X(POST, "/tags", "kith.tags", true, NULL, "changes the tags of this host") \
	X(POST, "/chaos", "kith.chaos", true, NULL, "injects a temporary fault into this host's gossip") \
	X(POST, "/reload", "kith.reload", true, NULL, "reloads the configuration") \
	X(POST, "/stop", "kith.stop", true, NULL, "stops kithd without leaving")

static void run(struct kith_http_call *c);

const struct kith_http_route kith_http_native_routes[] = {
#define X(method, path, call, is_change, index, help) \
	{KITH_HTTP_##method, "/kith/v1" path, is_change, run, help},
	ROWS(X)
#undef X
	{KITH_HTTP_GET, "/kith/v1/openapi.json", false, kith_http_openapi, "this API as an OpenAPI document"},
	{.path = NULL},
};

/* What a route means, at the same place. */
static const struct meaning {
	const char *call;
	uint64_t (*index)(const struct kith_http_call *c); /* NULL: it is not waited for */
} meanings[] = {
#define X(method, path, call, is_change, index, help) {call, index},
	ROWS(X)
#undef X
};

static const struct meaning *meaning_of(const struct kith_http_route *route)
{
	return &meanings[route - kith_http_native_routes];
}

const struct kith_call *kith_http_native_call(const struct kith_http_route *route, bool *is_waited_for)
{
	const struct meaning *m;

	if (route->run != run)
		return NULL;
	m = meaning_of(route);
	*is_waited_for = m->index != NULL;
	return kith_call_find(kith_bytes_of(m->call));
}

/* --- arguments ------------------------------------------------------------------------------- */

/* The argument that says what is known, of a list and of changes. */
static const char *known_arg(const struct meaning *m)
{
	return m->index == index_of_changes ? "from" : "index";
}

/* What is said of the wait, and of who asks, is not the call's. */
static bool is_ours(const struct meaning *m, struct kith_bytes name)
{
	return kith_bytes_are(name, "token") || (m->index != NULL && (kith_bytes_are(name, known_arg(m)) ||
								      kith_bytes_are(name, "wait_ms")));
}

static bool read_number(struct kith_bytes text, uint64_t *out)
{
	*out = 0;
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t digit = (uint8_t)(text.p[i] - '0');

		if (digit > 9 || *out > (UINT64_MAX - digit) / 10)
			return false;
		*out = *out * 10 + digit;
	}
	return text.len > 0;
}

/* As its type wants it; what does not look like it stays text, and the call says what it must be. */
static void write_value(struct kith_writer *w, enum kith_arg_type type, struct kith_bytes text)
{
	uint64_t number;

	if (type == KITH_ARG_UINT && read_number(text, &number))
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
	bool is_waited_for;
	const struct kith_call *call = kith_http_native_call(c->route, &is_waited_for);
	struct kith_value body, value;
	struct kith_value_walk walk;
	struct kith_bytes key;
	struct kith_writer w;
	char why[160];
	const struct meaning *m = meaning_of(c->route);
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
			write_arg(&w, call, &c->request, i);
	write_params(&w, c);
	if (m->index == index_of_changes)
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
	kith_write_end(&w);
	kith_write_end(&w);
	(void)kith_write_done(&w);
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

/* Takes the answer of the call over as it is. */
static void take(struct kith_http_call *c)
{
	struct kith_rpc_conn *conn = c->conn;
	const struct kith_buf none = {.max = c->body.max, .alloc = c->body.alloc};

	if (conn->out.len == 0) {
		kith_http_native_refuse(c, 503, "no_memory", "kithd is out of memory", "");
	} else {
		kith_http_answer(c, conn->status, KITH_HTTP_JSON);
		kith_buf_fini(&c->body);
		c->body = conn->out;
		conn->out = none;
		write_headers(c, conn->index);
	}
	kith_rpc_close(&c->conn);
}

/* --- the handler ----------------------------------------------------------------------------- */

/* False: it is answered that it is no number. Without one *out stays. */
static bool take_number(struct kith_http_call *c, const char *name, uint64_t most, uint64_t *out)
{
	const struct kith_http_arg *arg = kith_http_arg(c, name);
	uint64_t number;

	if (arg == NULL)
		return true;
	if (read_number(arg->value, &number) && number <= most) {
		*out = number;
		return true;
	}
	kith_http_native_refuse(c, 400, "usage", strcmp(name, "wait_ms") == 0
		? "'wait_ms' must be 0 to 600000" : "the index must be a number from an earlier answer", "");
	return false;
}

/* Whether the call is going to refuse an argument or the filter: who waits is told of that at once. */
static bool is_mistaken(const struct kith_http_call *c, const struct meaning *m)
{
	bool is_waited_for;
	const struct kith_call *call = kith_http_native_call(c->route, &is_waited_for);
	const struct kith_expr_fields *fields = m->index == index_of_members ? &kith_filter_members
					      : m->index == index_of_changes ? &kith_filter_changes
									     : &kith_filter_services;
	struct kith_expr filter;

	for (uint32_t i = 0; i < c->request.arg_count; i++) {
		const struct kith_bytes name = c->request.args[i].name;

		if (!is_ours(m, name) && kith_call_arg(call, name) == NULL)
			return true;
	}
	return read_filter(c, fields, &filter) != 0;
}

/* True: it waits, since nothing has changed since, or it is refused. A wait takes up to a sixteenth more
 * than was asked for, so that many who began together do not come back together. */
static bool waits(struct kith_http_call *c, const struct meaning *m)
{
	const uint64_t last = c->host->directory->index;
	const bool is_first = c->until == KITH_NEVER;
	uint64_t wait_ms = 0;
	kith_us wait;

	if (is_first) /* of changes the present one is meant when none is given */
		c->known = m->index == index_of_changes ? last : 0;
	if (!take_number(c, known_arg(m), UINT64_MAX, &c->known) ||
	    !take_number(c, "wait_ms", KITH_RPC_CHANGES_WAIT_MS, &wait_ms))
		return true;
	if (wait_ms == 0 || c->known > last || c->is_over || (is_first && is_mistaken(c, m)) ||
	    m->index(c) > c->known)
		return false;
	wait = (kith_us)wait_ms * KITH_MS;
	kith_http_wait(c, is_first ? kith_us_add(c->t.now, wait + c->t.now % (wait / 16 + 1)) : c->until);
	return true;
}

static void call(struct kith_http_call *c, uint64_t index, struct kith_bytes args)
{
	bool is_waited_for;

	c->conn = kith_rpc_open(c->host->rpc, c->t, KITH_RPC_ONCE, c);
	if (c->conn == NULL) {
		kith_http_native_refuse(c, 503, "refused", "too many calls are in progress", "try again");
		return;
	}
	c->conn->index = index;
	kith_rpc_set_caller(c->conn, c->caller);
	kith_conn_call(c->conn, c->t, kith_http_native_call(c->route, &is_waited_for), args);
	if (kith_conn_is_answered(c->conn))
		take(c);
}

static void run(struct kith_http_call *c)
{
	const struct meaning *m = meaning_of(c->route);
	struct kith_buf args;
	uint64_t index = 0;

	if (c->conn != NULL) {
		take(c);
		return;
	}
	if (m->index != NULL) {
		(void)!kith_directory_follow(c->host->directory, c->t.now);
		if (waits(c, m))
			return;
		/* The row answers with what is so now, and an older index would wake for that once more. */
		(void)!kith_directory_update(c->host->directory);
		index = m->index(c);
	}
	kith_buf_init(&args, c->body.alloc, KITH_RPC_BODY_MAX);
	if (read_args(c, &args))
		call(c, m->index != index_of_changes ? index : 0, (struct kith_bytes){args.p, args.len});
	kith_buf_fini(&args);
}
