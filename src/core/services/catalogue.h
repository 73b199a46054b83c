/* SPDX-License-Identifier: ISC */
/*
 * core/services/catalogue.h: what the members offer: their services, each a record of its owner
 * (wire/service.h).
 *
 *	core/ingest/store judges the record -> kith_catalogue_add() -> event, gossip, the owner's leaf
 *
 * A record counts in the life of its owner that signed it: its epoch is that of the owner's record. Of two
 * of one key the higher number counts. What the owner deletes stays as a deleted record for a while, so
 * that an older one, come late, changes nothing. Of more than there is room for the highest numbers stay,
 * so that all keep the same, in whatever order they came. The owner's inventory (core/services/inventory.h)
 * takes over from the deletions that expire.
 *
 * What the owner's certificate does not allow is kept and passed on like the rest, since others may have
 * heard of a newer certificate, but it is not listed.
 *
 * An owner that starts anew signs all that it offers again, and until that has come what it offered before
 * stays: as former, for KITH_SERVICE_FORMER, so that an upgrade rolled over the cluster takes no service
 * out of any answer. The owner's inventory removes those that it no longer offers. If the owner retracts
 * them all, they stay only until the services that it still offers have had time to arrive. Former and
 * deleted ones are no part of the owner's leaf: others may have forgotten them.
 *
 * A service that was told in parts (core/services/parts.h) is listed as the last whole that there was of
 * it.
 *
 * Whether an answer may name a service is a matter of its owner's status as well, which is not noted here:
 * it leaves all answers with the same event that tells of its owner.
 */
#ifndef KITH_CORE_CATALOGUE_H
#define KITH_CORE_CATALOGUE_H

#include "core/runtime/limits.h"
#include "core/runtime/timer.h"
#include "core/trust/fact.h"
#include "core/trust/rumor.h"

struct kith_peer;

struct kith_service_entry {
	struct kith_service_record *record; /* owned reference */
	struct kith_service_record *whole;  /* owned reference: of one that was cut; NULL: not yet */
	kith_us changed;                  /* it came; or became former */
	uint32_t rumor;                   /* number of its rumor (core/transport/gossip.h) */
	bool is_former;                   /* of the owner's life before; not deleted */
	bool is_kept;                     /* the host has it as it is (core/node/kept.h) */
	bool is_allowed;                  /* by the owner's certificate and addresses, as we hold them */
	bool awaits_event : 1;            /* until its owner is back (core/services/changes.h) */
	bool awaits_added : 1;            /* that event must report it as new */
	bool withholds_roles : 1;         /* see core/ingest/roles.h */
	bool is_unchecked : 1;            /* only a manifest proves it (core/services/manifest.h) */
};

/* Those of one owner. */
struct kith_service_entries {
	struct kith_service_entry *table; /* owned; in the order of their keys */
	uint32_t count, room;
	uint32_t deleted, former; /* of count; the others are live */
	struct kith_timer *timer; /* owned; expires former records and deletions */
};

struct kith_catalogue {
	struct kith_service_entries *by_slot; /* owned; of the peers in these slots */
	uint32_t room;
	uint32_t count;  /* records of all, also former and deleted ones */
	uint32_t live;   /* of them */
	uint32_t listed; /* live or former ones that are allowed */
	uint32_t wholes; /* services held whole that were told in parts */
	uint64_t changes;
	uint32_t first_failed_slot; /* no failed member in an earlier slot has live records */
	bool is_covered;  /* a manifest proves the records that enter now; the caller renews the leaf */
	bool is_checking; /* there may be unchecked entries, */
	uint32_t unchecked_slot; /* from this owner on */
	struct kith_timer check_timer;
};

void kith_catalogue_fini(struct kith_node *n);

/* What this peer offers; NULL: it never offered anything. */
const struct kith_service_entries *kith_catalogue_of(const struct kith_node *n, const struct kith_peer *p);
/* Its place among them, or NULL. Borrowed until something of this peer changes. */
const struct kith_service_entry *kith_catalogue_find(const struct kith_node *n,
						     const struct kith_peer *p,
						     const uint8_t key[KITH_SERVICE_KEY]);
