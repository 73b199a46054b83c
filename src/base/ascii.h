/* SPDX-License-Identifier: ISC */
/* base/ascii.h: digits, numbers and letter case. Unlike <ctype.h>, these ignore the locale. */
#ifndef KITH_BASE_ASCII_H
#define KITH_BASE_ASCII_H

#include "base/bytes.h"

#include <stdckdint.h>

static inline bool kith_is_digit(int c)
{
	return c >= '0' && c <= '9';
}

static inline uint8_t kith_ascii_lower(int c)
{
	return (uint8_t)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

/* Returns the value of a hexadecimal digit of either case, or -1. */
static inline int kith_hex_digit(int c)
{
	const int lower = kith_ascii_lower(c);

	return kith_is_digit(c) ? c - '0' : lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* Reads the digits that start the first `len` bytes, and returns their count. A string may pass
 * SIZE_MAX. Returns 0 and leaves *out alone if there is no digit, or the value is above max. */
static inline size_t kith_decimal_scan(const void *text, size_t len, uint64_t max, uint64_t *out)
{
	const uint8_t *p = text;
	uint64_t value = 0;
	size_t count = 0;

	for (; count < len && kith_is_digit(p[count]); count++) {
		if (ckd_mul(&value, value, 10) || ckd_add(&value, value, p[count] - '0') ||
		    value > max)
			return 0;
	}
	if (count > 0)
		*out = value;
	return count;
}

/* Reads a text that holds only digits. After a failure, *out is unspecified. */
static inline bool kith_decimal_parse(struct kith_bytes text, uint64_t max, uint64_t *out)
{
	*out = 0;
	return text.len > 0 && kith_decimal_scan(text.p, text.len, max, out) == text.len;
}

#endif
