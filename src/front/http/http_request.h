/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_request.h: the target of a request, "/kith/v1/members/web-1?wait=5s&index=7",
 * taken apart.
 *
 * The path is cut at its slashes before each piece is decoded, so that a name may hold any of them as
 * %2F. In arguments "+" is a blank, as forms and most clients write it. A zero byte is refused: no text
 * has one.
 */
#ifndef KITH_QUERY_HTTP_REQUEST_H
#define KITH_QUERY_HTTP_REQUEST_H

#include "front/http/http.h"

/* Fills segments and args, which lie in *memory, to be freed by the caller. KITH_EMALFORMED: it has no
 * path, or a wrong %; KITH_ETOOBIG, KITH_ENOMEM: then *memory is NULL. */
[[nodiscard]] int kith_http_target_read(const char *asked, const struct kith_alloc *alloc,
					struct kith_http_request *r, void **memory);
/* Whether the path is that of a route, and what stands for the pattern's ":..." pieces. */
bool kith_http_path_fits(const struct kith_http_request *r, const char *pattern,
			 struct kith_bytes params[KITH_HTTP_PARAMS_MAX]);

/* Makes one piece of the last two, with the slash between them. False: there are no more than two. */
bool kith_http_path_join(struct kith_http_request *r);

/* Whether both ask for the same path with the same arguments. */
bool kith_http_is_same(const struct kith_http_request *a, const struct kith_http_request *b);

#endif
