/* SPDX-License-Identifier: ISC */
/*
 * proxy/carry.h: carries the bytes, half-closes and resets of established connections.
 *
 * All connections share one buffer and one pipe. A connection holds memory only for bytes that it has
 * read and that the other socket has not taken. There is no idle timeout.
 */
#ifndef KITH_PROXY_CARRY_H
#define KITH_PROXY_CARRY_H

#include "proxy/choice.h"

#include <ev.h>

/* The connections of one mapping. */
struct kith_carrier {
	struct kith_link all;
	struct kith_choice *choice; /* borrowed */
	uint64_t *cut; /* borrowed: counts the connections that the proxy resets itself */
	ev_timer sweep;
	void (*on_end)(struct kith_carrier *c); /* of one connection */
	bool has_answers;			/* false: nothing says which instances are listed */
};

void kith_carrier_init(struct kith_carrier *c, struct kith_choice *choice, uint64_t *cut,
		       void (*on_end)(struct kith_carrier *c));
/* Takes over both sockets, and one of u->users. */
void kith_carry(struct kith_carrier *c, int client, int server, struct kith_upstream *u);
/* Resets the connections of the instances that lack their role, or else all. Returns their number. */
size_t kith_carrier_cut(struct kith_carrier *c, bool cuts_all);
/* Sets the options that a listener's connections inherit. */
void kith_carry_prepare(int listener);
/* Closes a socket so that its peer sees an error, and not the end of the data. */
void kith_close_with_reset(int fd);

#endif
