/* SPDX-License-Identifier: ISC */
/*
 * front/consul/consul_route.h: the row of a Consul route, which lists its query parameters.
 *
 * A listed parameter is honoured by the handler, or refused by kith_consul_serve() before the
 * handler runs. Any other is ignored, as Consul ignores it: clients send the same options to every
 * route. /kith/v1/openapi.json publishes the lists, and contrib/check.d/consul.sh compares
 * each entry with Consul.
 */
#ifndef KITH_QUERY_CONSUL_ROUTE_H
#define KITH_QUERY_CONSUL_ROUTE_H

#include "front/http/http.h"

/* The parameters of every route. */
#define KITH_CONSUL_COMMON "token pretty ns namespace partition ap peer sameness-group sg "

/* The last arguments are the line of help, and any further fields. */
#define KITH_CONSUL_ROUTE(method_, path_, run_, parameters_, ...)                                  \
	{.method = KITH_HTTP_##method_,                                                            \
	 .path = (path_),                                                                          \
	 .is_change = KITH_HTTP_##method_ != KITH_HTTP_GET,                                        \
	 .run = (run_),                                                                            \
	 .parameters = KITH_CONSUL_COMMON parameters_,                                             \
	 .serve = kith_consul_serve,                                                               \
	 .help = __VA_ARGS__}

/* Checks the parameters, the headers and the scope of the body, and then runs the handler. */
void kith_consul_serve(struct kith_http_call *c);

/* Returns whether a boolean parameter is true, or present without a value. */
bool kith_consul_flag(const struct kith_http_call *c, const char *name);
/* Returns `limit`, or UINT32_MAX if there is none. */
uint32_t kith_consul_limit(const struct kith_http_call *c);
/* Returns the zone that `dc` names, or no bytes for the whole cluster. */
struct kith_bytes kith_consul_zone(const struct kith_http_call *c);
bool kith_consul_is_in_zone(const struct kith_member *m, struct kith_bytes zone);

#endif
