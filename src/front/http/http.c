/* SPDX-License-Identifier: ISC */
#include "front/http/http.h"
#include "base/mem.h"
#include "base/time.h"
#include "directory/pause.h"
#include "api/calls/native.h"
#include "front/http/http_gate.h"
#include "front/http/http_native.h"
#include "front/http/http_openapi.h"
#include "front/http/http_page.h"
#include "front/http/http_prometheus.h"
#include "front/http/http_refusal.h"
#include "front/http/http_request.h"
#include "front/http/http_session.h"
#include "front/http/http_slices.h"
#include "front/http/http_watch.h"
#include "codec/limits.h"
#include "api/request/access.h"
#include "api/request/wait.h"

#include <string.h>

static const char no_memory[] = "kithd is out of memory";

/* The built-in routes, after those of the calls. */
static const struct kith_http_route *const tables[] = {
	kith_http_watch_routes,
	kith_http_prometheus_routes,
	kith_http_page_routes,
};

struct kith_http {
	struct kith_http_host host;
	const struct kith_http_route *const *extra_tables;
	struct kith_link waiting; /* for a change, or until their time is over */
	struct kith_link due;     /* to be run again */
	struct kith_link calling; /* in a wait of api/request/wait.h */
	struct kith_link sliced;  /* long answers; only the first holds memory and goes on */
	struct kith_link ready;
	struct kith_link streams; /* whichever of those lists they are in */
	uint64_t feed_changes;    /* that the waiting streams have been checked for */
	uint64_t offers_revision; /* likewise, for the waiting sessions */
	struct kith_http_counters counters;
	struct kith_http_cache cache;
	uint64_t index;           /* of the directory, when those that wait were last run */
	uint64_t drain_revision, drain_index;
	kith_us looked;           /* when that was */
	kith_us until;            /* no wait ends before; KITH_NEVER: there is none */
	kith_us now;
	uint32_t runs;            /* of handlers in this turn, and */
	size_t written;           /* the bytes of their answers */
	uint32_t steps;           /* of their walks */
	bool has_sliced;          /* the first long answer has had this turn's slice */
	struct kith_http_route of_calls[];
};

uint64_t kith_http_drain_index(const struct kith_http_call *c)
{
	return c->server->drain_index;
}

static void index_drain(struct kith_http *s, struct kith_rpc_time t)
{
	const uint64_t revision = kith_offers_drain_revision(s->host.offers);

	if (revision != s->drain_revision)
		s->drain_index = kith_directory_next(s->host.directory, t.unix_ms);
	s->drain_revision = revision;
}

/* --- routes ---------------------------------------------------------------------------------- */

/* Returns the built-in tables, then the extra ones, then NULL. */
static const struct kith_http_route *table_at(const struct kith_http *s, size_t i)
{
	const size_t built_in = sizeof(tables) / sizeof(tables[0]);

	if (i-- == 0)
		return s->of_calls;
	return i < built_in ? tables[i] : s->extra_tables[i - built_in];
}

const struct kith_http_route *kith_http_route_at(const struct kith_http *s, size_t i)
{
	const struct kith_http_route *route;

	for (size_t j = 0; (route = table_at(s, j)) != NULL; j++)
		for (; route->path != NULL; route++)
			if (i-- == 0)
				return route;
	return NULL;
}

/* Sets the route, or answers that there is none; `allowed` gets a bit for each method of the path. */
static bool find_route(struct kith_http_call *c, unsigned *allowed)
{
	const struct kith_http_route *route;

	for (size_t i = 0; (route = table_at(c->server, i)) != NULL; i++)
		for (; route->path != NULL; route++) {
			if (!kith_http_path_fits(&c->request, route->path, c->params))
				continue;
			*allowed |= 1u << route->method;
			if (route->method == c->request.method) {
				c->route = route;
				return true;
			}
		}
	return false;
}

/* Clients of Consul write the slashes of a name as they are, and it is always the end of the path. */
static bool find_named_route(struct kith_http_call *c, unsigned *allowed)
{
	while (!find_route(c, allowed))
		if (*allowed != 0 || !kith_http_path_join(&c->request))
			return false;
	return true;
}

