/* SPDX-License-Identifier: ISC */
/*
 * core/detector/gone.h: reports that a member has failed or left, and how long ago
 * (kith-protocol(7), Failed members and their ages).
 *
 *	`gone` -> kith_gone_on_report() -> unconfirmed, and a round at once -> reached, or failed
 *
 * A report changes no status. Its age applies only once the member is failed or left here too.
 *
 * The receiver ignores a report on another record than the stored one, or on a member that has
 * answered it since its start. A member that has left only takes the age. With KITH_GONE_VERDICT,
 * the sender counts as a witness. A false report costs one round trip.
 */
#ifndef KITH_CORE_GONE_H
#define KITH_CORE_GONE_H

#include <kith/types.h>

struct kith_msg;
struct kith_node;
struct kith_peer;

/* Fills in the report on p. Returns false if p is not failed, left or unconfirmed. */
bool kith_gone_report(const struct kith_node *n, const struct kith_peer *p, struct kith_msg *m);
/* Returns whether p has been gone for so long that peers must not learn of it from this node. */
bool kith_gone_is_stale(const struct kith_node *n, const struct kith_peer *p);
void kith_gone_on_report(struct kith_node *n, const struct kith_mid *from,
			 const struct kith_msg *m);
/* Schedules a round of p, if it is unconfirmed. */
void kith_gone_probe(struct kith_node *n, struct kith_peer *p);
/* p has answered this node. It is confirmed, and later reports on it are ignored. */
void kith_gone_reached(struct kith_node *n, struct kith_peer *p);
/* Removes p's services from the gossip queue, because gossip carries no reports. */
void kith_gone_stop_gossip(struct kith_node *n, const struct kith_peer *p);

#endif
