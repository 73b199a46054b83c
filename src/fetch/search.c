/* SPDX-License-Identifier: ISC */
#include "fetch/search.h"

#include <string.h>

enum { SEARCHED_BYTES = 1 << 20, PIECE_BYTES = 512 };

static size_t least(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* The window keeps the end of the former piece, because the text may begin there. */
void kith_search_feed(struct kith_body_search *s, const char *p, size_t len)
{
	while (len > 0 && !kith_search_is_over(s)) {
		const size_t piece = least(least(len, PIECE_BYTES), SEARCHED_BYTES - s->fed_bytes);
		const size_t kept = least(s->window_len, sizeof s->window - PIECE_BYTES);

		memmove(s->window, s->window + s->window_len - kept, kept);
		memcpy(s->window + kept, p, piece);
		s->window_len = kept + piece;
		s->fed_bytes += piece;
		s->is_found = memmem(s->window, s->window_len, s->text, strlen(s->text)) != NULL;
		p += piece;
		len -= piece;
	}
}

bool kith_search_is_found(const struct kith_body_search *s)
{
	return s->is_found || *s->text == '\0';
}

bool kith_search_is_over(const struct kith_body_search *s)
{
	return kith_search_is_found(s) || s->fed_bytes == SEARCHED_BYTES;
}
