/* SPDX-License-Identifier: ISC */
/* sim/world/rotation.h: the operator's part in a rotation of the cluster key. */
#ifndef KITH_SIM_ROTATION_H
#define KITH_SIM_ROTATION_H

#include "seal/announcement.h"
#include "sim/world/cluster.h"
#include "sim/world/stored.h"

/* Generation 0 is the key that every host is configured with. */
void cluster_key_of(const struct cluster *c, uint32_t generation, uint8_t key[KITH_KEY_LEN]);
/* Returns host i's announcement, or zeros. */
struct kith_announcement cluster_announcement(const struct cluster *c, uint32_t i);
/* The authority `by` signs it, and it enters at host i. Returns the node's error. */
int cluster_announce(struct cluster *c, uint32_t i, struct kith_announcement a, uint32_t by);
/* Announces the step after host i's, which may begin a rotation. */
int cluster_rotate(struct cluster *c, uint32_t i, uint32_t by, uint32_t grace_s);
/* Returns whether each member that host i lists as running has confirmed its announcement. */
bool cluster_is_step_confirmed(const struct cluster *c, uint32_t i);

#endif
