/* SPDX-License-Identifier: ISC */
/*
 * api/broadcast/fleet.h: the call kith.fleet, which asks every member for its status.
 *
 * All calls that wait share one survey, and a pause separates two surveys. A client without
 * full control gets the last result while that is recent, so it can neither flood the cluster nor
 * use up this host's rate of queries.
 */
#ifndef KITH_QUERY_BROADCAST_FLEET_H
#define KITH_QUERY_BROADCAST_FLEET_H

#include "api/request/request.h"

void kith_fleet_call(struct kith_request *r);
/* Starts a survey if calls wait, collects its answers, and replies at its end. */
void kith_fleet_tick(struct kith_app *s);
kith_us kith_fleet_deadline(const struct kith_app *s);
void kith_fleet_fini(struct kith_app *s);

#endif
