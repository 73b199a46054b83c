/* SPDX-License-Identifier: ISC */
/*
 * sim/world/topology.h: stars and NAT. Unlike a cut, they are no fault, and nothing heals them.
 *
 * A host of a site reaches that site and the hosts outside all sites. A site's NAT also changes the
 * source port, and lets only answers in. The fields keeps_port, is_forwarded and rejects of struct
 * net_host vary that. A host's address stands for its outer one, which a NAT never changes.
 */
#ifndef KITH_SIM_TOPOLOGY_H
#define KITH_SIM_TOPOLOGY_H

#include "sim/world/net.h"

/* Puts the host into the site that is named after host `first`, and ends its flows. The NAT forgets a
 * flow that has been idle for forget_us; with 0 the site has none. */
void topology_place(struct net *net, uint32_t host, uint32_t first, kith_us forget_us);
/* Returns whether `from` cannot open a flow to `to`. */
bool topology_hides(const struct net *net, uint32_t from, uint32_t to);
/* Returns whether such a packet gets neither a reset nor an ICMP error. */
bool topology_drops(const struct net *net, uint32_t from, uint32_t to);
/* Translates the ports of a datagram, and returns whether it gets through. */
bool topology_passes(struct net *net, uint32_t from, uint32_t to, struct kith_addr *source,
		     struct kith_addr *destination);

#endif
