/* SPDX-License-Identifier: ISC */
/*
 * sim/swarm/swarm_life.h: the second half of a seed: the life of a small cluster on a sound
 * network.
 *
 * The faults of the first half follow each other too closely for a host to count as connected, and
 * none lasts long enough to expire anything. Here a cold start is followed by a few episodes of
 * some minutes each, under the invariants of sim/world/truth.h.
 */
#ifndef KITH_SIM_SWARM_LIFE_H
#define KITH_SIM_SWARM_LIFE_H

#include "sim/swarm/swarm.h"

/* As swarm_run(); adds its time, steps and hash to *result. */
void swarm_life_run(const struct swarm_plan *plan, bool tells, const struct look *look,
		    const char *replay, struct swarm_result *result);

#endif
