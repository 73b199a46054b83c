/* SPDX-License-Identifier: ISC */
/* proxy/route.h: one running mapping. It gives the choice and the dial their sockets and timers. */
#ifndef KITH_PROXY_ROUTE_H
#define KITH_PROXY_ROUTE_H

#include "proxy/carry.h"
#include "proxy/dial.h"
#include "proxy/mapping.h"

struct kith_answers;

struct kith_proxy_route {
	struct kith_link link;
	struct kith_mapping mapping;
	struct kith_dialer dialer;
	struct kith_carrier carrier;
	struct kith_answers *answers; /* owned; NULL once a reload has removed the mapping */
	struct kith_link dialling;
	size_t client_count; /* those that dial, and those that are carried */
	ev_timer held_timer;
	char yield_reason[KITH_PROXY_TEXT_SIZE]; /* why it does not listen; "": it does */
	char problem[KITH_PROXY_TEXT_SIZE];	 /* why it has no current answer; "": it has */
	char denied[64];			 /* the last caller that was not allowed */
	void (*on_client_end)(struct kith_proxy_route *r);
};

/* on_client_end() must not free the route at once. */
struct kith_proxy_route *kith_proxy_route_new(const struct kith_mapping *m,
					      void (*on_client_end)(struct kith_proxy_route *r));
/* It must have no client, and no answers. */
void kith_proxy_route_free(struct kith_proxy_route *r);
/* Takes over the socket of a new client. */
void kith_proxy_route_accept(struct kith_proxy_route *r, int client, kith_us hold_us);
/* Call it after the choice has changed. */
void kith_proxy_route_review(struct kith_proxy_route *r);
/* Resets all clients, before the process exits. */
void kith_proxy_route_abort(struct kith_proxy_route *r);

#endif
