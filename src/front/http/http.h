/* SPDX-License-Identifier: ISC */
/*
 * front/http/http.h: HTTP's door: a whole request in, a whole answer out. No I/O and no clock;
 * the daemon has the sockets (daemon/net/http.c) and says what time it is.
 *
 *	request --http_request--> path, arguments --http_gate--> who may --http.c--> the route
 *	--its handler--> status, headers, body
 *
 * A route is a row of a table, and a table belongs to who answers its rows: http_native.c makes kith's own
 * from the table of calls. http.c lists the tables; the daemon adds Consul's.
 * To add a route: a row and a handler,
 *
 *	static void services(struct kith_http_call *c)
 *	{
 *		const struct kith_offer_range range = kith_directory_offers(d, c->params[0]);
 *		struct kith_writer w;
 *
 *		if (range.index <= asked && !c->is_over) {
 *			kith_http_wait(c, until);    a long poll: from the start again when something
 *			return;                      has changed, and once more when the time is over
 *		}
 *		kith_http_answer(c, 200, KITH_HTTP_JSON);
 *		kith_write_init(&w, &kith_form_json, &c->body);
 *		...
 *	}
 *
 * The directory is recent when a handler runs (kith_directory_follow()); kith's own calls see to that
 * themselves. What a handler has written before it waits is forgotten.
 *
 * The host's loop:
 *
 *	request complete:  c = kith_http_ask(s, t, &asked, user);
 *	always at the end: kith_http_tick(s, t);
 *	then:              while ((c = kith_http_ready(s)) != NULL)
 *	                           send c->status, the headers, c->body; kith_http_close(&c)
 *	client gone:       kith_http_close(&c);
 *	wait until:        kith_http_deadline(s)
 */
#ifndef KITH_QUERY_HTTP_H
#define KITH_QUERY_HTTP_H

#include "api/calls/watch.h"
#include "api/request/change.h"
#include "base/list.h"
#include "codec/buf.h"
#include "codec/out.h"
#include "codec/tree.h"
#include "directory/directory.h"
#include "front/http/http_cache.h"

#define KITH_HTTP_JSON "application/json"
#define KITH_HTTP_TEXT "text/plain; charset=utf-8"

enum { KITH_HTTP_PARAMS_MAX = 2 }; /* in the pattern of a route */

#define KITH_HTTP_METHODS(X) \
	X(GET) \
	X(PUT) \
	X(POST) \
	X(DELETE)
enum kith_http_method {
#define X(name) KITH_HTTP_##name,
	KITH_HTTP_METHODS(X)
#undef X
	KITH_HTTP_METHOD_COUNT
};

/* Columns and kinds as in kith/stats.h. */
#define KITH_HTTP_COUNTERS_BY_KIND(X, NOW) \
	X(answers, "requests answered") \
	X(refused, "requests answered with 4xx: invalid, unknown or not allowed") \
	X(failed, "requests answered with 5xx: not carried out") \
	NOW(waiting, "blocking requests waiting now")
struct kith_http_counters {
#define X(name, help) uint64_t name;
	KITH_HTTP_COUNTERS_BY_KIND(X, X)
#undef X
};

/* Where a request came from, which decides what it may. */
enum kith_http_from {
	KITH_HTTP_UNIX,     /* a unix socket: all that its access allows */
	KITH_HTTP_LOOPBACK, /* looks without a token */
	KITH_HTTP_LOCAL,    /* network.local, http.monitor: reads without a token, but no secrets */
	KITH_HTTP_NETWORK,  /* shows a token for everything */
	KITH_HTTP_PAGE      /* the page socket: reads, but no secrets, even with the token */
};

/* A request as it was received: all borrowed until the call is closed; headers that are missing are
 * NULL. */
struct kith_http_asked {
	enum kith_http_from from;
	enum kith_access access; /* less than full on the application socket */
	const char *method, *target;
	const char *host, *origin, *token;
	const char *fetch_site, *fetch_mode, *user_agent, *accept_language; /* these reveal a browser */
	const char *idempotency_key;
	struct kith_rpc_caller caller;
	const char *accept;      /* the types that the client takes */
	const char *consul_namespace, *consul_partition;
	struct kith_bytes body;
};

