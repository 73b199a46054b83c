/* SPDX-License-Identifier: ISC */
#include "registry/check_codes.h"
#include "base/ascii.h"

#include <string.h>

enum { CODE_MIN = 200, CODE_MAX = 599 };

static bool read_code(const char **at, uint64_t *code)
{
	size_t digits;

	*at += strspn(*at, " ");
	digits = kith_decimal_scan((const uint8_t *)*at, strlen(*at), CODE_MAX, code);
	*at += digits;
	*at += strspn(*at, " ");
	return digits > 0 && *code >= CODE_MIN;
}

/* Returns false if the list is malformed. */
static bool scan(const char *list, unsigned first, unsigned last, bool *overlaps)
{
	const char *at = *list != '\0' ? list : "200-299";
	uint64_t low, high;

	*overlaps = false;
	do {
		if (!read_code(&at, &low))
			return false;
		high = low;
		if (*at == '-') {
			at++;
			if (!read_code(&at, &high) || high < low)
				return false;
		}
		*overlaps |= low <= last && high >= first;
	} while (*at++ == ',');
	return at[-1] == '\0';
}

bool kith_codes_are_valid(const char *list)
{
	return scan(list, 0, 0, &(bool){});
}

bool kith_codes_overlap(const char *list, unsigned first, unsigned last)
{
	bool overlaps;

	return scan(list, first, last, &overlaps) && overlaps;
}