/* The application socket serves only calls, because their handlers know the rules for applications. */
static bool admit_application(struct kith_http_call *c)
{
	c->r.call = c->route->call;
	if (c->r.call != NULL)
		return kith_access_admit(&c->r);
	if (c->route->run == kith_http_openapi)
		return true;
	kith_http_fail(c, 403, "not_allowed", "this path is not served on the application socket",
		       "use http.sock as a member of the control group, or http.listen");
	return false;
}

/* True: it has a route and may go it. */
static bool admit(struct kith_http_call *c, const struct kith_http_asked *asked)
{
	const enum kith_http_right right = kith_http_right_of_call(c, asked);
	unsigned allowed = 0;

	c->r.access =
		right == KITH_HTTP_READ || right == KITH_HTTP_BROWSE ? KITH_ACCESS_READ : asked->access;
	if (right == KITH_HTTP_BROWSE) {
		c->r.denial = "a browser, and any client of page.sock, may only read and sees no secrets";
		c->r.denial_hint = "use http.sock from a program that sends no Origin, Accept-Language or "
				   "User-Agent of a browser";
	} else if (right != KITH_HTTP_CHANGE && right != KITH_HTTP_TRUSTED) {
		c->r.denial = right == KITH_HTTP_LOOK
				      ? "a change over TCP needs the token in http.token-file, or http.local-changes"
				      : "a change over TCP needs the token in http.token-file";
		c->r.denial_hint =
			"send Authorization: Bearer TOKEN, or use the unix socket from control.group";
	}
	c->r.has_credential = right == KITH_HTTP_CHANGE || asked->access != KITH_ACCESS_FULL;
	c->r.may_broadcast = c->r.denial == NULL && c->r.access == KITH_ACCESS_FULL;
	if (right == KITH_HTTP_FOREIGN)
		kith_http_fail(c, 403, "not_allowed",
			       "the Origin or Host header does not match this host or http.host-name",
			       "use 127.0.0.1 or localhost, or send the token over TCP");
	else if (right == KITH_HTTP_NOTHING)
		kith_http_fail(c, 401, "not_allowed",
			       "a client outside loopback and http.monitor needs the token in http.token-file",
			       "send Authorization: Bearer TOKEN, or list the client in http.monitor or "
			       "network.local");
	else if (!find_named_route(c, &allowed) && allowed == 0)
		kith_http_refuse_path(c);
	else if (c->route == NULL)
		kith_http_refuse_method(c, asked->method, allowed);
	else if (asked->access != KITH_ACCESS_FULL && !admit_application(c))
		return false;
	else if (c->route->is_change)
		return kith_http_change_read_key(c, asked->idempotency_key);
	else if (c->route->call == NULL || c->r.access <= c->route->call->access)
		return true;
	else if (right == KITH_HTTP_BROWSE)
		kith_http_fail(c, 403, "not_allowed", c->r.denial, c->r.denial_hint);
	else
		kith_http_fail(c, 403, "not_allowed",
			       "a read-only client needs the token in http.token-file for this path",
			       "Authorization: Bearer TOKEN");
	return false;
}

/* --- calls ----------------------------------------------------------------------------------- */

static void move(struct kith_http_call *c, struct kith_link *list)
{
	kith_list_remove(&c->link);
	kith_list_append(list, &c->link);
}

/* The node has its own work in each turn of the loop. */
static bool has_turn(const struct kith_http *s)
{
	return s->runs < KITH_HTTP_TURN && s->written < KITH_HTTP_TURN_BYTES && s->steps < KITH_SLICE_STEPS;
}

static void begin_turn(struct kith_http *s)
{
	s->runs = s->steps = 0;
	s->written = 0;
}

/* kith's own calls look for themselves, if they have to: a ping must not wait for that. Nor does who
 * waits, for whom it was done. */
static bool has_directory(const struct kith_http_call *c, kith_us now)
{
	return c->until != KITH_NEVER || c->route->call != NULL ||
	       kith_directory_follow(c->host->directory, now) == 0;
}

/* It has its answer, which may still wait for the disk. */
static void conclude(struct kith_http_call *c)
{
	const bool is_lost = c->body.bad || c->headers.bad;

	kith_request_end(&c->r, is_lost ? 0 : (uint16_t)c->status,
			 (struct kith_bytes){c->body.p, c->body.len});
	if (is_lost)
		kith_http_say(c, 503, no_memory);
	move(c, c->r.wait.kind != NULL ? &c->server->calling : &c->server->ready);
}

