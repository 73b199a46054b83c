/* SPDX-License-Identifier: ISC */
/*
 * seal/vault.h: a key that lies in a file, under a passphrase: argon2id (RFC 9106), then
 *XChaCha20-Poly1305.
 *
 *	0 passes · 1 log2 of the KiB of memory · 2 salt[16] · 18 sealed key[32] · 50 tag[16]
 *
 * What stands before the sealed key, and the cluster, are authenticated with it. The salt is fresh
 *each time, and with it the key that seals, so the nonce is nothing.
 */
#ifndef KITH_SEAL_VAULT_H
#define KITH_SEAL_VAULT_H

#include "seal/hash.h"

enum {
	KITH_VAULT_LEN = 66,
	KITH_VAULT_SALT = 16,
	/* 3 passes over 256 MiB: a second on a small machine, for who guesses as for us. */
	KITH_VAULT_PASSES = 3,
	KITH_VAULT_MEMORY = 18,
	/* A file from elsewhere asks for no more than this: 1 GiB. */
	KITH_VAULT_PASSES_MAX = 16,
	KITH_VAULT_MEMORY_MIN = 3,
	KITH_VAULT_MEMORY_MAX = 20
};

/* 0, or KITH_ENOMEM: there is not so much memory. passes and memory are in the bounds above. */
[[nodiscard]] int kith_vault_seal(const uint8_t key[KITH_KEY_LEN], const struct kith_cid *cid,
				  struct kith_bytes passphrase, const uint8_t salt[KITH_VAULT_SALT],
				  uint8_t passes, uint8_t memory, uint8_t out[KITH_VAULT_LEN]);
/* 0; KITH_EAUTH: another passphrase or cluster, or changed bytes; KITH_EMALFORMED: costs beyond the
 * bounds; KITH_ENOMEM. key is written on success only. */
[[nodiscard]] int kith_vault_open(const uint8_t vault[KITH_VAULT_LEN], const struct kith_cid *cid,
				  struct kith_bytes passphrase, uint8_t key[KITH_KEY_LEN]);

#endif
