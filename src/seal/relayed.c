/* SPDX-License-Identifier: ISC */
#include "seal/relayed.h"

#include "base/cur.h"
#include <sodium.h>

static void make_siv(const uint8_t key[KITH_KEY_LEN], uint32_t seq, struct kith_bytes plain,
		     uint8_t siv[KITH_RELAYED_SIV_LEN])
{
	uint8_t number[sizeof(seq)];
	const struct kith_bytes parts[] = {{number, sizeof(number)}, plain};

	kith_put_u32(number, seq);
	kith_hash(siv, KITH_RELAYED_SIV_LEN, KITH_LABEL_RELAY_SIV, key, KITH_KEY_LEN, parts, 2);
}

static void apply_stream(const uint8_t key[KITH_KEY_LEN], const uint8_t siv[KITH_RELAYED_SIV_LEN],
			 uint8_t *text, size_t len)
{
	static const uint8_t nonce[crypto_stream_chacha20_NONCEBYTES] = {0};
	uint8_t text_key[crypto_stream_chacha20_KEYBYTES];

	kith_hash(text_key, sizeof(text_key), KITH_LABEL_RELAY_KEY, key, KITH_KEY_LEN,
		  &(struct kith_bytes){siv, KITH_RELAYED_SIV_LEN}, 1);
	crypto_stream_chacha20_xor(text, text, len, nonce, text_key);
	kith_wipe(text_key, sizeof(text_key));
}

void kith_relayed_seal(const struct kith_pair *pair, uint32_t seq, uint8_t *text, size_t len,
		       uint8_t siv[KITH_RELAYED_SIV_LEN])
{
	make_siv(pair->send_key, seq, (struct kith_bytes){text, len}, siv);
	apply_stream(pair->send_key, siv, text, len);
}

bool kith_relayed_open(const struct kith_pair *pair, uint32_t seq, uint8_t *text, size_t len,
		       const uint8_t siv[KITH_RELAYED_SIV_LEN])
{
	uint8_t expected[KITH_RELAYED_SIV_LEN];

	apply_stream(pair->recv_key, siv, text, len);
	make_siv(pair->recv_key, seq, (struct kith_bytes){text, len}, expected);
	if (kith_ct_equal(siv, expected, sizeof(expected)))
		return true;
	kith_wipe(text, len);
	return false;
}
