/* SPDX-License-Identifier: ISC */
/*
 * api/state/crashes.h: reports a crashed program of `kith run` from a branch to the hubs.
 *
 * A crash withdraws the service, as a clean stop does, and Prometheus cannot scrape a host behind
 * NAT. So the host names the service in a member tag, and the hubs count those tags:
 *
 *	kith.deregister with an exit status -> 10 s without a new instance -> kith-crashed=NAME
 *
 * The tag ends with a new instance on the host, after a day, or when kithd restarts. It names only
 * the oldest crash, because it shares its 512 bytes with the operator's tags.
 */
#ifndef KITH_QUERY_CRASHES_H
#define KITH_QUERY_CRASHES_H

#include "api/state/state.h"

/* Call it before the service is withdrawn. Ignores a drained service, a hub, a full mesh, a host
 * that may sleep, and any crash beyond the KITH_CRASHES_MAX that are outstanding. */
void kith_crashes_add(struct kith_app *s, const struct kith_definition *d);
/* Forgets the crashes that have ended, and updates the tag. */
void kith_crashes_tick(struct kith_app *s);
kith_us kith_crashes_deadline(const struct kith_app *s);

typedef void kith_crashes_fn(void *ctx, const char *service, uint32_t hosts);
/* Calls `each` once for every service that the tags of live, unreachable members name.
 * Calls nothing if memory runs out. */
void kith_crashes_count(const struct kith_app *s, kith_crashes_fn *each, void *ctx);

#endif
