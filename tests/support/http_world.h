/* SPDX-License-Identifier: ISC */
/*
 * support/http_world.h: HTTP over the RPC server of support/rpc_world.h, asked by texts.
 *
 *	http_is(&w, "GET /kith/v1/version", 200);
 *	http_holds(&w, "\"ok\":true");
 */
#ifndef KITH_TEST_HTTP_WORLD_H
#define KITH_TEST_HTTP_WORLD_H

#include "front/http/http.h"
#include "support/rpc_world.h"

struct http_world {
	struct rpc_world rpc; /* its node is the test's to change */
	struct kith_http *http;
	enum kith_http_from from;
	const char *host, *origin, *token, *accept, *body; /* of the next requests; may be NULL */
	const char *consul_namespace, *consul_partition;   /* the same */
	unsigned status;      /* of the last answer, and the rest of it; 0: there is none yet */
	char type[64], headers[2048], text[1 << 18];
};

/* Requests come by the unix socket; the token is "secret". */
void http_world_init(struct http_world *w);
void http_world_fini(struct http_world *w);
/* "METHOD TARGET"; the call, if it is not answered at once. */
struct kith_http_call *http_ask(struct http_world *w, const char *request);
/* Both clocks go on; takes an answer, if there is one. */
void http_run(struct http_world *w, kith_us by);
/* Asks, and compares the status. */
void http_is(struct http_world *w, const char *request, unsigned status);
/* The body has this text in it. */
void http_holds(const struct http_world *w, const char *part);
/* "" if it is not there. */
const char *http_header(const struct http_world *w, const char *name);

#endif
