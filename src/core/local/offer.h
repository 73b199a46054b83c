/* SPDX-License-Identifier: ISC */
/*
 * core/local/offer.h: what this host offers itself: the bodies of its services, as the host of the node
 * gave them, and what of them is still to be signed.
 *
 *	kith_node_service_put() -> body -> signed, as soon as rates and epoch allow ->
 *	core/services/catalogue, like anybody's -> gossip
 *
 * A body that says the same again is no news. One that changes again and again is signed once a second
 * after the first few times, with what it says then; all together as fast as others take them. Each life
 * signs all of them anew. Once the clients have had time to register again, it also signs its inventory,
 * which ends the other services of earlier lives.
 *
 * Bad news is a change to a worse state; see core/services/severity.h. It is urgent:
 * - It is signed first, and may go beyond the burst of other changes, up to the receivers' limit.
 * - It is gossiped in a higher lane, and a restart waits for that.
 * It cannot starve other changes, because an instance gets worse only a few times unless one of those
 * is signed. Among the others, a record that gains a role goes first, and then one that was seldom
 * signed of late.
 */
#ifndef KITH_CORE_OFFER_H
#define KITH_CORE_OFFER_H

#include "core/runtime/bucket.h"
#include "core/runtime/timer.h"
#include "wire/service.h"

struct kith_node;
struct kith_service_record;

/* One record: of a service, or of a part of one (core/services/parts.h). */
struct kith_service_pending {
	uint8_t key[KITH_SERVICE_KEY];
	uint8_t *body;      /* owned; as wire/service writes it */
	uint32_t len;
	bool is_due;        /* the last record signed says something else */
	bool is_urgent;     /* it is due, and bad news or a part that bad news needs */
	kith_us turn;       /* the lowest is signed first: when it became due, or later after a setback */
	bool is_withdrawn;  /* it goes as soon as that is signed */
	bool is_said;       /* something of it was signed in our epoch */
	struct kith_bucket each;
};

struct kith_local_services {
	struct kith_service_pending *table; /* owned; in no order */
	uint32_t count, room;
	uint32_t withdrawn; /* of count */
	uint32_t epoch;     /* that of ours in which they are signed */
	uint32_t seq;       /* of the last record of a service in it */
	uint32_t deletions; /* signed since the last inventory (core/services/inventory.h) */
	kith_us inventory_at; /* when the next is due, if there are any */
	uint32_t owed_pages;  /* a bit for each page that is still to be signed after the restart */
	kith_us grace_us;     /* those pages wait so long after the start */
	struct kith_bucket all;
	struct kith_bucket trickle; /* lets one other change a second pass while `all` is overdrawn */
	struct kith_timer timer;
	bool may_add_manifest, owes_manifest; /* see core/services/manifest.h */
};

[[nodiscard]] bool kith_own_offers_init(struct kith_node *n);
void kith_own_offers_fini(struct kith_node *n);
/* Offers it, or changes what is said of it. The body is valid but for its key and `since`, which are
 * filled in. KITH_ETOOBIG, KITH_ERIGHT, KITH_EFULL, KITH_ENOMEM: see kith_node_service_put(). */
[[nodiscard]] int kith_own_offer_put(struct kith_node *n, const struct kith_service_body *body);
/* Returns what kith_own_offer_put() would after *records other new records, and adds its own. */
[[nodiscard]] int kith_own_offer_check(const struct kith_node *n, const struct kith_service_body *body,
				       uint32_t *records);
/* KITH_ENOTFOUND, KITH_ENOMEM. */
[[nodiscard]] int kith_own_offer_drop(struct kith_node *n, struct kith_bytes id);
/* Signs what is due and may be signed: all that we offer, when our record is of another epoch than
 * before. */
void kith_own_offers_sign(struct kith_node *n);
/* Signs all bad news that still waits, whatever the rate. Call it before the node announces a restart. */
void kith_own_offers_flush(struct kith_node *n);
/* Returns whether the local node's bad news is still in the gossip queue. */
bool kith_own_offers_are_spreading(const struct kith_node *n);
/* Returns how many records wait for their rate: all, or with a key those of that service. */
uint32_t kith_own_offers_queued(const struct kith_node *n, const uint8_t *key);
/* A record of ours of the present epoch came back, of a key that is neither offered nor remembered as
 * deleted: it is deleted again. */
void kith_own_offer_reflected(struct kith_node *n, const uint8_t key[KITH_SERVICE_KEY]);

#endif
