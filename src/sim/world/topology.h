/* SPDX-License-Identifier: ISC */
/*
 * sim/world/topology.h: stars and NAT. Unlike a cut, they are no fault, and nothing heals them.
 *
 * A host of a site reaches that site and the hosts outside all sites. A site's NAT also changes the
 * source port, and lets only answers in. The fields keeps_port, is_forwarded and rejects of struct
 * net_host vary that. A host's address stands for its outer one, unless the host gets another.
 */
#ifndef KITH_SIM_TOPOLOGY_H
#define KITH_SIM_TOPOLOGY_H

#include "sim/world/net.h"

/* Puts the host into the site that is named after host `first`, and ends its flows. The NAT forgets a
 * flow that has been idle for forget_us; with 0 the site has none. */
void topology_place(struct net *net, uint32_t host, uint32_t first, kith_us forget_us);
/* The NAT of the host forgets its flows, and gives the next ones another port. */
void topology_rebind(struct net *net, uint32_t host);
/* Sets whether the line of the host's site drops its datagrams. */
void topology_block_udp(struct net *net, uint32_t host, bool is_blocked);
bool topology_blocks_udp(const struct net *net, uint32_t from, uint32_t to);
/* Returns whether `from` cannot open a flow to `to`. */
bool topology_hides(const struct net *net, uint32_t from, uint32_t to);
/* Returns whether such a packet gets neither a reset nor an ICMP error. */
bool topology_drops(const struct net *net, uint32_t from, uint32_t to);
/* Translates the ports of a datagram, and returns whether it gets through. */
bool topology_passes(struct net *net, uint32_t from, uint32_t to, struct kith_addr *source,
		     struct kith_addr *destination);

/* Gives the host an outer address of its own, with hairpin NAT. Hosts outside its realm see only that
 * address, as in a cloud. With the realm 0, its own address stays reachable, as that of a routed pod. */
void topology_translate(struct net *net, uint32_t host, struct kith_addr outer, uint32_t realm);
/* Returns the host with this outer address, or -1. */
int topology_find_outer(const struct net *net, const struct kith_addr *a);
/* Returns whether a route leads to that address of `to`, and translates *source unless it is NULL. */
bool topology_routes(const struct net *net, uint32_t from, uint32_t to,
		     const struct kith_addr *destination, struct kith_addr *source);

#endif
