/* SPDX-License-Identifier: ISC */
/* api/request/call.h: one row of a table of calls. The tables are in api/calls and front/serf. */
#ifndef KITH_QUERY_CALL_H
#define KITH_QUERY_CALL_H

#include "api/state/host.h"
#include "codec/tree.h"

enum kith_arg_type {
	KITH_ARG_TEXT,
	KITH_ARG_BYTES,    /* bin, or text */
	KITH_ARG_TEXTS,    /* array of texts */
	KITH_ARG_TEXT_MAP, /* text to text */
	KITH_ARG_UINT_MAP, /* text to number from 0 */
	KITH_ARG_MAPS,     /* array of maps */
	KITH_ARG_UINT,
	KITH_ARG_INT,
	KITH_ARG_BOOL
};

/* Nil stands for "not given" everywhere, as Serf's clients send it. */
struct kith_arg {
	const char *name; /* NULL ends the list */
	enum kith_arg_type type;
	bool is_required;
	bool is_public; /* the history may hold its text; of a map, its keys */
	const struct kith_call *items; /* the keys of each of its MAPS; NULL: those of a check */
};

enum kith_call_kind { KITH_CALL_SERF, KITH_CALL_NATIVE };
enum kith_call_right {
	KITH_CALL_HELLO, /* handshake and auth: before the key */
	KITH_CALL_LOOK,
	KITH_CALL_CHANGE
};

/* What follows the head of a reply, also after an error. */
enum kith_reply_shape {
	KITH_REPLY_NONE,
	KITH_REPLY_ENVELOPE, /* native */
	KITH_REPLY_JOIN,     /* {"Num"} */
	KITH_REPLY_MEMBERS,  /* {"Members"} */
	KITH_REPLY_KEYS,     /* {"Keys","Messages","NumErr","NumNodes","NumResp"} */
	KITH_REPLY_STATS,    /* {group: {name: text}} */
	KITH_REPLY_COORD     /* {"Coord","Ok"} */
};

/* Whose index an HTTP client can wait for. */
enum kith_call_watch {
	KITH_WATCH_NONE,
	KITH_WATCH_MEMBERS,
	KITH_WATCH_MEMBER,
	KITH_WATCH_SERVICES,
	KITH_WATCH_FAILOVER,
	KITH_WATCH_CHANGES
};

struct kith_request;

struct kith_call {
	const char *name; /* NULL ends a table */
	enum kith_call_kind kind;
	enum kith_call_right right;
	enum kith_access access; /* the narrowest that may call it; by default only the full one */
	bool is_frequent;  /* a change such as a heartbeat, which would flood the history */
	bool is_query;     /* its answers are not stored, so it takes no idempotency key */
	bool lists_if_bare; /* without arguments it changes nothing */
	bool needs_view;    /* it fails until the host is ready */
	bool is_lookup;     /* of the service in "name", which may be known earlier */
	bool has_body; /* of the request; native rows always have one */
	enum kith_reply_shape shape;
	const struct kith_arg *args; /* NULL: none */
	/* Answers (api/request/reply.h), or waits (api/request/wait.h). */
	void (*run)(struct kith_request *r);
	const char *method, *path, *help; /* its HTTP route; NULL: it has none */
	enum kith_call_watch watch;
};

#define KITH_ARGS(...) (const struct kith_arg[]){__VA_ARGS__, {.name = NULL}}
#define KITH_ARG(n, t, ...) {.name = n, .type = KITH_ARG_##t, __VA_ARGS__}
/* The argument for a row of codec/fields.h. */
#define KITH_FIELD_ARG(id, n, t, ...) \
	{.name = n, .type = KITH_ARG_OF_##t, .is_public = KITH_FIELD_##id == KITH_FIELD_ADDRESS},
#define KITH_ARG_OF_TEXT KITH_ARG_TEXT
#define KITH_ARG_OF_HEALTH KITH_ARG_TEXT
#define KITH_ARG_OF_NUMBER KITH_ARG_UINT
#define KITH_ARG_OF_DURATION KITH_ARG_UINT
#define KITH_ARG_OF_SWITCH KITH_ARG_BOOL
#define KITH_ARG_OF_TEXTS KITH_ARG_TEXTS
#define KITH_ARG_OF_HOSTS KITH_ARG_TEXTS
#define KITH_ARG_OF_PAIRS KITH_ARG_TEXT_MAP
#define KITH_ARG_OF_PORTS KITH_ARG_UINT_MAP

/* NULL: unknown. */
const struct kith_call *kith_call_find(const struct kith_call *rows, struct kith_bytes name);
/* An argument of the row; NULL: it has none of this name. */
const struct kith_arg *kith_call_arg(const struct kith_call *call, struct kith_bytes name);
/* Whether `args` fit the row. KITH_EINVAL with a sentence (size >= 128). Unknown arguments are
 * refused for native rows and skipped for Serf's. */
[[nodiscard]] int kith_call_check(const struct kith_call *call, struct kith_value args, char *why,
				  size_t size);

#endif
