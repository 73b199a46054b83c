/* SPDX-License-Identifier: ISC */
/* sim/swarm/swarm_mesh.h: a random partial mesh for a swarm. */
#ifndef KITH_SIM_SWARM_MESH_H
#define KITH_SIM_SWARM_MESH_H

#include "sim/swarm/swarm_fault.h"

/* Puts most hosts after the hubs into the sites of a star, some or all of them behind NAT. Call it
 * before any host starts. */
void swarm_mesh_build(struct swarm *s, uint64_t seed, uint32_t hubs);

#endif
