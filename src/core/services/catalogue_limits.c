/* SPDX-License-Identifier: ISC */
/* Decides whether the catalogue has room for a record, and which record it displaces. */
#include "core/services/catalogue.h"

#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/services/inventory.h"
#include <string.h>

/* Orders records by number. The key decides if an owner has signed one number twice. */
static bool is_below(const struct kith_service_record *a, uint32_t seq,
		     const uint8_t key[KITH_SERVICE_KEY])
{
	return a->seq != seq ? a->seq < seq : memcmp(a->key, key, KITH_SERVICE_KEY) < 0;
}

/* Returns the first deletion, or live record, to evict. The pages of the inventory stay. */
static struct kith_service_entry *lowest(const struct kith_service_entries *os, bool is_deleted)
{
	struct kith_service_entry *low = NULL;

	for (uint32_t i = 0; i < os->count; i++) {
		struct kith_service_entry *o = &os->table[i];

		if (!o->is_former && kith_offer_is_deleted(o) == is_deleted &&
		    (low == NULL || is_below(o->record, low->record->seq, low->record->key)) &&
		    (!is_deleted || kith_inventory_page(o->record->key) < 0))
			low = o;
	}
	return low;
}

/* Returns whether a record in place of `o` raises the number of deletions, or of live records. */
static bool is_one_more(const struct kith_service_entry *o, bool is_deleted)
{
	return o == NULL || o->is_former || kith_offer_is_deleted(o) != is_deleted;
}

static bool is_full(const struct kith_service_entries *os, bool is_deleted)
{
	return os != NULL && (is_deleted ? os->deleted >= KITH_SERVICES_DELETED
					 : kith_catalogue_live(os) >= KITH_SERVICES_PER_OWNER);
}

void kith_catalogue_note_failed(struct kith_node *n, const struct kith_peer *owner)
{
	if (owner->slot < n->catalogue->first_failed_slot)
		n->catalogue->first_failed_slot = owner->slot;
}

/* Returns the records of a failed member that make room for those of `owner`, or NULL. */
static const struct kith_service_entries *of_failed_member(const struct kith_node *n,
							   const struct kith_peer *owner)
{
	struct kith_catalogue *c = n->catalogue;

	for (; kith_peer_is_present(owner) && c->first_failed_slot < c->room;
	     c->first_failed_slot++)
		if (kith_catalogue_live(&c->by_slot[c->first_failed_slot]) > 0 &&
		    kith_peer_at(n, c->first_failed_slot)->status == KITH_STATUS_FAILED)
			return &c->by_slot[c->first_failed_slot];
	return NULL;
}

struct kith_service_entry *kith_catalogue_displaced(const struct kith_node *n,
						    const struct kith_peer *owner,
						    const uint8_t key[KITH_SERVICE_KEY],
						    bool is_deleted)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, owner);

	if (!is_one_more(kith_catalogue_find(n, owner, key), is_deleted))
		return NULL;
	if (is_full(os, is_deleted))
		return lowest(os, is_deleted);
	if (is_deleted || n->catalogue->live < KITH_SERVICES_MAX)
		return NULL;
	os = of_failed_member(n, owner);
	return os != NULL ? lowest(os, false) : NULL;
}

bool kith_catalogue_has_room(const struct kith_node *n, const struct kith_peer *owner,
			     const uint8_t key[KITH_SERVICE_KEY], uint32_t seq, bool is_deleted)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, owner);

	if (!is_one_more(kith_catalogue_find(n, owner, key), is_deleted) ||
	    (is_deleted && kith_inventory_page(key) >= 0))
		return true;
	if (is_full(os, is_deleted))
		return is_below(lowest(os, is_deleted)->record, seq, key);
	return is_deleted || owner->is_self || n->catalogue->live < KITH_SERVICES_MAX ||
	       of_failed_member(n, owner) != NULL;
}

bool kith_catalogue_is_full(const struct kith_node *n, const struct kith_peer *owner,
			    const uint8_t key[KITH_SERVICE_KEY])
{
	return is_one_more(kith_catalogue_find(n, owner, key), false) &&
	       is_full(kith_catalogue_of(n, owner), false);
}
