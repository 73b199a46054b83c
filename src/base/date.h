/* SPDX-License-Identifier: ISC */
/*
 * base/date.h: reads and writes dates of the Gregorian calendar.
 *
 * The C library does the arithmetic. The text is read here, because strptime() differs between libraries.
 */
#ifndef KITH_BASE_DATE_H
#define KITH_BASE_DATE_H

#include <stdint.h>

/* Each value is the size of the text with its NUL. */
enum kith_date_form {
	KITH_DATE_DAY = sizeof("2026-11-23"),
	KITH_DATE_SECOND = sizeof("2026-11-23T05:12:44Z"),
	KITH_DATE_MILLISECOND = sizeof("2026-11-23T05:12:44.120Z")
};

/* Writes the time in UTC, as RFC 3339 does, into `form` bytes. A time outside the years 0 to 9999
 * is held at that edge. Returns out. */
char *kith_date_format(int64_t unix_ms, enum kith_date_form form, char *out);

/* Reads YYYY-MM-DD, optionally with T or a blank and HH:MM[:SS[.fraction]], and a zone: Z, UTC,
 * +HH, +HHMM or +HH:MM. The default is UTC, as kith prints it. Returns false for any other text,
 * and before 1970. */
bool kith_date_parse(const char *text, int64_t *unix_ms);

#endif
