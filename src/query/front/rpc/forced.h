/* SPDX-License-Identifier: ISC */
/*
 * query/front/rpc/forced.h: Serf's force-leave.
 *
 * Only a member can sign its own leave. The node therefore forgets the member, and the server keeps
 * a copy that Serf's clients see as left. An internal event makes the other hosts do the same.
 */
#ifndef KITH_QUERY_FORCED_H
#define KITH_QUERY_FORCED_H

#include "query/front/rpc/table.h"
#include <kith/broadcast.h>

void kith_serf_force_leave(struct kith_request *r);
/* Applies the force-leave of another host; ignores any other event. */
void kith_forced_event_in(struct kith_rpc *s, const struct kith_broadcast *e);
/* Returns whether a member event is the result of a force-leave, which streams already have. */
bool kith_forced_hides(struct kith_rpc *s, const struct kith_event *e);

#endif
