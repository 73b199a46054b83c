/* SPDX-License-Identifier: ISC */
/* An envelope that parses can be written again, and then parses to the same fields. Sealing
 * keeps its content. */
#include "base/check.h"
#include "core/broadcast/sealed.h"
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static void seal_and_open(struct kith_envelope e)
{
	static const struct kith_pair pair = {.send_key = {1}, .recv_key = {1}};
	const struct kith_envelope plain = e;
	struct kith_sealed_storage storage;
	uint8_t raw[KITH_ENVELOPE_MAX];

	if (e.siv != NULL) {
		KITH_ASSERT(kith_sealed_open(&e, &pair, &storage) != 0);
		return;
	}
	if (e.type == KITH_ENVELOPE_ANSWER)
		e.content.name.len = e.content.filter.len = 0;
	kith_sealed_make(&e, &pair, &storage);
	KITH_ASSERT(kith_envelope_read((struct kith_bytes){raw, kith_envelope_write(&e, raw)}, &e));
	KITH_ASSERT(e.siv != NULL && kith_sealed_open(&e, &pair, &storage) == 0);
	KITH_ASSERT(e.type == plain.type && e.content.payload.len == plain.content.payload.len);
	KITH_ASSERT(memcmp(e.content.payload.p, plain.content.payload.p, e.content.payload.len) ==
		    0);
}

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
	if (e.type != KITH_ENVELOPE_EVENT)
		seal_and_open(e);
	return 0;
}
