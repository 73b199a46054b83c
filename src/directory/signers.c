/* SPDX-License-Identifier: ISC */
#include "directory/signers.h"

#include <string.h>

enum { ID_LEN = 16, CHAIN_KEYS_MAX = 5 };

static bool next_delegation(const struct kith_node *node, const uint8_t *id, uint32_t *cursor,
			    struct kith_authority *a)
{
	while (kith_node_authorities(node, cursor, a))
		if (!a->is_retired && memcmp(a->id, id, ID_LEN) == 0)
			return true;
	return false;
}

bool kith_signer_is_known_ticket(const struct kith_node *node, const uint8_t signer[16])
{
	struct kith_authority a;

	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);)
		if (memcmp(a.id, signer, ID_LEN) == 0)
			return kith_signer_is_ticket(node, signer);
	return false;
}

bool kith_signer_is_retired(const struct kith_node *node, const uint8_t signer[16])
{
	struct kith_authority a;
	bool is_known = false;

	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);) {
		if (memcmp(a.id, signer, ID_LEN) != 0)
			continue;
		if (!a.is_retired)
			return false;
		is_known = true;
	}
	return is_known;
}

bool kith_signer_is_for_zone(const struct kith_node *node, const uint8_t signer[16],
			     const char *zone)
{
	struct kith_authority a;

	for (uint32_t cursor = 0; zone[0] != '\0' && next_delegation(node, signer, &cursor, &a);)
		if (strcmp(a.scope.zone, zone) == 0)
			return true;
	return false;
}

/* Replaces the id with that of its only parent. Of two parents, one may have adopted the key. */
static bool ascend(const struct kith_node *node, uint8_t *id)
{
	uint8_t parent[ID_LEN] = {0};
	struct kith_authority a;
	bool found = false;

	for (uint32_t cursor = 0; next_delegation(node, id, &cursor, &a); found = true) {
		if (a.is_configured || (found && memcmp(parent, a.voucher, ID_LEN) != 0))
			return false;
		memcpy(parent, a.voucher, ID_LEN);
	}
	memcpy(id, parent, ID_LEN);
	return found;
}

/* Returns whether a key above `delegate` has made `id` a pool. */
static bool is_pool_from_above(const struct kith_node *node, const uint8_t *id,
			       const uint8_t *delegate)
{
	struct kith_authority a;
	uint8_t above[ID_LEN];

	memcpy(above, delegate, ID_LEN);
	for (int keys = 1; keys < CHAIN_KEYS_MAX && ascend(node, above); keys++)
		for (uint32_t cursor = 0; next_delegation(node, id, &cursor, &a);)
			if (a.scope.flags == KITH_VOUCH_POOL &&
			    memcmp(a.voucher, above, ID_LEN) == 0)
				return true;
	return false;
}

/* A delegate could publish another's key as a pool, or a pool's key as something else. So all
 * delegations must agree, except those that a higher one overrules. */
static bool is_pool(const struct kith_node *node, const uint8_t *id)
{
	struct kith_authority a;
	bool found = false;

	for (uint32_t cursor = 0; next_delegation(node, id, &cursor, &a); found = true)
		if (a.scope.flags != KITH_VOUCH_POOL &&
		    (a.is_configured || !is_pool_from_above(node, id, a.voucher)))
			return false;
	return found;
}

bool kith_signer_acts_for(const struct kith_node *node, const uint8_t signer[16],
			  const uint8_t principal[16])
{
	struct kith_authority a;

	if (memcmp(signer, principal, ID_LEN) == 0)
		return true;
	for (uint32_t cursor = 0; next_delegation(node, signer, &cursor, &a);)
		if (!a.is_configured && memcmp(a.voucher, principal, ID_LEN) == 0 &&
		    (a.scope.flags == 0 || is_pool(node, principal)))
			return true;
	return false;
}

bool kith_signer_covers(const struct kith_node *node, const uint8_t signer[16],
			const uint8_t issuer[16])
{
	uint8_t id[ID_LEN];

	memcpy(id, issuer, ID_LEN);
	for (int keys = 1; !kith_signer_acts_for(node, signer, id); keys++)
		if (keys == CHAIN_KEYS_MAX || !ascend(node, id))
			return false;
	return true;
}
