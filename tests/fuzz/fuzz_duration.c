/* SPDX-License-Identifier: ISC */
/* A duration is refused, or is in range and equals its own number of microseconds. */
#include "base/duration.h"

#include "base/check.h"

#include <inttypes.h>
#include <stdio.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	kith_us us, again;
	char text[32];

	if (kith_duration_scan((struct kith_bytes){buf, len}, &us) != 0)
		return 0;
	KITH_ASSERT(us >= 0 && us <= KITH_DURATION_MAX_US);
	(void)snprintf(text, sizeof(text), "%" PRId64 "us", us);
	KITH_ASSERT(kith_duration_scan(kith_bytes_of(text), &again) == 0 && again == us);
	return 0;
}
