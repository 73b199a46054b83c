/* SPDX-License-Identifier: ISC */
/*
 * sim/world/destinations.h: checks where a node sends its datagrams. It may use the addresses of
 * records that it has verified, and in a partial mesh also the source of a recent datagram.
 */
#ifndef KITH_SIM_DESTINATIONS_H
#define KITH_SIM_DESTINATIONS_H

#include "sim/world/cluster.h"

void destinations_add_member(struct cluster_node *n, const struct kith_member *m);
void destinations_add_all(struct cluster_node *n);
void destinations_add_source(struct cluster_node *n, const struct kith_addr *source);
void destinations_clear(struct cluster_node *n);
/* Fails the run unless the node may send this datagram. */
void destinations_check(struct cluster_node *n, const struct kith_out *out);

#endif
