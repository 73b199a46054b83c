/* SPDX-License-Identifier: ISC */
/* sim/swarm/swarm_outsider.h: the swarm's faults that an attacker without keys causes. */
#ifndef KITH_SIM_SWARM_OUTSIDER_H
#define KITH_SIM_SWARM_OUTSIDER_H

#include "sim/swarm/swarm_fault.h"

void swarm_garbage(struct swarm *s, struct kith_rng *r);
void swarm_replay(struct swarm *s, struct kith_rng *r);
void swarm_stranger(struct swarm *s, struct kith_rng *r);

#endif
