/* SPDX-License-Identifier: ISC */
#include "files/vouching.h"
#include "files/base64.h"
#include <string.h>

enum { LINE_BYTES = 48 }; /* 64 characters, so that each line is base64 by itself */

const char *kith_vouching_take(void *place, const char *value, bool)
{
	struct kith_vouching_line *line = place;
	size_t len = sizeof line->bytes - line->len;

	if (kith_base64_read(value, line->bytes + line->len, &len) != 0)
		return "not base64, or too long; copy the file again";
	line->len += len;
	return NULL;
}

void kith_vouching_print(struct kith_text *t, const struct kith_vouching_line *lines, uint8_t count)
{
	char text[4 * LINE_BYTES / 3 + 1];

	for (uint8_t i = 0; i < count; i++)
		for (size_t at = 0; at < lines[i].len; at += LINE_BYTES) {
			size_t more = lines[i].len - at < LINE_BYTES ? lines[i].len - at : LINE_BYTES;

			kith_base64_write(lines[i].bytes + at, more, text);
			kith_text_str(t, at == 0 ? "vouching = " : "\t");
			kith_text_str(t, text);
			kith_text_str(t, "\n");
		}
}