static void run(struct kith_http_call *c, struct kith_rpc_time t)
{
	struct kith_http *s = c->server;
	const uint32_t steps = s->host.directory->pause.steps;

	c->t = c->r.t = c->r.s->t = t;
	c->is_over = t.now >= c->until;
	kith_http_answer(c, 0, NULL);
	index_drain(s, t);
	if (!has_directory(c, t.now))
		kith_http_say(c, 503, no_memory);
	else if (c->r.has_session)
		kith_http_session_step(c);
	else if (!c->route->is_change || kith_http_change_admit(c))
		(c->route->serve != NULL ? c->route->serve : c->route->run)(c);
	s->runs++;
	s->written += c->body.len;
	s->steps += s->host.directory->pause.steps - steps;
	if (c->status != 0 || c->body.bad || c->headers.bad) {
		conclude(c);
	} else if (c->r.wait.kind != NULL) {
		move(c, &s->calling);
	} else if (c->slices.all != NULL) {
		if (s->sliced.next != &c->link)
			move(c, &s->sliced);
		if (s->sliced.next == &c->link)
			s->has_sliced = true;
		else /* it starts again when it is the first, and may then find a cached answer */
			kith_http_slices_free(c);
	} else {
		move(c, &s->waiting);
		s->until = kith_us_min(s->until, c->until);
	}
}

struct kith_http_call *kith_http_ask(struct kith_http *s, struct kith_rpc_time t,
				     const struct kith_http_asked *asked, void *user)
{
	const struct kith_alloc *alloc = s->host.directory->alloc;
	struct kith_http_call *c = kith_mem_new(alloc, 1, sizeof(*c));
	int rc;

	if (c == NULL)
		return NULL;
	s->now = t.now;
	c->host = &s->host;
	c->cache = &s->cache;
	c->server = s;
	c->streams = &s->streams;
	c->user = user;
	c->r.s = s->host.app;
	c->r.t = t;
	c->r.front = &kith_http_front;
	c->r.caller = asked->caller;
	c->until = KITH_NEVER;
	kith_buf_init(&c->headers, alloc, KITH_HTTP_HEADERS_MAX);
	kith_buf_init(&c->body, alloc, KITH_RPC_OUT_MAX);
	kith_buf_init(&c->packed, alloc, KITH_RPC_BODY_MAX);
	rc = kith_http_target_read(asked->target, alloc, &c->request, &c->memory);
	c->request.method = kith_http_method_of(asked->method);
	c->request.is_head = strcmp(asked->method, "HEAD") == 0;
	c->request.from = asked->from;
	c->request.accept = asked->accept;
	c->request.consul_namespace = asked->consul_namespace;
	c->request.consul_partition = asked->consul_partition;
	c->request.body = asked->body;
	if (rc == KITH_ENOMEM)
		kith_http_say(c, 503, no_memory);
	else if (rc != 0)
		kith_http_refuse_target(c, asked->target, rc);
	else if (admit(c, asked)) {
		if (has_turn(s))
			run(c, t);
		else
			move(c, &s->due);
		return c;
	}
	move(c, &s->ready);
	return c;
}

void kith_http_continue(struct kith_http_call *c, kith_us now)
{
	kith_http_answer(c, 0, NULL);
	kith_buf_trim(&c->body, 0);
	c->until = now + c->heartbeat_us;
	move(c, &c->server->due);
}

/* As it is closed, since most are answered at once, and never among the ready ones. */
static void count(struct kith_http_counters *counters, unsigned status)
{
	counters->answers += status != 0;
	counters->refused += status >= 400 && status < 500;
	counters->failed += status >= 500;
}

