/* SPDX-License-Identifier: ISC */
/*
 * query/calls/forget_event.h: the internal event that makes every host forget a member.
 *
 * kith.forget and Serf's force-leave send it. front/serf/forced.c applies it.
 */
#ifndef KITH_QUERY_FORGET_EVENT_H
#define KITH_QUERY_FORGET_EVENT_H

#include "query/request/request.h"
#include <kith/broadcast.h>

struct kith_forget_event {
	struct kith_mid mid;
	uint32_t epoch, seq; /* the sender's record of the member; a newer one is not affected */
	bool is_prune;	     /* false: Serf's clients go on seeing the member, as left */
};

/* Returns whether the member has failed or left. */
bool kith_can_forget(const struct kith_member *m);
/* Returns whether a sender with this issuer may make other hosts forget the member. A ticket's host
 * may not do so to an admitted member, because that would hide a failure and free a name. */
bool kith_forget_event_allowed(const struct kith_node *node, const uint8_t issuer[16],
			       const struct kith_member *m);
/* Returns 0, KITH_ECERT if this host is not allowed to, or an error of kith_node_user_event(). The
 * caller checks r->may_broadcast. */
KITH_MUST_USE int kith_forget_event_send(struct kith_request *r, const struct kith_member *m,
					 bool is_prune);
/* Returns false for any other event. */
bool kith_forget_event_read(const struct kith_broadcast *e, struct kith_forget_event *out);

#endif
