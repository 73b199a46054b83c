/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/spread.h: sends, accepts and forwards events.
 *
 * Each member forwards a delivered event once, to its ring successor and to three random members.
 * The random members make it fast; the ring reaches those that chance leaves out. All of them are
 * near; core/transport/carrier.h takes an event to the other zones.
 *
 * A node stores and forwards an event by the reported age alone. Against replays, the age that it
 * shows to its host is at least that of the signed time, less one hour.
 */
#ifndef KITH_CORE_BROADCAST_SPREAD_H
#define KITH_CORE_BROADCAST_SPREAD_H

#include "core/broadcast/layer.h"

/* Signs and delivers an event with valid content. KITH_EFULL, KITH_ENOMEM. */
int kith_spread_send(struct kith_node *n, const struct kith_content *content,
		     struct kith_broadcast *sent);
void kith_spread_event_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m,
			  const struct kith_envelope *e);

#endif
