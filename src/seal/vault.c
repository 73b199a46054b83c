/* SPDX-License-Identifier: ISC */
#include "seal/vault.h"
#include "base/check.h"
#include <sodium.h>
#include <string.h>

enum { HEAD = 2 + KITH_VAULT_SALT };

static_assert(KITH_VAULT_LEN == HEAD + KITH_KEY_LEN + crypto_aead_xchacha20poly1305_ietf_ABYTES,
	       "the drawing in vault.h");
static_assert(KITH_VAULT_SALT == crypto_pwhash_SALTBYTES, "as argon2id wants it");

static const uint8_t nonce[crypto_aead_xchacha20poly1305_ietf_NPUBBYTES];

static bool is_in_bounds(uint8_t passes, uint8_t memory)
{
	return passes >= 1 && passes <= KITH_VAULT_PASSES_MAX && memory >= KITH_VAULT_MEMORY_MIN &&
	       memory <= KITH_VAULT_MEMORY_MAX;
}

/* The key that seals, from what stands in front. */
static int derive(const uint8_t *head, struct kith_bytes passphrase, uint8_t key[KITH_KEY_LEN])
{
	const size_t memory = (size_t)1024 << head[1];

	return crypto_pwhash(key, KITH_KEY_LEN, (const char *)passphrase.p, passphrase.len,
			     head + 2, head[0], memory, crypto_pwhash_ALG_ARGON2ID13) == 0
		       ? 0
		       : KITH_ENOMEM;
}

static void bind(const uint8_t *head, const struct kith_cid *cid,
		 uint8_t out[HEAD + sizeof(cid->b)])
{
	memcpy(out, head, HEAD);
	memcpy(out + HEAD, cid->b, sizeof(cid->b));
}

int kith_vault_seal(const uint8_t key[KITH_KEY_LEN], const struct kith_cid *cid,
		    struct kith_bytes passphrase, const uint8_t salt[KITH_VAULT_SALT],
		    uint8_t passes, uint8_t memory, uint8_t out[KITH_VAULT_LEN])
{
	uint8_t with[KITH_KEY_LEN], ad[HEAD + sizeof(cid->b)];
	int r;

	KITH_ASSERT(is_in_bounds(passes, memory));
	out[0] = passes;
	out[1] = memory;
	memcpy(out + 2, salt, KITH_VAULT_SALT);
	r = derive(out, passphrase, with);
	if (r != 0)
		return r;
	bind(out, cid, ad);
	r = crypto_aead_xchacha20poly1305_ietf_encrypt(out + HEAD, NULL, key, KITH_KEY_LEN, ad,
						       sizeof(ad), NULL, nonce, with);
	KITH_ASSERT(r == 0);
	sodium_memzero(with, sizeof(with));
	return 0;
}

int kith_vault_open(const uint8_t vault[KITH_VAULT_LEN], const struct kith_cid *cid,
		    struct kith_bytes passphrase, uint8_t key[KITH_KEY_LEN])
{
	uint8_t with[KITH_KEY_LEN], ad[HEAD + sizeof(cid->b)], out[KITH_KEY_LEN];
	int r;

	if (!is_in_bounds(vault[0], vault[1]))
		return KITH_EMALFORMED;
	r = derive(vault, passphrase, with);
	if (r != 0)
		return r;
	bind(vault, cid, ad);
	r = crypto_aead_xchacha20poly1305_ietf_decrypt(
		out, NULL, NULL, vault + HEAD, KITH_VAULT_LEN - HEAD, ad, sizeof(ad), nonce, with);
	if (r == 0)
		memcpy(key, out, KITH_KEY_LEN);
	sodium_memzero(with, sizeof(with));
	sodium_memzero(out, sizeof(out));
	return r == 0 ? 0 : KITH_EAUTH;
}
