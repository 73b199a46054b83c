/* SPDX-License-Identifier: ISC */
/* sim/swarm/swarm_mesh.h: a random partial mesh for a swarm. */
#ifndef KITH_SIM_SWARM_MESH_H
#define KITH_SIM_SWARM_MESH_H

#include "sim/swarm/swarm_fault.h"

/* Puts most hosts after the hubs into the sites of a star, some or all of them behind NAT. Call it
 * before any host starts. */
void swarm_mesh_build(struct swarm *s, uint64_t seed, uint32_t hubs);
/* Sets network.metered on the hosts of some sites, and on a few others. */
void swarm_mesh_meter(struct swarm *s, uint64_t seed);
/* Puts most sites behind a NAT that drops UDP, now or within that time. Some regain it then. */
void swarm_mesh_block_udp(struct swarm *s, uint64_t seed, kith_us within_us);
/* The fault SWARM_HUBS: signs one or two hosts outside the sites as the hubs. */
void swarm_change_hubs(struct swarm *s, struct kith_rng *r);
/* After the faults, the operator makes host 0 a hub again. */
void swarm_hubs_stop(struct swarm *s);

#endif
