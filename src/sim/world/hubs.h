/* SPDX-License-Identifier: ISC */
/*
 * sim/world/hubs.h: signed hubs. This is the operator's part, and the host's, which follows the
 * rules of directory/hub_rule.h. A list names its hubs, and a set of hubs has a bit for each of
 * the first 64 hosts.
 */
#ifndef KITH_SIM_HUBS_H
#define KITH_SIM_HUBS_H

#include "sim/world/cluster.h"

#include <kith/mesh.h>

/* Signs the next list. The hosts that have never started find it in their identity files. */
void cluster_sign_hubs(struct cluster *c, uint64_t hubs);
/* The same in a full mesh, whose hosts convert when the list reaches them. */
void cluster_sign_conversion(struct cluster *c, uint64_t hubs);
/* Sets network.metered of a host, which a running process applies at once. */
void cluster_meter(struct cluster *c, uint32_t i, bool is_metered);
/* Returns the mesh with which the host's next process starts. */
enum kith_mesh cluster_mesh_at_start(const struct cluster_node *n);
/* Gives the last list to host i. Returns the node's error. */
int cluster_publish_hubs(struct cluster *c, uint32_t i);
/* Returns whether host i has the last list, and all members that it lists as alive have confirmed it. */
bool cluster_are_hubs_followed(const struct cluster *c, uint32_t i);

#endif
