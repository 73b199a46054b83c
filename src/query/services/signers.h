/* SPDX-License-Identifier: ISC */
/* query/services/signers.h: how the keys that sign certificates relate to each other. */
#ifndef KITH_QUERY_SIGNERS_H
#define KITH_QUERY_SIGNERS_H

#include <kith/kith.h>

/* Returns true for a ticket, a pool or an unknown key: their hosts choose their own names. */
bool kith_signer_is_ticket(const struct kith_node *node, const uint8_t signer[16]);
/* Returns whether the key is known, and retired on every path. An expired key becomes unknown. */
bool kith_signer_is_retired(const struct kith_node *node, const uint8_t signer[16]);
/* Returns whether `signer` is `principal`, or its renewer, or a ticket of that pool. */
bool kith_signer_acts_for(const struct kith_node *node, const uint8_t signer[16],
			  const uint8_t principal[16]);
/* Returns whether `signer` acts for `issuer`, or for an authority above it. */
bool kith_signer_covers(const struct kith_node *node, const uint8_t signer[16],
			const uint8_t issuer[16]);

#endif
