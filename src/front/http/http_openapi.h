/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_openapi.h: all routes as an OpenAPI document, for programs that make clients or
 * forms of it. It is made from the tables of routes and of calls when it is asked for, so it says what
 * this kithd does.
 */
#ifndef KITH_QUERY_HTTP_OPENAPI_H
#define KITH_QUERY_HTTP_OPENAPI_H

#include "front/http/http.h"

/* The route that answers it. */
void kith_http_openapi(struct kith_http_call *c);

#endif
