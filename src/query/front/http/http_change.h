/* SPDX-License-Identifier: ISC */
/* Runs the routes that their tables mark as changes: applies Idempotency-Key. */
#ifndef KITH_QUERY_HTTP_CHANGE_H
#define KITH_QUERY_HTTP_CHANGE_H

#include "query/front/http/http.h"

/* Reads the header's value, which may be NULL. Answers and returns false if it is invalid. */
bool kith_http_change_read_key(struct kith_http_call *c, const char *value);
/* Takes the place of the route's handler. Call it again at kith_retry_deadline(). */
void kith_http_change_run(struct kith_http_call *c);

#endif
