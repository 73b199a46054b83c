/* SPDX-License-Identifier: ISC */
/* api/broadcast/user_events.h: sends user events, and accounts for those that arrive. */
#ifndef KITH_QUERY_USER_EVENTS_H
#define KITH_QUERY_USER_EVENTS_H

#include "api/broadcast/follow.h"

/* Sends an event that kith_sending_admit() passed. Otherwise refuses and returns false. */
bool kith_user_event_send(struct kith_request *r, const struct kith_content *content,
			  struct kith_broadcast *sent);
void kith_native_event(struct kith_request *r);
/* kith.sender: a handler asks whether to run an event or query that has waited. */
void kith_native_sender(struct kith_request *r);
/* Counts and logs the events that have arrived. */
void kith_user_events_tick(struct kith_broadcaster *s);

#endif
