/* SPDX-License-Identifier: ISC */
/* fetch/search.h: looks for a text in the first MiB of a body that arrives in pieces. */
#ifndef KITH_FETCH_SEARCH_H
#define KITH_FETCH_SEARCH_H

#include <stddef.h>

/* Set `text`, and leave the rest zero. */
struct kith_body_search {
	const char *text; /* borrowed; at most 255 bytes; "" counts as found */
	size_t fed_bytes, window_len;
	bool is_found;
	char window[1024]; /* the latest bytes */
};

void kith_search_feed(struct kith_body_search *s, const char *p, size_t len);
bool kith_search_is_found(const struct kith_body_search *s);
/* Returns true if no further byte can change the result. */
bool kith_search_is_over(const struct kith_body_search *s);

#endif
