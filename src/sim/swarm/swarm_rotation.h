/* SPDX-License-Identifier: ISC */
/* sim/swarm/swarm_rotation.h: an operator who rotates the cluster key during the faults. */
#ifndef KITH_SIM_SWARM_ROTATION_H
#define KITH_SIM_SWARM_ROTATION_H

#include "sim/swarm/swarm_fault.h"

void swarm_rotate(struct swarm *s, struct kith_rng *r);
/* Repeats the last step if its hosts may all have lost their revocations. */
void swarm_rotation_stop(struct swarm *s);

#endif
