/* SPDX-License-Identifier: ISC */
#include "api/calls/cursor.h"

#include "base/ascii.h"

#include <string.h>

bool kith_cursor_take(struct kith_bytes *rest, char separator, struct kith_bytes *word)
{
	const uint8_t *end = rest->len > 0 ? memchr(rest->p, separator, rest->len) : NULL;

	if (end == NULL)
		return false;
	*word = (struct kith_bytes){rest->p, (size_t)(end - rest->p)};
	*rest = (struct kith_bytes){end + 1, rest->len - word->len - 1};
	return true;
}

bool kith_cursor_read_end(struct kith_bytes rest, char separator, struct kith_bytes *word,
			  struct kith_cursor_counts *counts)
{
	uint64_t total = 0, unproven = 0;
	struct kith_bytes digits;

	*word = rest;
	if (kith_cursor_take(&rest, separator, word) &&
	    !(kith_cursor_take(&rest, separator, &digits) &&
	      kith_decimal_parse(digits, UINT32_MAX, &total) &&
	      kith_decimal_parse(rest, UINT32_MAX, &unproven)))
		return false;
	*counts = (struct kith_cursor_counts){(uint32_t)total, (uint32_t)unproven};
	return true;
}

void kith_cursor_write_counts(struct kith_text *t, char separator, struct kith_cursor_counts counts)
{
	kith_text_mem(t, &separator, 1);
	kith_text_u64(t, counts.total);
	kith_text_mem(t, &separator, 1);
	kith_text_u64(t, counts.unproven);
}
