/* SPDX-License-Identifier: ISC */
/* A date is refused, or means the same after it was written and read again. */
#include "base/date.h"

#include "base/check.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	const int64_t year_10000_ms = INT64_C(253402300800000);
	int64_t unix_ms, again_ms;
	char text[64] = "";

	if (len == 0 || len >= sizeof(text))
		return 0;
	memcpy(text, buf, len);
	if (!kith_date_parse(text, &unix_ms) || unix_ms >= year_10000_ms)
		return 0;
	kith_date_format(unix_ms, KITH_DATE_MILLISECOND, text);
	KITH_ASSERT(kith_date_parse(text, &again_ms) && again_ms == unix_ms);
	return 0;
}
