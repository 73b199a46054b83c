/* SPDX-License-Identifier: ISC */
/* base/url.h: removes the secrets of the URLs in a text for people. */
#ifndef KITH_BASE_URL_H
#define KITH_BASE_URL_H

#include "base/text.h"

/* Appends `text` without the user, the password and the query of each URL in it. Programs also print
 * a URL without its scheme and host, so "?KEY=" starts a query in any word. */
void kith_url_add_without_secrets(struct kith_text *out, const char *text);

#endif
