/* SPDX-License-Identifier: ISC */
/*
 * sim/world/conditions.h: the true state of a cluster's network and hosts, as far as the invariants
 * of sim/world/stability.h depend on it.
 */
#ifndef KITH_SIM_CONDITIONS_H
#define KITH_SIM_CONDITIONS_H

#include "sim/world/cluster.h"

/* Recovery is promised on a link with this rate for each running host. */
enum { CONDITIONS_BYTES_PER_HOST_S = 4000 };

/* Returns a hash that changes with every fault, repair and command, and when an event is given up. */
uint64_t conditions_hash(const struct cluster *c);
/* Returns the time that recovery may take, or KITH_NEVER while a fault lasts. A host that is down
 * is no such fault, and neither is a long round trip or an adequate link. */
kith_us conditions_recovery_us(const struct cluster *c);
/* The same, but a host that starts, leaves, has a wrong clock or lacks a valid certificate is no
 * fault either. */
kith_us conditions_network_recovery_us(const struct cluster *c);

#endif
