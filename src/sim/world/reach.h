/* SPDX-License-Identifier: ISC */
/*
 * sim/world/reach.h: which members a host can really reach, and the time B that it has to find out
 * (kith-protocol(7), DETECTION BOUND). sim/world/watch.h passes both to the checker.
 */
#ifndef KITH_SIM_REACH_H
#define KITH_SIM_REACH_H

#include "sim/world/checker.h"
#include "sim/world/cluster.h"

/* Returns whether the host runs an honest node that can take part in the protocol. */
bool reach_is_sound(const struct cluster *c, uint32_t host);
/* Returns whether the topology keeps a running host from proving a path to another. Without UDP it
 * proves only those to its hubs, and it presumes none, because the hosts' addresses are private. */
bool reach_is_barred(const struct cluster *c, uint32_t from, uint32_t to);
kith_us reach_period_us(const struct cluster *c);
/* Shows every member of every host to checker_verdict(). */
void reach_check(const struct cluster *c, struct checker *k);

#endif
