/* SPDX-License-Identifier: ISC */
/*
 * Bytes as /etc/hosts or resolv.conf. A match needs both words in the text. Upper case and CRLF
 * change nothing, and neither does a commented line.
 */
#include "config.h"

#include "daemon/net/own_names.h"

#include "base/check.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static bool has(const void *text, size_t len, bool are_adjacent)
{
	FILE *file = tmpfile();
	bool is_found;

	KITH_ASSERT(file != NULL && fwrite(text, 1, len, file) == len);
	KITH_ASSERT(fseek(file, 0, SEEK_SET) == 0);
	is_found = kith_line_has_words(file, "search", "lan", are_adjacent);
	(void)fclose(file);
	return is_found;
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static const char comment[] = "# search lan\n";
	const bool in_line = has(buf, len, false), are_adjacent = has(buf, len, true);
	size_t used = sizeof(comment) - 1;
	char *variant = malloc(used + 2 * len);

	KITH_ASSERT(variant != NULL);
	memcpy(variant, comment, used);
	for (size_t i = 0; i < len; i++) {
		if (buf[i] == '\n')
			variant[used++] = '\r';
		variant[used++] = (char)toupper(buf[i]);
	}
	KITH_ASSERT(has(variant, used, false) == in_line);
	KITH_ASSERT(has(variant, used, true) == are_adjacent);
	KITH_ASSERT(in_line || !are_adjacent);
	KITH_ASSERT(!in_line || (memmem(variant, used, "SEARCH", 6) != NULL &&
				 memmem(variant, used, "LAN", 3) != NULL));
	free(variant);
	return 0;
}
