/* SPDX-License-Identifier: ISC */
/* daemon/net/http_head.h: reads and writes HTTP headers, and refuses malformed requests. */
#ifndef KITH_DAEMON_HTTP_HEAD_H
#define KITH_DAEMON_HTTP_HEAD_H

#include "front/http/http.h"
#include <microhttpd.h>

/* Queues an error if the head is too large, or if a proxy could read it differently (RFC
 * 9112, 3.2, 5.1 and 6). Returns the result for the library's request handler. */
enum MHD_Result kith_httpd_check_head(struct MHD_Connection *mhd, const char *version);
/* Queues the error for a body above KITH_HTTP_BODY_MAX. */
enum MHD_Result kith_httpd_refuse_body(struct MHD_Connection *mhd);
/* Sets the fields of `asked` that come from headers. */
void kith_httpd_read_headers(struct MHD_Connection *mhd, struct kith_http_asked *asked);
void kith_httpd_write_headers(struct MHD_Response *r, const struct kith_http_call *c);

/* Cuts the arguments off a target in the library's own buffer, after the caller has copied it.
 * Before version 0.9.74, libmicrohttpd writes past its memory when the arguments exhaust it. */
void kith_httpd_hide_arguments(const char *target);

#endif
