/* SPDX-License-Identifier: ISC */
/*
 * core/node/share.h: entry points for a process that runs many nodes, such as the simulator.
 */
#ifndef KITH_CORE_SHARE_H
#define KITH_CORE_SHARE_H

#include "core/trust/pool.h"

/* Makes the node share verified records through the pool. Call it right after kith_node_new(). The
 * node borrows the pool until it is freed. */
void kith_core_share(struct kith_node *n, struct kith_pool *pool);
/* Copies the members and services of `other` to n without events, so that a large cluster can start
 * converged. n has started, and both share one pool. */
void kith_core_meet(struct kith_node *n, kith_us now, const struct kith_node *other);

#endif
