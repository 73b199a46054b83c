/* SPDX-License-Identifier: ISC */
/*
 * sim/swarm/swarm_churn.h: a steady background of changes, as a cluster with deployments has.
 *
 * The changes outlast the faults, so no repair can wait for digests that stand still.
 */
#ifndef KITH_SIM_SWARM_CHURN_H
#define KITH_SIM_SWARM_CHURN_H

#include "sim/swarm/swarm_fault.h"

/* Both do nothing if the plan has no churn. */

void swarm_churn_begin(struct swarm *s);
/* Call it when the faults have stopped. The churn goes on until each host lists all other services
 * of all live members. The run fails if that takes longer than SWARM_BOUND. */
void swarm_churn_end(struct swarm *s);

#endif
