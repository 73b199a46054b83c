/* SPDX-License-Identifier: ISC */
#include "codec/digest.h"

#include <string.h>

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
	return kith_digest_word(kith_digest_word(digest, kith_value_type(value)), word);
}
