/* SPDX-License-Identifier: ISC */
/*
 * 64-bit digests that detect a client's mistakes; they do not resist an attacker.
 * The file of idempotency keys stores them, so the results must never change.
 */
#ifndef KITH_BASE_DIGEST_H
#define KITH_BASE_DIGEST_H

#include <kith/types.h>

/* Each function extends `digest`; start with 0. */
uint64_t kith_digest_word(uint64_t digest, uint64_t word);
uint64_t kith_digest_bytes(uint64_t digest, struct kith_bytes bytes);
uint64_t kith_digest_text(uint64_t digest, const char *text);

#endif
