/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_native.h: kith's own routes, /kith/v1/...: the calls of
 * api/calls/table.c, each at its path.
 *
 *	path, arguments, body -> the map of arguments -> the row of the table of calls -> its envelope
 *
 * So a route has no handler of its own, and what a call takes, refuses and answers is the same both ways.
 * A call that is answered later keeps its request open.
 *
 * A list can be waited for: with ?index=N it is answered once its index is above N, and after ?wait_ms=T
 * at the latest. kith.changes calls that index "from", as the RPC does.
 */
#ifndef KITH_QUERY_HTTP_NATIVE_H
#define KITH_QUERY_HTTP_NATIVE_H

#include "front/http/http.h"

/* The replies of calls, as JSON. */
extern const struct kith_front kith_http_front;

/* The handler of every call's route. */
void kith_http_native(struct kith_http_call *c);
/* Runs a call with a msgpack map of arguments. c->r.front frames the reply. */
void kith_http_run_call(struct kith_http_call *c, const struct kith_call *call,
			const struct kith_buf *args);
/* http_change.c. Both return false if the request is answered, or waits for its idempotency key. */
bool kith_http_change_read_key(struct kith_http_call *c, const char *value);
bool kith_http_change_admit(struct kith_http_call *c);

/* An error as the calls have it: for what is refused before there is a call. */
void kith_http_native_refuse(struct kith_http_call *c, unsigned status, const char *code,
			     const char *message, const char *hint);
/* Answers for an error of kith_http_target_read(). */
void kith_http_refuse_target(struct kith_http_call *c, const char *target, int error);

#endif