/* "?name=value", both decoded. Without "=" the value has no bytes. */
struct kith_http_arg {
	struct kith_bytes name, value;
};

struct kith_http_request {
	enum kith_http_method method;
	bool is_head;                      /* the method is then GET */
	enum kith_http_from from;
	struct kith_bytes *segments;       /* of the path, each decoded by itself */
	const struct kith_http_arg *args;  /* in their order, also those that come again */
	uint32_t segment_count, arg_count;
	const char *accept;                /* as it was asked; may be NULL */
	const char *consul_namespace, *consul_partition; /* the same */
	struct kith_bytes body;
};

/* What the daemon lends; all is borrowed as long as the server lives. */
struct kith_http_host {
	struct kith_node *node;
	struct kith_directory *directory;
	struct kith_offers *offers;
	struct kith_app *app;
	const char *cluster; /* name */
	const char *version; /* of the daemon */
	const char *token;   /* that allows changes over TCP, and all from the network; "": none does */
	const char *old_token;	  /* optional; has the same rights */
	bool is_loopback_trusted; /* changes over TCP, too, need no token if they come from loopback */
	kith_own_test_f *is_listed_name; /* optional; accepts further names in the Host header */
	void *ctx;
};

struct kith_http;
struct kith_http_call;

struct kith_http_route {
	enum kith_http_method method;
	const char *path; /* "/v1/health/service/:name"; NULL ends a table */
	bool is_change;
	void (*run)(struct kith_http_call *c);
	const char *help; /* a line */
	const struct kith_call *call; /* of one of kith's own routes; else NULL */
	const char *parameters; /* the arguments that the handler sees, blank-separated; NULL: all */
	void (*serve)(struct kith_http_call *c); /* optional; runs instead of `run`, and calls it */
	bool needs_body; /* a route that is no call requires a JSON object */
};

/* One request, from its arrival until its answer is sent. */
struct kith_http_call {
	const struct kith_http_host *host;
	struct kith_http_cache *cache; /* the server's */
	struct kith_http_request request;
	struct kith_request r; /* its part in the write path; a handler may wait through it, too */
	struct kith_bytes params[KITH_HTTP_PARAMS_MAX]; /* what stands for ":..." in the path, in order */
	struct kith_rpc_time t;
	bool is_over; /* the time that was waited for is over: it has to be answered */

	/* The answer. */
	unsigned status;
	const char *type;        /* of the body; borrowed; NULL: there is no body */
	struct kith_buf headers; /* name NUL value NUL, ... */
	struct kith_buf body;

	/* http.c's own. */
	struct kith_http *server;
	const struct kith_http_route *route;
	void *user;              /* the host's */
	struct kith_link link;   /* in the list of those that wait, or that are ready */
	kith_us until;
	bool is_abandoned;       /* the client has gone, but its retry will need the result */
	void *memory;            /* owned: path and arguments */
	struct kith_buf packed;  /* the body as msgpack, and */
	struct kith_tree *tree;  /* owned: as values; both made when it is asked for */
	uint64_t known;          /* the index that the client has */
	kith_us ends_at;         /* of a native long poll, which may look again before that */

	struct { /* see http_slices.h */
		struct kith_http_slices *all; /* owned; NULL unless the answer takes several turns */
		uint64_t index;
		uint32_t began;    /* the directory's pause.steps */
		bool awaits_tests; /* a row of an earlier slice does */
	} slices;

	/* Of a stream: see http_watch.h. */
	struct kith_watch watch;
	kith_us heartbeat_us;
	struct kith_link in_streams, *streams; /* the server's list */

	/* Of a session: see http_session.h. */
	char session_id[KITH_SERVICE_ID_MAX + 1];
	const char *session_state; /* static; as last reported, or NULL before the first event */
};

/* --- for handlers ---------------------------------------------------------------------------- */

