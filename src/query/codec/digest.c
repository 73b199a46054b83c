/* SPDX-License-Identifier: ISC */
#include "query/codec/digest.h"

#include "base/rng.h"

#include <string.h>

static uint64_t add(uint64_t digest, uint64_t word)
{
	return kith_rng_mix(kith_rng_mix(digest + 1) ^ word);
}

uint64_t kith_digest_bytes(uint64_t digest, struct kith_bytes bytes)
{
	digest = add(digest, bytes.len);
	for (size_t i = 0; i < bytes.len; i++)
		digest = add(digest, bytes.p[i]);
	return digest;
}

uint64_t kith_digest_text(uint64_t digest, const char *text)
{
	return kith_digest_bytes(digest, kith_bytes_of(text));
}

uint64_t kith_digest_value(uint64_t digest, struct kith_value value, const char *except)
{
	struct kith_value_walk walk = kith_value_walk(value);
	struct kith_value item;
	struct kith_bytes bytes;
	uint64_t word = 0;
	int64_t negative;
	double real;
	bool flag;

	if (kith_value_is(value, KITH_TREE_MAP)) {
		while (kith_value_pair(&walk, &bytes, &item))
			if (*except == '\0' || !kith_bytes_are(bytes, except))
				word += kith_digest_value(kith_digest_bytes(0, bytes), item, "");
	} else if (kith_value_is(value, KITH_TREE_ARRAY)) {
		while (kith_value_next(&walk, &item))
			word = kith_digest_value(word, item, "");
	} else if (kith_value_bytes(value, &bytes)) {
		word = kith_digest_bytes(0, bytes);
	} else if (kith_value_real(value, &real)) {
		memcpy(&word, &real, sizeof(word));
	} else if (kith_value_i64(value, &negative) && negative < 0) {
		word = (uint64_t)negative;
	} else if (!kith_value_u64(value, &word) && kith_value_bool(value, &flag)) {
		word = flag;
	}
	return add(add(digest, kith_value_type(value)), word);
}
