/* SPDX-License-Identifier: ISC */
/* Reads the bytes after the first as a connection's frames, in pieces whose size the first gives. Each
 * datagram must encode to the bytes that it came from, wherever the pieces end. */
#include "base/check.h"
#include "wire/framing.h"
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	const size_t piece = len > 0 ? 1 + (size_t)buf[0] * buf[0] : 0;
	struct kith_framing framing = {};
	size_t framed = 1;
	int r = 0;

	for (size_t at = 1; at < len && r == 0; at += piece) {
		struct kith_bytes input = {buf + at, len - at < piece ? len - at : piece}, datagram;

		while ((r = kith_framing_next(&framing, &input, &datagram)) == 1) {
			uint8_t again[KITH_FRAMING_MAX_BYTES];
			const size_t written = kith_framing_write(again, datagram);

			KITH_ASSERT(memcmp(again, buf + framed, written) == 0);
			framed += written;
			KITH_ASSERT(buf + framed == input.p);
		}
		KITH_ASSERT(r == KITH_EMALFORMED || input.len == 0);
	}
	KITH_ASSERT(len == 0 || r != 0 || framed + framing.len == len);
	return 0;
}
