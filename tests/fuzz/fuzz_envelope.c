/* SPDX-License-Identifier: ISC */
/* An envelope that parses can be written again, and then parses to the same fields. */
#include "base/check.h"
#include "wire/envelope.h"
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	uint8_t first[KITH_ENVELOPE_MAX], second[KITH_ENVELOPE_MAX];
	struct kith_envelope e;
	size_t written;

	if (!kith_envelope_read((struct kith_bytes){buf, len}, &e))
		return 0;
	written = kith_envelope_write(&e, first);
	KITH_ASSERT(written <= len && kith_envelope_read((struct kith_bytes){first, written}, &e));
	KITH_ASSERT(kith_envelope_write(&e, second) == written &&
		    memcmp(first, second, written) == 0);
	return 0;
}
