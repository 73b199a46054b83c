/* SPDX-License-Identifier: ISC */
/*
 * sim/world/offers.h: services in a simulated cluster. What a host offers it offers again at each
 * start, as a daemon does that keeps it; their id is the name.
 */
#ifndef KITH_SIM_OFFERS_H
#define KITH_SIM_OFFERS_H

#include "sim/world/cluster.h"

enum { CLUSTER_WORDS_MAX = KITH_SERVICE_WORDS_MAX - 4 };
/* Host i offers it on that port, or on another one, and says so many bytes of it; port 0: it withdraws
 * it. */
int cluster_offer(struct cluster *c, uint32_t i, const char *name, uint16_t port, uint16_t words);
/* The port on which the observer's answer holds the service of `who`; else 0. */
uint16_t cluster_offered(struct cluster *c, uint32_t observer, uint32_t who, const char *name);
/* The process of host i is new: it offers what its host does. */
void cluster_offer_again(struct cluster *c, uint32_t i);
/* From now on the observer (or CLUSTER_ANY: every other host that runs) may never miss it. */
void cluster_steady(struct cluster *c, uint32_t observer, uint32_t who, const char *name);
void cluster_check_steady(struct cluster *c);
/* Returns whether the observer lists the services of `who` as that host does, record by record. Those
 * named `except` do not count; it may be NULL. Both hosts must run. */
bool cluster_lists_services(struct cluster *c, uint32_t observer, uint32_t who, const char *except);
/* Every host lists of every other one that runs what that one offers itself, record by record. */
void cluster_check_services(struct cluster *c);

#endif
