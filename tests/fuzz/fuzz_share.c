/* SPDX-License-Identifier: ISC */
/* A share is refused, or is a number from 1 to 99 that reads back the same. */
#include "base/bytes.h"
#include "base/check.h"
#include "directory/weights.h"

#include <stdio.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t percent = kith_share_parse((struct kith_bytes){data, size});
	char text[KITH_SHARE_TEXT_SIZE];

	snprintf(text, sizeof(text), "%u%%", percent);
	KITH_ASSERT(percent <= KITH_SHARE_PERCENT_MAX);
	KITH_ASSERT(kith_share_parse(kith_bytes_of(text)) == percent);
	return 0;
}
