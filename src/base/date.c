/* SPDX-License-Identifier: ISC */
#include "base/date.h"

#include "base/ascii.h"
#include "base/check.h"

#include <string.h>

enum { DAY_MS = 86400000, DAYS_BEFORE_1970 = 719528, YEAR_MAX = 9999 };

/* Returns the days from 0000-01-01 to the first of a month. Month 13 is the next January. */
static int64_t days_before(int64_t year, int month)
{
	static const int16_t in_year[] = {0,   31,  59,	 90,  120, 151, 181,
					  212, 243, 273, 304, 334, 365};
	const int64_t februaries = year + (month > 2);

	KITH_ASSERT(month >= 1 && month <= 13);
	return 365 * year + in_year[month - 1] + (februaries + 3) / 4 - (februaries + 99) / 100 +
	       (februaries + 399) / 400;
}

static void write_digits(char *out, int width, int64_t value)
{
	for (; width > 0; value /= 10)
		out[--width] = (char)('0' + value % 10);
}

char *kith_date_format(int64_t unix_ms, enum kith_date_form form, char *out)
{
	const int64_t first_ms = -(int64_t)DAYS_BEFORE_1970 * DAY_MS;
	const int64_t last_ms = first_ms + days_before(YEAR_MAX + 1, 1) * DAY_MS - 1;
	const int64_t ms = (unix_ms < first_ms	? first_ms
			    : unix_ms > last_ms ? last_ms
						: unix_ms) -
			   first_ms;
	const int64_t days = ms / DAY_MS;
	char text[] = "YYYY-MM-DDThh:mm:ss.fffZ";
	int64_t year = days / 366;
	int month = 1;

	while (days_before(year + 1, 1) <= days)
		year++;
	while (days_before(year, month + 1) <= days)
		month++;
	write_digits(text, 4, year);
	write_digits(text + 5, 2, month);
	write_digits(text + 8, 2, days - days_before(year, month) + 1);
	write_digits(text + 11, 2, ms / 3600000 % 24);
	write_digits(text + 14, 2, ms / 60000 % 60);
	write_digits(text + 17, 2, ms / 1000 % 60);
	write_digits(text + 20, 3, ms % 1000);
	memcpy(out, text, form - 1);
	if (form != KITH_DATE_DAY)
		out[form - 2] = 'Z';
	out[form - 1] = '\0';
	return out;
}

/* Consumes the next character if it is one of `any`. */
static bool consume(const char **text, const char *any)
{
	const bool is_found = **text != '\0' && strchr(any, **text) != NULL;

	*text += is_found;
	return is_found;
}

/* Consumes one to `width` digits. Returns false if there is none, or their value is above max. */
static bool read_number(const char **text, size_t width, unsigned max, int *value)
{
	uint64_t number = 0;
	const size_t len = kith_decimal_scan(*text, width, max, &number);

	*text += len;
	*value = (int)number;
	return len > 0;
}

static bool read_day(const char **text, int64_t *days)
{
	int year, month, day;

	if (!read_number(text, 4, YEAR_MAX, &year) || !consume(text, "-") ||
	    !read_number(text, 2, 12, &month) || month < 1 || !consume(text, "-") ||
	    !read_number(text, 2, 31, &day) || day == 0)
		return false;
	*days = days_before(year, month) + day - 1;
	return *days < days_before(year, month + 1);
}

static bool read_time(const char **text, int64_t *ms)
{
	int hour, minute, second = 0;

	if (!read_number(text, 2, 23, &hour) || !consume(text, ":") ||
	    !read_number(text, 2, 59, &minute))
		return false;
	*ms = (hour * 60 + minute) * INT64_C(60000);
	if (!consume(text, ":"))
		return true;
	if (!read_number(text, 2, 60, &second))
		return false;
	*ms += second * INT64_C(1000);
	if (!consume(text, "."))
		return true;
	for (int64_t unit_ms = 100; kith_is_digit(**text); unit_ms /= 10)
		*ms += (*(*text)++ - '0') * unit_ms;
	return (*text)[-1] != '.';
}

static bool read_zone(const char *text, int64_t *offset_ms)
{
	const char *sign;
	int hours, minutes = 0;

	text += strspn(text, " ");
	sign = text;
	if (*text == '\0' || consume(&text, "Zz"))
		return *text == '\0';
	if (consume(&text, "Uu"))
		return consume(&text, "Tt") && consume(&text, "Cc") && *text == '\0';
	if (!consume(&text, "+-") || !read_number(&text, 2, 24, &hours) || text != sign + 3)
		return false;
	if (consume(&text, ":") || *text != '\0') {
		if (strlen(text) != 2 || !read_number(&text, 2, 59, &minutes))
			return false;
	}
	*offset_ms = (hours * 60 + minutes) * INT64_C(60000) * (*sign == '-' ? -1 : 1);
	return *text == '\0';
}

bool kith_date_parse(const char *text, int64_t *unix_ms)
{
	int64_t days, ms = 0, offset_ms = 0;

	text += strspn(text, " \t");
	if (!read_day(&text, &days))
		return false;
	if (*text != '\0' && kith_is_digit(text[1]) && consume(&text, "Tt ") && !read_time(&text, &ms))
		return false;
	if (!read_zone(text, &offset_ms))
		return false;
	*unix_ms = (days - DAYS_BEFORE_1970) * DAY_MS + ms - offset_ms;
	return *unix_ms >= 0;
}
