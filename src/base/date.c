/* SPDX-License-Identifier: ISC */
/* glibc's time_t has 32 bits on some systems unless a file asks for more. No time_t leaves this file. */
#define _FILE_OFFSET_BITS 64 /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#define _TIME_BITS 64	     /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
#include <config.h>	     /* timegm() */

#include "base/date.h"

#include "base/ascii.h"

#include <string.h>
#include <time.h>

enum { YEAR_MAX = 9999, TM_YEAR_BASE = 1900 };
#define FIRST_MS INT64_C(-62167219200000) /* of the year 0 */
#define LAST_MS INT64_C(253402300799999)  /* of YEAR_MAX */

static void write_digits(char *out, int width, int64_t value)
{
	for (; width > 0; value /= 10)
		out[--width] = (char)('0' + value % 10);
}

char *kith_date_format(int64_t unix_ms, enum kith_date_form form, char *out)
{
	const int64_t ms = unix_ms < FIRST_MS ? FIRST_MS : unix_ms > LAST_MS ? LAST_MS : unix_ms;
	const int64_t fraction_ms = (ms - FIRST_MS) % 1000;
	const time_t unix_s = (time_t)((ms - fraction_ms) / 1000);
	char text[] = "YYYY-MM-DDThh:mm:ss.fffZ";
	struct tm tm = {0};

	(void)gmtime_r(&unix_s, &tm);
	write_digits(text, 4, tm.tm_year + TM_YEAR_BASE);
	write_digits(text + 5, 2, tm.tm_mon + 1);
	write_digits(text + 8, 2, tm.tm_mday);
	write_digits(text + 11, 2, tm.tm_hour);
	write_digits(text + 14, 2, tm.tm_min);
	write_digits(text + 17, 2, tm.tm_sec);
	write_digits(text + 20, 3, fraction_ms);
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

static bool read_day(const char **text, int64_t *unix_s)
{
	int year, month, day;
	struct tm tm;

	if (!read_number(text, 4, YEAR_MAX, &year) || !consume(text, "-") ||
	    !read_number(text, 2, 12, &month) || month < 1 || !consume(text, "-") ||
	    !read_number(text, 2, 31, &day) || day == 0)
		return false;
	tm = (struct tm){.tm_year = year - TM_YEAR_BASE, .tm_mon = month - 1, .tm_mday = day};
	*unix_s = timegm(&tm);
	return tm.tm_mday == day; /* timegm() carries a day past the month's end into the next */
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
	int64_t day_s, ms = 0, offset_ms = 0;

	text += strspn(text, " \t");
	if (!read_day(&text, &day_s))
		return false;
	if (*text != '\0' && kith_is_digit(text[1]) && consume(&text, "Tt ") &&
	    !read_time(&text, &ms))
		return false;
	if (!read_zone(text, &offset_ms))
		return false;
	*unix_ms = day_s * 1000 + ms - offset_ms;
	return *unix_ms >= 0;
}
