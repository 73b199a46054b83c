/* SPDX-License-Identifier: ISC */
/* directory/signers.h: how the keys that sign certificates relate to each other. */
#ifndef KITH_DIRECTORY_SIGNERS_H
#define KITH_DIRECTORY_SIGNERS_H

#include <kith/kith.h>
#include <string.h>

/* Returns true for a ticket, a pool or an unknown key: their hosts choose their own names.
 * Any delegation that is no ticket counts: a delegate could publish another's key as a ticket. */
static inline bool kith_signer_is_ticket(const struct kith_node *node, const uint8_t signer[16])
{
	struct kith_authority a;

	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);)
		if (memcmp(a.id, signer, sizeof(a.id)) == 0 &&
		    (a.scope.flags & KITH_VOUCH_TICKET) == 0)
			return false;
	return true;
}

/* The same, but false for an unknown key. Use it for reports and advice, and not for rights. */
bool kith_signer_is_known_ticket(const struct kith_node *node, const uint8_t signer[16]);
/* Returns whether the key is known, and retired on every path. An expired key becomes unknown. */
bool kith_signer_is_retired(const struct kith_node *node, const uint8_t signer[16]);
/* Returns whether a delegation limits the key to this zone. */
bool kith_signer_is_for_zone(const struct kith_node *node, const uint8_t signer[16],
			     const char *zone);
/* Returns whether `signer` is `principal`, or its renewer, or a ticket of that pool. */
bool kith_signer_acts_for(const struct kith_node *node, const uint8_t signer[16],
			  const uint8_t principal[16]);
/* Returns whether `signer` acts for `issuer`, or for an authority above it. */
bool kith_signer_covers(const struct kith_node *node, const uint8_t signer[16],
			const uint8_t issuer[16]);

#endif