static inline uint32_t kith_catalogue_live(const struct kith_service_entries *os)
{
	return os->count - os->deleted - os->former;
}
static inline bool kith_offer_is_deleted(const struct kith_service_entry *o)
{
	return (o->record->flags & KITH_SERVICE_DELETED) != 0;
}
/* Returns how long the services of the owner's earlier epochs stay listed. */
static inline kith_us kith_former_life_us(const struct kith_member_fact *owner)
{
	return (owner->body.flags & KITH_MEMBER_RETRACTS) != 0 ? KITH_SERVICE_RETRACTED
							       : KITH_SERVICE_FORMER;
}
/* What is listed of it; NULL: nothing. Borrowed as the entry is. */
static inline struct kith_service_record *kith_offer_listed(const struct kith_service_entry *o)
{
	const uint8_t flags = o->record->flags;

	if (!o->is_allowed || (flags & (KITH_SERVICE_DELETED | KITH_SERVICE_PART)) != 0)
		return NULL;
	return (flags & KITH_SERVICE_CUT) != 0 ? o->whole : o->record;
}
/* The same, where its owner's are at hand. */
const struct kith_service_entry *kith_catalogue_seek(const struct kith_service_entries *os,
						     const uint8_t key[KITH_SERVICE_KEY]);
/* The peer's leaf, whose record has this one (core/members/root.h). */
uint64_t kith_catalogue_leaf(const struct kith_node *n, const struct kith_peer *p, uint64_t of_record);

/* Whether this record, of the owner's present epoch, is newer than what is held of its key. */
bool kith_catalogue_is_news(const struct kith_node *n, const struct kith_peer *owner,
			    const uint8_t key[KITH_SERVICE_KEY], uint32_t seq, struct kith_bytes record);
/* Whether there is room for one of that number, or an older one would make some. */
bool kith_catalogue_has_room(const struct kith_node *n, const struct kith_peer *owner,
			     const uint8_t key[KITH_SERVICE_KEY], uint32_t seq, bool is_deleted);
/* Whether one more live record, of this key, would take the place of another. */
bool kith_catalogue_is_full(const struct kith_node *n, const struct kith_peer *owner,
			    const uint8_t key[KITH_SERVICE_KEY]);
/* Returns the entry that must make room for this record, or NULL. It may belong to a failed member. */
struct kith_service_entry *kith_catalogue_displaced(const struct kith_node *n,
						    const struct kith_peer *owner,
						    const uint8_t key[KITH_SERVICE_KEY], bool is_deleted);
/* The owner has failed, so a full catalogue may evict its records. */
void kith_catalogue_note_failed(struct kith_node *n, const struct kith_peer *owner);
/* Looks for expired entries at this time or earlier. The owner must have an entry. */
void kith_catalogue_wake_at(struct kith_node *n, const struct kith_peer *owner, kith_us at);
/* A verified record that is news, and for which there is room, enters; `record` gets another reference.
 * Its place, borrowed until something of this owner changes; NULL: no memory.
 * Only a snapshot may supply a record of an earlier epoch, which enters as former. */
[[nodiscard]] struct kith_service_entry *kith_catalogue_add(struct kith_node *n,
							    struct kith_peer *owner,
							    struct kith_service_record *record);
/* What another node of this process lists of an owner that is new here, without an event
 * (core/trust/pool.h). */
void kith_catalogue_copy(struct kith_node *n, const struct kith_peer *owner,
			 const struct kith_service_entries *os);
/* The owner's certificate, or what its record says, is another one: what it may offer is judged anew. */
void kith_catalogue_judge(struct kith_node *n, struct kith_peer *owner);
/* The owner's record is a newer one: what it offered in a life before becomes former, or goes, if it was
 * held failed (`was_up` is false) or says now that it has left. */
void kith_catalogue_follow(struct kith_node *n, struct kith_peer *owner, bool was_up);
/* Removes the entry without a word of its owner. */
void kith_catalogue_remove(struct kith_node *n, const struct kith_peer *owner,
			   struct kith_service_entry *o);
/* The peer is forgotten, and its slot is given back. This causes no event. */
void kith_catalogue_forget(struct kith_node *n, struct kith_peer *owner);
/* Asserts that all is what it should be. */
void kith_catalogue_check(const struct kith_node *n);

#endif
