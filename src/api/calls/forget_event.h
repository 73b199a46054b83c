/* SPDX-License-Identifier: ISC */
/*
 * api/calls/forget_event.h: sends the internal event that makes every host forget a member.
 *
 * kith.forget and Serf's force-leave send it. front/serf/forced.c and the agent apply it.
 */
#ifndef KITH_QUERY_FORGET_EVENT_H
#define KITH_QUERY_FORGET_EVENT_H

#include "api/request/request.h"
#include "directory/forget.h"

/* Returns 0, KITH_ECERT if this host is not allowed to, or an error of kith_node_user_event(). The
 * caller checks r->may_broadcast. */
[[nodiscard]] int kith_forget_event_send(struct kith_request *r, const struct kith_member *m,
					 bool is_prune);

#endif
