/* SPDX-License-Identifier: ISC */
/* query/front/rpc/user_events.h: sends user events, and accounts for those that arrive. */
#ifndef KITH_QUERY_USER_EVENTS_H
#define KITH_QUERY_USER_EVENTS_H

#include "query/front/rpc/table.h"

void kith_user_event_send(struct kith_request *r); /* event and kith.event */
/* Serf's join. With Replay, streams and handlers also get the stored events that it brings. */
void kith_serf_join(struct kith_request *r);
void kith_user_events_tick(struct kith_rpc *s);

#endif
