/* SPDX-License-Identifier: ISC */
/* Combines a member's record and its live services into the member digest. */
#include "core/services/catalogue.h"

#include "base/check.h"
#include "base/cur.h"
#include "core/members/peer.h"
#include "seal/hash.h"

static bool counts(const struct kith_peer *p, const struct kith_service_entry *o)
{
	return o->record->epoch == p->record->epoch && !kith_offer_is_deleted(o);
}

/* Hashes the services in order: with a sum, an owner could sign two sets with one digest. */
uint64_t kith_catalogue_leaf(const struct kith_node *n, const struct kith_peer *p,
			     uint64_t of_record)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, p);
	uint8_t all[8 * (1 + KITH_SERVICES_PER_OWNER)], leaf[8];
	struct kith_bytes part = {all, 8};
	uint32_t i;

	kith_put_u64(all, of_record);
	for (i = 0; os != NULL && i < os->count; i++) {
		if (!counts(p, &os->table[i]))
			continue;
		KITH_ASSERT(part.len < sizeof(all));
		kith_put_u64(all + part.len, os->table[i].record->leaf);
		part.len += 8;
	}
	if (part.len == 8)
		return of_record;
	kith_hash(leaf, sizeof(leaf), KITH_LABEL_LEAF, NULL, 0, &part, 1);
	return kith_get_u64(leaf);
}
