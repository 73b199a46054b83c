/* SPDX-License-Identifier: ISC */
#include "files/secret.h"
#include "base/encoding.h"

static bool is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

const char *kith_secret_line(const char *text, size_t len, struct kith_bytes *secret)
{
	const char *start = text + kith_bom_length(text, len), *end = memchr(text, '\n', len);

	*secret = (struct kith_bytes){(const uint8_t *)text, 0};
	if (kith_is_utf16(text, len))
		return KITH_UTF16_MESSAGE;
	if (end == NULL)
		end = text + len;
	while (start < end && is_blank(*start))
		start++;
	while (start < end && is_blank(end[-1]))
		end--;
	*secret = (struct kith_bytes){(const uint8_t *)start, (size_t)(end - start)};
	return start < end ? NULL : "the first line is blank; put the secret there";
}
