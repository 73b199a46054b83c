/* SPDX-License-Identifier: ISC */
/* base/lifetime.h: the lifetime of a certificate, on which renewers and the status must agree. */
#ifndef KITH_BASE_LIFETIME_H
#define KITH_BASE_LIFETIME_H

#include <stdint.h>

/* An expiry is no cause for a warning before only this part of the lifetime is left. */
enum { KITH_LIFETIME_LAST_PART = 4 };

/* A delegation's field seq is its time of signing; see RECORDS in kith-protocol(7). */
enum { KITH_DELEGATION_DATE_AT = 24 };

/* The serial is the time of signing, unless the certificate had to outrank one with a serial in the
 * future. The lifetime is then unknown, and the shortest one of a renewal applies. */
static inline int64_t kith_lifetime_s(uint64_t serial, uint32_t not_after, int64_t now_s)
{
	const int64_t day_s = 86400, signed_s = (int64_t)(serial / 1000);

	return signed_s > now_s + day_s || signed_s >= not_after ? 370 * day_s
								 : not_after - signed_s;
}

/* A long certificate is renewed by hand, and so rarely that its operator needs an early warning. */
enum { KITH_LONG_DAYS_MIN = 730, KITH_LONG_WARN_DAYS = 90 };

static inline bool kith_lifetime_is_long(uint64_t serial, uint32_t not_after, int64_t now_s)
{
	return (kith_lifetime_s(serial, not_after, now_s) + 86400 / 2) / 86400 >=
	       KITH_LONG_DAYS_MIN;
}

/* A record counts this long after its expiry, because clocks differ. */
#define KITH_RECORD_SLACK_S 3600

#endif
