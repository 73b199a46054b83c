/* SPDX-License-Identifier: ISC */
/*
 * core/mesh/added.h: the addresses that a member has added by itself, beside its first of a family.
 *
 * A server adds its outer address, and a hub its seed address in a further network. No operator has
 * stated that others can use such an address, so it must not replace one that works:
 *
 * - Two stateful firewalls take each other's greetings for replies. The ack of a server's added
 *   address therefore counts only once that address has accepted a TCP connection.
 * - An instance with only private addresses or host names is confined to its site.
 */
#ifndef KITH_CORE_MESH_ADDED_H
#define KITH_CORE_MESH_ADDED_H

#include "core/members/peer.h"

/* Returns whether the address with this index is an added one; false for any index out of range. */
bool kith_added_is_at(const struct kith_member_body *body, int index);
/* Returns whether the address is outside the private ranges. */
bool kith_added_is_public(const struct kith_addr *a);
/* Returns whether an instance of p with these addresses is confined, and this node is outside. */
bool kith_added_confines(const struct kith_node *n, const struct kith_peer *p,
			 struct kith_bytes addrs);

/* Returns whether an ack of the address with this index counts only after a connection. */
bool kith_added_needs_connection(const struct kith_node *n, const struct kith_peer *p,
				 uint8_t index);
/* Returns whether that connection may start now, and then counts it. */
bool kith_added_take_connection(struct kith_node *n, const struct kith_peer *p);
/* Returns when the last connection is overdue, even if it has lost a packet. After its acceptance,
 * that time is in the past. */
kith_us kith_added_awaited_until(const struct kith_node *n, const struct kith_peer *p,
				 kith_us rtt_us);
/* Call it when such a connection ends. p may be NULL. */
void kith_added_on_connection(struct kith_node *n, const struct kith_peer *p, bool was_accepted);

#endif
