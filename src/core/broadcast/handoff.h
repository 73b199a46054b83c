/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/handoff.h: passes the local node's events to other members before it stops.
 *
 * A member confirms them with an equal digest, a request for later ones, or a copy. A stopping
 * node offers its last event and asks for it back; the receiver fetches what precedes it.
 */
#ifndef KITH_CORE_BROADCAST_HANDOFF_H
#define KITH_CORE_BROADCAST_HANDOFF_H

#include "core/broadcast/layer.h"

/* Notes that `from` has the local node's events of the current epoch up to `seq`. */
void kith_handoff_confirm(struct kith_node *n, const struct kith_peer *from, uint32_t seq);
uint32_t kith_handoff_unconfirmed(const struct kith_node *n);

void kith_handoff_begin(struct kith_node *n);
/* Offers the last event again, if that is due. Call it every KITH_BROADCAST_PACE until done. */
void kith_handoff_step(struct kith_node *n);
/* Returns whether the local events are confirmed, and all events of the beginning are forwarded. */
bool kith_handoff_is_done(const struct kith_node *n);

#endif
