/* SPDX-License-Identifier: ISC */
/* sim/swarm/swarm_scarcity.h: the faults of the shared link and of processor time, and their
 * repairs. */
#ifndef KITH_SIM_SWARM_SCARCITY_H
#define KITH_SIM_SWARM_SCARCITY_H

#include "sim/swarm/swarm_fault.h"

void swarm_outage(struct swarm *s, struct kith_rng *r);
void swarm_link_up(struct swarm *s, uint32_t unused, uint32_t unused2);
void swarm_starve(struct swarm *s, struct kith_rng *r);
void swarm_feed(struct swarm *s, uint32_t unused, uint32_t unused2);

#endif
