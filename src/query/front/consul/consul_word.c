/* SPDX-License-Identifier: ISC */
#include "query/front/consul/consul_word.h"

#include <string.h>

/* --- keys ------------------------------------------------------------------------------------ */

static char fold(char c)
{
	return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

static bool is_key(struct kith_bytes text, const char *key)
{
	for (size_t i = 0; i < text.len; i++) {
		const char c = (char)text.p[i];

		if (c == '_')
			continue;
		if (*key == '\0' || fold(c) != fold(*key))
			return false;
		key++;
	}
	return *key == '\0';
}

struct kith_value kith_consul_get(struct kith_value map, const char *key)
{
	struct kith_value_walk walk = kith_value_walk(map);
	struct kith_value found = {0}, value;
	struct kith_bytes name;

	if (!kith_value_is(map, KITH_TREE_MAP))
		return found;
	while (kith_value_pair(&walk, &name, &value))
		if (is_key(name, key))
			found = value;
	return found;
}

/* --- booleans -------------------------------------------------------------------------------- */

bool kith_consul_bool(struct kith_bytes text, bool *out)
{
	static const char *const words[] = {"0", "f", "F", "false", "FALSE", "False",
					    "1", "t", "T", "true",  "TRUE",  "True"};
	const size_t count = sizeof(words) / sizeof(words[0]);

	for (size_t i = 0; i < count; i++) {
		if (kith_bytes_are(text, words[i])) {
			*out = i >= count / 2;
			return true;
		}
	}
	return false;
}

/* --- durations ------------------------------------------------------------------------------- */

#define MOST ((uint64_t)365 * 86400 * KITH_SECOND)

static const struct {
	const char *name;
	uint64_t ns;
} units[] = {
	{"ns", 1}, {"us", 1000}, {"\xC2\xB5s", 1000}, {"ms", 1000000},
	{"s", 1000000000}, {"m", 60000000000}, {"h", 3600000000000},
};

static bool is_digit(struct kith_bytes text, size_t at)
{
	return at < text.len && text.p[at] >= '0' && text.p[at] <= '9';
}

/* The unit at text[*at], which ends where a number begins, or the text. 0: there is none. */
static uint64_t scan_unit(struct kith_bytes text, size_t *at)
{
	size_t len = 0;

	while (*at + len < text.len && !is_digit(text, *at + len) && text.p[*at + len] != '.')
		len++;
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		if (strlen(units[i].name) == len && memcmp(units[i].name, text.p + *at, len) == 0) {
			*at += len;
			return units[i].ns;
		}
	}
	return 0;
}

/* One number with its unit, as microseconds, no more than MOST. */
static bool scan_part(struct kith_bytes text, size_t *at, uint64_t *us)
{
	const uint64_t great = 100000000000000000; /* nanoseconds: more than MOST, and no overflow */
	uint64_t whole = 0, part = 0, scale = 1, unit;
	const size_t begin = *at;
	size_t points = 0;

	for (; is_digit(text, *at); (*at)++)
		whole = whole > great ? whole : whole * 10 + (uint64_t)(text.p[*at] - '0');
	if (*at < text.len && text.p[*at] == '.')
		for (points = 1, (*at)++; is_digit(text, *at); (*at)++)
			if (scale < 1000000) {
				part = part * 10 + (uint64_t)(text.p[*at] - '0');
				scale *= 10;
			}
	if (*at - begin == points)
		return false;
	unit = scan_unit(text, at);
	if (unit == 0)
		return false;
	*us = whole > MOST * 1000 / unit ? MOST : whole * unit / 1000 + part * unit / scale / 1000;
	return true;
}

bool kith_consul_duration(struct kith_bytes text, kith_us *out)
{
	uint64_t us = 0, part = 0;
	size_t at = 0;

	if (kith_bytes_are(text, "0")) {
		*out = 0;
		return true;
	}
	if (text.len == 0)
		return false;
	while (at < text.len) {
		if (!scan_part(text, &at, &part))
			return false;
		us = us + part > MOST ? MOST : us + part;
	}
	*out = (kith_us)us;
	return true;
}
