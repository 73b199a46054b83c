/* SPDX-License-Identifier: ISC */
/* front/http/http_accept.h: content negotiation with the Accept header (RFC 9110, 12.5.1). */
#ifndef KITH_QUERY_HTTP_ACCEPT_H
#define KITH_QUERY_HTTP_ACCEPT_H

/* Returns true if `accept` names `type` and ranks it above `usual`, the default type. If both are
 * named with equal weight, the first wins. `accept` may be NULL. */
bool kith_http_prefers(const char *accept, const char *type, const char *usual);

#endif
