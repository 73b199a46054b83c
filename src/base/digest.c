/* SPDX-License-Identifier: ISC */
#include "base/digest.h"

#include "base/bytes.h"
#include "base/rng.h"

uint64_t kith_digest_word(uint64_t digest, uint64_t word)
{
	return kith_rng_mix(kith_rng_mix(digest + 1) ^ word);
}

uint64_t kith_digest_bytes(uint64_t digest, struct kith_bytes bytes)
{
	digest = kith_digest_word(digest, bytes.len);
	for (size_t i = 0; i < bytes.len; i++)
		digest = kith_digest_word(digest, bytes.p[i]);
	return digest;
}

uint64_t kith_digest_text(uint64_t digest, const char *text)
{
	return kith_digest_bytes(digest, kith_bytes_of(text));
}
