/* SPDX-License-Identifier: ISC */
/* front/http/http_refusal.h: the names of the methods, and the answers that no handler gives. */
#ifndef KITH_QUERY_HTTP_REFUSAL_H
#define KITH_QUERY_HTTP_REFUSAL_H

#include "front/http/http.h"

/* Returns GET for HEAD, whose body the host drops, and KITH_HTTP_METHOD_COUNT for an unknown one. */
enum kith_http_method kith_http_method_of(const char *text);
/* Refuses the request in the form that the clients of its path read. */
void kith_http_fail(struct kith_http_call *c, unsigned status, const char *code,
		    const char *message, const char *hint);
void kith_http_refuse_path(struct kith_http_call *c);
/* `allowed` has a bit for each method of the path. */
void kith_http_refuse_method(struct kith_http_call *c, const char *method, unsigned allowed);

#endif
