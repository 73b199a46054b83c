/* SPDX-License-Identifier: ISC */
/*
 * seal/relayed.h: encrypts content for one peer while a third member carries it.
 *
 * The largest envelope leaves 16 bytes of its datagram free, which is too little for a nonce and a
 * tag. One synthetic IV is therefore both, as in RFC 5297, section 2.6. Equal texts under one seq
 * look equal, which shows a relay only that a copy is a repeat.
 */
#ifndef KITH_SEAL_RELAYED_H
#define KITH_SEAL_RELAYED_H

#include "seal/session.h"

enum { KITH_RELAYED_SIV_LEN = 16 };

/* Encrypts the text in place, and writes its IV. */
void kith_relayed_seal(const struct kith_pair *pair, uint32_t seq, uint8_t *text, size_t len,
		       uint8_t siv[KITH_RELAYED_SIV_LEN]);
/* Decrypts the text in place. Returns false, and wipes the text, if the IV does not match. */
[[nodiscard]] bool kith_relayed_open(const struct kith_pair *pair, uint32_t seq, uint8_t *text,
				     size_t len, const uint8_t siv[KITH_RELAYED_SIV_LEN]);

#endif
