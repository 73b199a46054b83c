/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/sealed.h: the form in which a query or an answer passes through a relay.
 *
 * A sealed envelope has the shape of an acknowledgement, so that relays of every release carry it.
 * kith-protocol(7), Sealed envelopes, has the layout. A relay still learns the two ends, the seq,
 * the timeout and the lengths.
 */
#ifndef KITH_CORE_BROADCAST_SEALED_H
#define KITH_CORE_BROADCAST_SEALED_H

#include "seal/relayed.h"
#include "wire/envelope.h"

/* Holds the fields that an envelope borrows after either call. */
struct kith_sealed_storage {
	uint8_t siv[KITH_RELAYED_SIV_LEN];
	uint8_t text[sizeof(uint64_t) + KITH_BROADCAST_BYTES_MAX];
};

/* Replaces a valid query or answer with its sealed form. */
void kith_sealed_make(struct kith_envelope *e, const struct kith_pair *pair,
		      struct kith_sealed_storage *storage);
/* Replaces a sealed envelope with its content. KITH_EAUTH: the keys differ. KITH_EMALFORMED. */
[[nodiscard]] int kith_sealed_open(struct kith_envelope *e, const struct kith_pair *pair,
				   struct kith_sealed_storage *storage);

#endif
