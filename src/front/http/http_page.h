/* SPDX-License-Identifier: ISC */
/*
 * front/http/http_page.h: the status page at "/": the files of front/http/page/,
 * which are compiled in.
 *
 *	page.html --the members as a table, for browsers without scripts--> the answer
 *	page.js asks /kith/v1/ for the rest, as any other client would
 *
 * Nothing on it can change anything, and it loads nothing from elsewhere: its headers forbid both.
 */
#ifndef KITH_QUERY_HTTP_PAGE_H
#define KITH_QUERY_HTTP_PAGE_H

#include "front/http/http.h"

extern const struct kith_http_route kith_http_page_routes[];

#endif
