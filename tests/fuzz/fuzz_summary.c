/* SPDX-License-Identifier: ISC */
/* A member's answer to the status query: the fields lie in the input, and are safe to print. */
#include "base/check.h"
#include "base/text.h"
#include "codec/summary.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct kith_bytes fields[KITH_SUMMARY_FIELDS];

	if (!kith_summary_read((struct kith_bytes){data, size}, fields))
		return 0;
	for (int i = 0; i < KITH_SUMMARY_FIELDS; i++) {
		KITH_ASSERT(fields[i].p >= data && fields[i].p + fields[i].len < data + size);
		KITH_ASSERT(kith_text_is_line(fields[i].p, fields[i].len));
	}
	return 0;
}
