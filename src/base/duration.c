/* SPDX-License-Identifier: ISC */
#include "base/duration.h"
#include "base/ascii.h"

enum { FRACTION_SCALE_MAX = 1000000 };

static const struct unit {
	const char *name;
	uint64_t us, divisor;
} units[] = {
	{"ns", 1, 1000},   {"us", 1, 1},       {"\xC2\xB5s", 1, 1},  {"ms", 1000, 1},
	{"s", 1000000, 1}, {"m", 60000000, 1}, {"h", 3600000000, 1}, {"d", 86400000000, 1},
};

static bool is_digit(struct kith_bytes text, size_t at)
{
	return at < text.len && kith_is_digit(text.p[at]);
}

/* A unit ends at the next number. Returns NULL for an unknown one. */
static const struct unit *scan_unit(struct kith_bytes text, size_t *at)
{
	struct kith_bytes name = {text.p + *at, 0};

	for (; *at < text.len && !is_digit(text, *at) && text.p[*at] != '.'; ++*at)
		name.len++;
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (kith_bytes_equal(name, kith_bytes_of(units[i].name)))
			return &units[i];
	return NULL;
}

/* Adds one number with its unit to *us, which stops growing above the maximum. */
static bool scan_part(struct kith_bytes text, size_t *at, uint64_t *us)
{
	const uint64_t max = KITH_DURATION_MAX_US;
	uint64_t whole = 0, fraction = 0, scale = 1;
	bool has_digits = is_digit(text, *at);
	const struct unit *unit;

	for (; is_digit(text, *at); ++*at)
		whole = whole > max * 1000 ? whole : whole * 10 + (text.p[*at] - '0');
	if (*at < text.len && text.p[*at] == '.')
		for (++*at; is_digit(text, *at); ++*at) {
			has_digits = true;
			if (scale < FRACTION_SCALE_MAX) {
				fraction = fraction * 10 + (text.p[*at] - '0');
				scale *= 10;
			}
		}
	unit = scan_unit(text, at);
	if (!has_digits || unit == NULL)
		return false;
	if (*us > max || whole / unit->divisor > max / unit->us)
		*us = max + 1;
	else
		*us += (whole * unit->us + fraction * unit->us / scale) / unit->divisor;
	return true;
}

int kith_duration_scan(struct kith_bytes text, kith_us *us)
{
	size_t at = kith_bytes_equal(text, kith_bytes_of("0")) ? 1 : 0;
	uint64_t sum = 0;

	if (text.len == 0)
		return KITH_EINVAL;
	while (at < text.len)
		if (!scan_part(text, &at, &sum))
			return KITH_EINVAL;
	if (sum > KITH_DURATION_MAX_US)
		return KITH_ETOOBIG;
	*us = (kith_us)sum;
	return 0;
}

bool kith_duration_parse(const char *text, int64_t *ms)
{
	kith_us us;

	if (kith_duration_scan(kith_bytes_of(text), &us) != 0 || us % KITH_MS != 0)
		return false;
	*ms = us / KITH_MS;
	return true;
}
