/* SPDX-License-Identifier: ISC */
/* base/lifetime.h: the lifetime of a certificate, on which renewers and the status must agree. */
#ifndef KITH_BASE_LIFETIME_H
#define KITH_BASE_LIFETIME_H

#include "base/text.h"

#include <stdint.h>

/* An expiry is no cause for a warning before only this part of the lifetime is left. */
enum { KITH_LIFETIME_LAST_PART = 4 };

/* A delegation's field seq is its time of signing; see RECORDS in kith-protocol(7). */
enum { KITH_DELEGATION_DATE_AT = 24 };

/* The serial is the time of signing, unless the certificate had to outrank one with a serial in the
 * future. The lifetime is then unknown, and the shortest default one applies. */
static inline int64_t kith_lifetime_s(uint64_t serial, uint32_t not_after, int64_t now_s)
{
	const int64_t day_s = 86400, signed_s = (int64_t)(serial / 1000);

	return signed_s > now_s + day_s || signed_s >= not_after ? 370 * day_s
								 : not_after - signed_s;
}

/* A long certificate is renewed by hand, and so rarely that its operator needs an early warning. */
enum { KITH_LONG_DAYS_MIN = 730, KITH_LONG_DAYS_MAX = 3650, KITH_LONG_WARN_DAYS = 90 };

/* Returns the days for which to renew a long certificate, or 0 for any other. */
static inline int kith_long_days(uint64_t serial, uint32_t not_after, int64_t now_s)
{
	const int64_t days = (kith_lifetime_s(serial, not_after, now_s) + 86400 / 2) / 86400;

	if (days < KITH_LONG_DAYS_MIN)
		return 0;
	return days < KITH_LONG_DAYS_MAX ? (int)days : KITH_LONG_DAYS_MAX;
}

enum { KITH_DAYS_FLAG_TEXT = sizeof " --days 3650" };

/* Returns the flag with which a renewal keeps a certificate long, or "" for 0 days. */
static inline const char *kith_days_flag(int long_days, char out[KITH_DAYS_FLAG_TEXT])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_DAYS_FLAG_TEXT);
	kith_text_str(&t, " --days ");
	kith_text_i64(&t, long_days);
	return long_days > 0 ? out : "";
}

/* A record counts this long after its expiry, because clocks differ. */
#define KITH_RECORD_SLACK_S 3600

#endif
