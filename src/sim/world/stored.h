/* SPDX-License-Identifier: ISC */
/* sim/world/stored.h: what a host writes to its disk: the snapshot and the rotated cluster keys. */
#ifndef KITH_SIM_STORED_H
#define KITH_SIM_STORED_H

#include "sim/world/cluster.h"
#include "sim/world/key_order.h"

/* Runs before each tick; `now` is the host's own clock. */
void rotation_store(struct cluster_node *n, kith_us now);
/* Runs at each start. */
void rotation_restore(struct cluster_node *n);
struct key_sample rotation_sample(const struct cluster_node *n);

#endif
