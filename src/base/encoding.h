/* SPDX-License-Identifier: ISC */
/* base/encoding.h: recognises the marks and encodings that editors add to a text file. */
#ifndef KITH_BASE_ENCODING_H
#define KITH_BASE_ENCODING_H

#include <string.h>

#define KITH_UTF16_MESSAGE "the file is encoded as UTF-16; save it as UTF-8"

/* Returns the length of a leading UTF-8 byte order mark, or 0. */
static inline size_t kith_bom_length(const void *text, size_t len)
{
	return len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
}

/* Recognises UTF-16 by its byte order mark, or by two ASCII characters at the start. */
static inline bool kith_is_utf16(const char *text, size_t len)
{
	if (len >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0))
		return true;
	if (len < 4)
		return false;
	return (text[0] != 0 && text[1] == 0 && text[2] != 0 && text[3] == 0) ||
	       (text[0] == 0 && text[1] != 0 && text[2] == 0 && text[3] != 0);
}

#endif