void kith_http_close(struct kith_http_call **call)
{
	struct kith_http_call *c = *call;
	const struct kith_alloc *alloc;

	if (c == NULL)
		return;
	if (c->r.retry.stage == KITH_RETRY_RUNNING && !c->is_abandoned) {
		c->is_abandoned = true;
		c->request.body = (struct kith_bytes){0};
		*call = NULL;
		return;
	}
	kith_request_end(&c->r, 0, (struct kith_bytes){0});
	alloc = c->host->directory->alloc;
	count(&c->server->counters, c->status == 0 && c->heartbeat_us != 0 ? 200 : c->status);
	kith_change_end_session(&c->r, c->r.s->t.now);
	kith_http_watch_close(c);
	kith_http_slices_free(c);
	kith_list_remove(&c->link);
	kith_buf_fini(&c->headers);
	kith_buf_fini(&c->body);
	if (c->tree != NULL)
		kith_tree_free(&c->tree);
	kith_buf_fini(&c->packed);
	kith_mem_free(alloc, c->memory);
	kith_mem_free(alloc, c);
	*call = NULL;
}

static struct kith_http_call *first_of(struct kith_link *list)
{
	return kith_list_is_empty(list) ? NULL : KITH_CONTAINER(list->next, struct kith_http_call, link);
}

struct kith_http_call *kith_http_ready(struct kith_http *s)
{
	struct kith_http_call *c;

	while ((c = first_of(&s->ready)) != NULL && c->is_abandoned)
		kith_http_close(&c);
	if (c != NULL)
		kith_list_remove(&c->link);
	return c;
}

struct kith_http_counters kith_http_counted(const struct kith_http *s)
{
	struct kith_http_counters counted = s->counters;

	for (const struct kith_link *link = s->waiting.next; link != &s->waiting; link = link->next)
		counted.waiting++;
	return counted;
}

/* --- time ------------------------------------------------------------------------------------ */

static bool is_due(const struct kith_http_call *c, bool has_directory_changed)
{
	if (c->r.has_session)
		return kith_http_session_is_due(c);
	return c->watch.feed != NULL ? kith_http_watch_is_due(c) : has_directory_changed;
}

/* Whose time is over, or everybody, is to be run again. */
static void call_up(struct kith_http *s, kith_us now, bool is_everybody)
{
	struct kith_link *link = s->waiting.next, *next;

	s->until = KITH_NEVER;
	for (; link != &s->waiting; link = next) {
		struct kith_http_call *c = KITH_CONTAINER(link, struct kith_http_call, link);

		next = link->next;
		if (is_due(c, is_everybody) || now >= c->until)
			move(c, &s->due);
		else
			s->until = kith_us_min(s->until, c->until);
	}
}

/* Those whose wait has ended: with an answer, or with their idempotency key. */
static void collect(struct kith_http *s)
{
	struct kith_link *link = s->calling.next, *next;

	for (; link != &s->calling; link = next) {
		struct kith_http_call *c = KITH_CONTAINER(link, struct kith_http_call, link);

		next = link->next;
		if (c->r.wait.kind == NULL && c->status != 0)
			conclude(c);
		else if (c->r.wait.kind == NULL)
			move(c, &s->due);
	}
}

static void copy_answer(struct kith_http_call *c, const struct kith_http_call *last)
{
	kith_http_answer_like(c, last);
	if (c->body.bad || c->headers.bad)
		kith_http_say(c, 503, no_memory);
	c->server->runs++;
	c->server->written += c->body.len;
	move(c, &c->server->ready);
}

/* A blocking query that repeats the last long one queues behind it, and may then get a copy. */
static bool follows_long_answer(const struct kith_http *s, const struct kith_http_call *c)
{
	return !kith_list_is_empty(&s->sliced) &&
	       kith_http_waits_like(c, KITH_CONTAINER(s->sliced.prev, struct kith_http_call, link));
}

/* A copy is as good as an own answer, because it has the index of its start. */
static void continue_long_answer(struct kith_http *s, struct kith_rpc_time t)
{
	struct kith_http_call *first = first_of(&s->sliced), *c;

	run(first, t);
	begin_turn(s);
	while (has_turn(s) && (c = first_of(&s->sliced)) != NULL &&
	       kith_http_is_answered_by(c, first, t.now))
		copy_answer(c, first);
}

bool kith_http_has_long_answer(const struct kith_http *s)
{
	return !kith_list_is_empty(&s->sliced);
}

static bool may_streams_be_due(const struct kith_http *s)
{
	return (!kith_list_is_empty(&s->streams) && s->feed_changes != s->host.app->feeds.changes) ||
	       (!kith_list_is_empty(&s->waiting) &&
		s->offers_revision != kith_offers_revision(s->host.offers));
}

