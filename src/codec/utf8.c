/* SPDX-License-Identifier: ISC */
#include "codec/utf8.h"
#include "base/text.h"

size_t kith_utf8_next(const uint8_t *p, size_t len)
{
	uint32_t code;

	return p[0] < 0x80 ? 1 : kith_text_character(p, len, &code);
}

bool kith_utf8_is_text(const uint8_t *p, size_t len)
{
	for (size_t at = 0; at < len;) {
		size_t n = kith_utf8_next(p + at, len - at);

		if (n == 0)
			return false;
		at += n;
	}
	return true;
}
