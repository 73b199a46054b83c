/* SPDX-License-Identifier: ISC */
/*
 * query/state/isolation.h: decides whether kithd reports that this host may be cut off.
 *
 * The node counts failed members, but a container without a volume is a new member after each
 * crash. So when the node is isolated, kithd applies the same threshold to the hosts that are
 * missing. Every answer, the log and the history use the result, kith_app.is_isolated.
 */
#ifndef KITH_QUERY_STATE_ISOLATION_H
#define KITH_QUERY_STATE_ISOLATION_H

#include "query/state/state.h"

/* Call it in each turn of the loop. Returns whether s->is_isolated has changed. */
bool kith_isolation_update(struct kith_app *s, struct kith_rpc_time t);

#endif
