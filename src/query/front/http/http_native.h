/* SPDX-License-Identifier: ISC */
/*
 * query/front/http/http_native.h: kith's own routes, /kith/v1/...: the calls of the RPC
 * (query/codec/calls.h), each at its path.
 *
 *	path, arguments, body -> the map of arguments -> the row of the table of calls -> its envelope
 *
 * So a route has no handler of its own, and what a call takes, refuses and answers is the same both ways.
 * A call that is answered later keeps its request open. To put one there: a row in http_native.c.
 *
 * A list can be waited for: with ?index=N it is answered once its index is above N, and after ?wait_ms=T
 * at the latest. kith.changes calls that index "from", as the RPC does.
 */
#ifndef KITH_QUERY_HTTP_NATIVE_H
#define KITH_QUERY_HTTP_NATIVE_H

#include "query/front/http/http.h"

struct kith_call;

extern const struct kith_http_route kith_http_native_routes[];

/* The call behind a route, and whether it can be waited for; NULL: it is none of these. */
const struct kith_call *kith_http_native_call(const struct kith_http_route *route, bool *is_waited_for);

/* An error as the calls have it: for what is refused before there is a call. */
void kith_http_native_refuse(struct kith_http_call *c, unsigned status, const char *code,
			     const char *message, const char *hint);

#endif
