/* SPDX-License-Identifier: ISC */
#include "codec/when.h"
#include "base/date.h"

const char *kith_when_rfc3339(int64_t unix_ms, char buf[KITH_WHEN_TEXT])
{
	return kith_date_format(unix_ms, KITH_DATE_MILLISECOND, buf);
}

const char *kith_when_serf(int64_t unix_ms, char buf[KITH_WHEN_TEXT])
{
	kith_date_format(unix_ms, KITH_DATE_SECOND, buf);
	buf[4] = buf[7] = '/';
	buf[10] = ' ';
	buf[19] = '\0';
	return buf;
}

int64_t kith_when_of(kith_us then, kith_us now, int64_t unix_ms)
{
	return unix_ms - (now - then) / KITH_MS;
}
