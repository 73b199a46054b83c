/* SPDX-License-Identifier: ISC */
#include "cli/common/date.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <time.h>

/* Returns the rest of the text, or NULL. */
static const char *read_time(const char *text, struct tm *tm, int64_t *ms)
{
	const char *rest = strptime(text, "%H:%M", tm);

	if (rest == NULL || *rest != ':')
		return rest;
	rest = strptime(rest, ":%S", tm);
	if (rest == NULL || *rest != '.' || !isdigit((unsigned char)rest[1]))
		return rest;
	rest++;
	for (int64_t unit_ms = 100; isdigit((unsigned char)*rest); unit_ms /= 10)
		*ms += (*rest++ - '0') * unit_ms;
	return rest;
}

static bool read_zone(const char *text, int64_t *offset_s)
{
	struct tm zone = {0};

	text += strspn(text, " ");
	if (*text == '\0' || strcasecmp(text, "Z") == 0 || strcasecmp(text, "UTC") == 0)
		return true;
	text = strptime(text, "%z", &zone);
	*offset_s = zone.tm_gmtoff;
	return text != NULL && *text == '\0';
}

bool kith_date_parse(const char *text, int64_t *unix_ms)
{
	struct tm tm = {0};
	const char *rest = strptime(text, "%Y-%m-%d", &tm);
	const int day = tm.tm_mday;
	int64_t ms = 0, offset_s = 0;

	if (rest != NULL && *rest != '\0' && strchr("Tt ", *rest) != NULL &&
	    isdigit((unsigned char)rest[1]))
		rest = read_time(rest + 1, &tm, &ms);
	if (rest == NULL || !read_zone(rest, &offset_s))
		return false;
	*unix_ms = ((int64_t)timegm(&tm) - offset_s) * 1000 + ms;
	return *unix_ms >= 0 && tm.tm_mday == day; /* timegm() moves February 30 into March */
}
