/* SPDX-License-Identifier: ISC */
/*
 * api/calls/cursor.h: the counts at the end of the field `next` of a list.
 *
 * The first page counts all matches, and each later page repeats those counts. Otherwise every page
 * would visit every entry, and a list would cost the square of its length.
 */
#ifndef KITH_QUERY_CURSOR_H
#define KITH_QUERY_CURSOR_H

#include "base/text.h"

enum { KITH_CURSOR_COUNTS_BYTES = 2 * sizeof(" 4294967295") };

struct kith_cursor_counts {
	uint32_t total; /* 0: the cursor has no counts, so its page must count */
	uint32_t unproven;
};

/* Removes the text before the first separator, and that separator, from `rest`. Returns false and
 * changes nothing if there is none. */
bool kith_cursor_take(struct kith_bytes *rest, char separator, struct kith_bytes *word);
/* Splits the end of a cursor into its last word and the counts, which may be missing. Returns false
 * if they are malformed. */
[[nodiscard]] bool kith_cursor_read_end(struct kith_bytes rest, char separator,
					struct kith_bytes *word, struct kith_cursor_counts *counts);
void kith_cursor_write_counts(struct kith_text *t, char separator,
			      struct kith_cursor_counts counts);

#endif
