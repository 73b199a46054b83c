/* SPDX-License-Identifier: ISC */
/*
 * core/transport/carrier.h: decides which members carry news to the far groups (kith-protocol(7),
 * Crossing).
 *
 * The origin sends the copy. Its next members on the ring are its backups: a moment later, each
 * announces the news to a random far member, which fetches it if the copy has not spread there.
 *
 * All those receivers may withhold the news. So some nodes of the zone remember its last service and
 * its last event, and announce them once more to a far member whose digest still differs.
 */
#ifndef KITH_CORE_CARRIER_H
#define KITH_CORE_CARRIER_H

#include "core/trust/rumor.h"
#include "wire/msg.h"

struct kith_peer;

/* Sends a record that starts at this node. */
void kith_carrier_send(struct kith_node *n, const struct kith_fact *record, enum kith_lane lane);
/* Sends the local records once, if the node signed them before it knew of far members. */
void kith_carrier_introduce(struct kith_node *n);
/* Backs up the record of another origin, if that is this node's task. Under loss it sends a copy. */
void kith_carrier_back_up(struct kith_node *n, const struct kith_fact *record, enum kith_lane lane,
			  bool is_lossy);
/* Does either for an event. `head` is the message that announces it. */
void kith_carrier_event(struct kith_node *n, const struct kith_mid *origin,
			const struct kith_msg *envelope, const struct kith_msg *head);
/* Call it when the digest of a far member differs. Each receiver may have withheld the zone's last
 * service (KITH_MSG_HAVE) or event (KITH_MSG_HEADS), so the node announces it once, if it is
 * recent. */
void kith_carrier_remind(struct kith_node *n, struct kith_peer *to, enum kith_msg_kind kind);

#endif
