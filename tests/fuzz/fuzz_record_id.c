/* SPDX-License-Identifier: ISC */
/* Reads the bytes as a list of record ids. Each id must encode to the bytes that it came from. */
#include "base/check.h"
#include "wire/record_id.h"
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	const struct kith_bytes input = {buf, len};
	struct kith_record_id id;
	size_t at = 0, before = 0;
	int r;

	while ((r = kith_record_id_next(input, &at, &id)) == 1) {
		uint8_t again[KITH_RECORD_ID_MAX];
		const size_t written = kith_record_id_write(&id, again);

		KITH_ASSERT(written == at - before && memcmp(again, buf + before, written) == 0);
		before = at;
	}
	KITH_ASSERT((r == 0) == (at == len));
	if (kith_record_id_of(input, &id))
		KITH_ASSERT(kith_record_id_len(id.kind) > 0);
	return 0;
}
