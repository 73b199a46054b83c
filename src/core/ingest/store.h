/* SPDX-License-Identifier: ISC */
/*
 * core/ingest/store.h: the way of a record into this node, in the order of checks of 4-security.md §5.4:
 * cheap ones first, the signature late, and only what was verified is kept and relayed.
 */
#ifndef KITH_CORE_STORE_H
#define KITH_CORE_STORE_H

#include <kith/types.h>

struct kith_member_fact;
struct kith_node;
struct kith_peer;
struct kith_record_head;
struct kith_record_id;

enum kith_store_result {
	KITH_STORE_NEWS, /* taken */
	KITH_STORE_OLD,  /* nothing new; the normal case */
	KITH_STORE_BAD,  /* dropped and counted */
	KITH_STORE_FORGED /* so too; its signature is bad */
};

/* How a record came. A synchronisation is bounded by its bytes instead of by rates. Whom it is with
 * has just proven that it lives, so its own record need not be newer than what was buried. */
enum kith_store_way { KITH_STORE_BY_DATAGRAM, KITH_STORE_BY_SYNC, KITH_STORE_BY_OWNER };

/* A record from `deliverer` (NULL: an introduction that names its owner). `certificate` is empty
 * when the record came alone. */
enum kith_store_result kith_store_record(struct kith_node *n, struct kith_peer *deliverer,
					 struct kith_bytes certificate, struct kith_bytes record,
					 enum kith_store_way way);
/* Whether this member record takes the place of the one that is known. */
bool kith_store_is_news(const struct kith_member_fact *known, const struct kith_record_head *h,
			struct kith_bytes record);
/* Returns whether an announced suspicion is worth fetching. */
bool kith_store_lacks_suspicion(const struct kith_node *n, const struct kith_peer *by,
				const struct kith_peer *target, const struct kith_record_id *id);
/* A word of an authority that the host was given; its kind is KITH_RECORD_VOUCH or KITH_RECORD_REVOKE.
 * Errors: see kith_node_revoke(). */
[[nodiscard]] int kith_store_given(struct kith_node *n, struct kith_bytes record, uint8_t kind,
				   enum kith_store_way way);
/* Takes the vouchings that come with a certificate, which alone remains. */
struct kith_bytes kith_store_credential(struct kith_node *n, struct kith_bytes credential);

#endif
