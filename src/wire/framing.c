/* SPDX-License-Identifier: ISC */
#include "wire/framing.h"

#include "base/check.h"
#include "base/cur.h"
#include <string.h>

size_t kith_framing_write(uint8_t out[KITH_FRAMING_MAX_BYTES], struct kith_bytes datagram)
{
	KITH_ASSERT(datagram.len > 0 && datagram.len <= KITH_DATAGRAM_MAX);
	out[0] = KITH_FRAMING_TYPE;
	kith_put_u16(out + 1, (uint16_t)datagram.len);
	memcpy(out + KITH_FRAMING_HEAD_BYTES, datagram.p, datagram.len);
	return KITH_FRAMING_HEAD_BYTES + datagram.len;
}

/* Returns whether f now holds at least `wanted` bytes. */
static bool fill(struct kith_framing *f, struct kith_bytes *input, size_t wanted)
{
	const size_t missing = wanted > f->len ? wanted - f->len : 0;
	const size_t taken = missing < input->len ? missing : input->len;

	if (taken > 0) {
		memcpy(f->bytes + f->len, input->p, taken);
		f->len += (uint16_t)taken;
		*input = (struct kith_bytes){input->p + taken, input->len - taken};
	}
	return taken == missing;
}

int kith_framing_next(struct kith_framing *f, struct kith_bytes *input, struct kith_bytes *datagram)
{
	size_t len;

	if (!fill(f, input, KITH_FRAMING_HEAD_BYTES))
		return 0;
	len = kith_get_u16(f->bytes + 1);
	if (f->bytes[0] != KITH_FRAMING_TYPE || len == 0 || len > KITH_DATAGRAM_MAX)
		return KITH_EMALFORMED;
	if (!fill(f, input, KITH_FRAMING_HEAD_BYTES + len))
		return 0;
	f->len = 0;
	*datagram = (struct kith_bytes){f->bytes + KITH_FRAMING_HEAD_BYTES, len};
	return 1;
}
