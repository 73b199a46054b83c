/* SPDX-License-Identifier: ISC */
/*
 * host/sources.h: remembers which local address each peer calls, so that datagrams leave from there.
 *
 * A NAT or a stateful firewall passes only datagrams from the address that its host has called. The
 * kernel chooses by the route instead, and so misses a floating or secondary address.
 * - A reply leaves from the called address, and so does every datagram of a hub.
 * - Other datagrams do so only if the kernel would have chosen another address when the calls began.
 *   Otherwise the peer merely answers this host, which must be free to move to another network.
 *   A seed accepts any source, so the kernel chooses for it too.
 * - A peer that calls several addresses gets the kernel's choice, if that is among them.
 *
 * All that holds only in a partial mesh. In a full mesh, each member accepts any source.
 */
#ifndef KITH_HOST_SOURCES_H
#define KITH_HOST_SOURCES_H

#include "host/sockets.h"
#include <kith/kith.h>

struct kith_sources;

/* Borrows its arguments. Returns NULL without memory. */
struct kith_sources *kith_sources_new(const struct kith_node *node,
				      const struct kith_listens *listens);
void kith_sources_free(struct kith_sources **s);
/* Notes an authentic datagram from `peer` to `called`, which has the port of its listener. */
void kith_sources_note(struct kith_sources *s, kith_us now, const struct kith_addr *peer,
		       const struct kith_addr *called);
/* Returns the source for a datagram to `peer`, or family 0 if the kernel chooses. */
struct kith_addr kith_sources_choose(const struct kith_sources *s, kith_us now,
				     const struct kith_addr *peer);
/* Reports that the replies to all noted datagrams have been sent. */
void kith_sources_end_turn(struct kith_sources *s);
/* Leaves the choice to the kernel until the peer calls again. */
void kith_sources_forget(struct kith_sources *s, const struct kith_addr *peer);

#endif