bool kith_http_tick(struct kith_http *s, struct kith_rpc_time t)
{
	const struct kith_http_call *last = NULL; /* it stays until the host has it */
	struct kith_directory *d = s->host.directory;
	struct kith_http_call *c;

	s->now = t.now;
	index_drain(s, t);
	if (!kith_list_is_empty(&s->waiting) && t.now >= kith_us_add(s->looked, KITH_HTTP_LOOK_GAP) &&
	    !kith_directory_is_current(d)) {
		s->looked = t.now;
		/* Without memory it is as it was, until the next look. */
		(void)kith_directory_follow(d, t.now);
	}
	if (!kith_list_is_empty(&s->streams))
		kith_feeds_update(s->host.app);
	if (d->index != s->index || t.now >= s->until || may_streams_be_due(s))
		call_up(s, t.now, d->index != s->index);
	s->index = d->index;
	s->feed_changes = s->host.app->feeds.changes;
	s->offers_revision = kith_offers_revision(s->host.offers);
	collect(s);
	begin_turn(s); /* whoever asks all the time does not stop those that wait */
	while (has_turn(s) && (c = first_of(&s->due)) != NULL) {
		if (kith_http_is_answered_by(c, last, t.now)) {
			copy_answer(c, last);
		} else if (follows_long_answer(s, c)) {
			move(c, &s->sliced);
		} else {
			run(c, t);
			last = c;
		}
	}
	if (!s->has_sliced && kith_http_has_long_answer(s))
		continue_long_answer(s, t);
	s->has_sliced = false;
	begin_turn(s);
	return kith_http_cache_expire(&s->cache, t.now);
}

kith_us kith_http_deadline(const struct kith_http *s)
{
	/* A request that came since the last tick may have brought the directory up to date. */
	if (!kith_list_is_empty(&s->due) || !kith_list_is_empty(&s->sliced) || may_streams_be_due(s) ||
	    (!kith_list_is_empty(&s->waiting) && s->host.directory->index != s->index))
		return s->now;
	if (!kith_list_is_empty(&s->waiting) && !kith_directory_is_current(s->host.directory))
		return kith_us_add(s->looked, KITH_HTTP_LOOK_GAP);
	return s->until;
}

/* --- life ------------------------------------------------------------------------------------ */

int kith_http_new(struct kith_http **out, const struct kith_http_host *host,
		  const struct kith_http_route *const *extra_tables)
{
	struct kith_http_route *route;
	struct kith_http *s;
	size_t count = 0;

	while (kith_calls[count].name != NULL)
		count++;
	s = kith_mem_new(host->directory->alloc, 1, sizeof(*s) + (count + 2) * sizeof(*route));
	if (s == NULL)
		return KITH_ENOMEM;
	route = s->of_calls;
	for (const struct kith_call *call = kith_calls; call->name != NULL; call++)
		if (call->path != NULL)
			*route++ = (struct kith_http_route){kith_http_method_of(call->method), call->path,
							    call->right == KITH_CALL_CHANGE,
							    kith_http_native, call->help, .call = call};
	*route = (struct kith_http_route){KITH_HTTP_GET, "/kith/v1/openapi.json", false, kith_http_openapi,
					  "this API as an OpenAPI document", .call = NULL};
	s->host = *host;
	s->extra_tables = extra_tables;
	s->index = host->directory->index;
	s->until = KITH_NEVER;
	kith_http_cache_init(&s->cache, host->directory->alloc);
	kith_list_init(&s->waiting);
	kith_list_init(&s->due);
	kith_list_init(&s->calling);
	kith_list_init(&s->sliced);
	kith_list_init(&s->ready);
	kith_list_init(&s->streams);
	*out = s;
	return 0;
}

void kith_http_free(struct kith_http **http)
{
	struct kith_http *s = *http;
	struct kith_link *const lists[] = {&s->waiting, &s->due, &s->calling, &s->sliced, &s->ready};

	if (s == NULL)
		return;
	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		while (!kith_list_is_empty(lists[i])) {
			struct kith_http_call *c = first_of(lists[i]);

			kith_http_close(&c);
		}
	kith_http_cache_expire(&s->cache, KITH_NEVER);
	kith_mem_free(s->host.directory->alloc, s);
	*http = NULL;
}