/* Begins an answer: what was written before is gone. */
void kith_http_answer(struct kith_http_call *c, unsigned status, const char *type);
/* Returns whether both are blocking queries with the same words. */
bool kith_http_waits_like(const struct kith_http_call *c, const struct kith_http_call *other);
/* Returns whether a blocking query may get a copy of the answer to `last`, which may be NULL. */
bool kith_http_is_answered_by(const struct kith_http_call *c, const struct kith_http_call *last,
			      kith_us now);
/* Copies the whole answer of another call. It may pause (directory/pause.h). */
void kith_http_answer_like(struct kith_http_call *c, const struct kith_http_call *other);
/* A whole answer of plain text. Bytes that are not UTF-8 become U+FFFD. */
void kith_http_say(struct kith_http_call *c, unsigned status, const char *text);
void kith_http_header(struct kith_http_call *c, const char *name, const char *value);
void kith_http_header_u64(struct kith_http_call *c, const char *name, uint64_t value);
/* Not now: runs the handler again when the directory has changed, and at `until` at the latest. */
void kith_http_wait(struct kith_http_call *c, kith_us until);
/* Returns true if the host is ready. Otherwise the handler returns: the request either waits, or has
 * failed with this status and a text that is `prefix` and the cause. */
bool kith_http_require_ready(struct kith_http_call *c, unsigned status, const char *prefix);
/* The first argument of a name; NULL if there is none, or the route has no such parameter. */
const struct kith_http_arg *kith_http_arg(const struct kith_http_call *c, const char *name);

/* The body as a value, whatever it says that it is; nil without one. Borrowed until the call is closed.
 * KITH_EMALFORMED: it is no JSON; KITH_ETOOBIG, KITH_ENOMEM; `why` (of 128 bytes or more) says where and
 * what. */
[[nodiscard]] int kith_http_body(struct kith_http_call *c, struct kith_value *out, char *why, size_t size);

static inline struct kith_http_call *kith_http_call_of(struct kith_request *r)
{
	return KITH_CONTAINER(r, struct kith_http_call, r);
}

/* Returns the index of the last change of this host's drain, which the directory does not hold. */
uint64_t kith_http_drain_index(const struct kith_http_call *c);

/* All routes of all tables; NULL after the last. */
const struct kith_http_route *kith_http_route_at(const struct kith_http *s, size_t i);

/* --- for the daemon -------------------------------------------------------------------------- */

/* Serves the built-in routes and `extra_tables`, a borrowed list that ends with NULL. May return
 * KITH_ENOMEM. */
[[nodiscard]] int kith_http_new(struct kith_http **s, const struct kith_http_host *host,
				const struct kith_http_route *const *extra_tables);
/* Frees every call still open, too. */
void kith_http_free(struct kith_http **s);
/* A request is complete. NULL: no memory. */
struct kith_http_call *kith_http_ask(struct kith_http *s, struct kith_rpc_time t,
				     const struct kith_http_asked *asked, void *user);
/* The next call that has its answer; it stays the host's until it is closed. NULL: none. */
struct kith_http_call *kith_http_ready(struct kith_http *s);
/* Returns whether the answer is one part of an endless body. A later answer that is none ends that body. */
static inline bool kith_http_is_stream(const struct kith_http_call *c)
{
	return (c->watch.feed != NULL || c->r.has_session) && c->status == 200;
}
/* The part has been sent. The call becomes ready again when it has the next one. */
void kith_http_continue(struct kith_http_call *c, kith_us now);
void kith_http_close(struct kith_http_call **c);
struct kith_http_counters kith_http_counted(const struct kith_http *s);
/* Returns whether a call without an answer needs only further turns, and awaits no event. */
bool kith_http_is_at_work(const struct kith_http_call *c);
/* Returns whether an answer that takes several turns is under way. */
bool kith_http_has_long_answer(const struct kith_http *s);
/* Time passed, or the node changed. Returns true if the cache of answers has just emptied. */
bool kith_http_tick(struct kith_http *s, struct kith_rpc_time t);
kith_us kith_http_deadline(const struct kith_http *s);

#endif
