/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/refused.h: answers the handshake of a refused RPC client with the reason.
 *
 * The socket stays open until the handshake arrives, because a client that cannot send it reports
 * that kithd is down. A new client displaces the oldest, so silent clients hold few descriptors.
 */
#ifndef KITH_DAEMON_REFUSED_H
#define KITH_DAEMON_REFUSED_H

#include <ev.h>

enum { KITH_REFUSED_MAX = 64 };

struct kith_refused {
	struct {
		ev_io io;
		char reason[200];
	} clients[KITH_REFUSED_MAX];
	unsigned next;
};

/* Takes over the socket, and copies the reason. `r` starts zeroed. */
void kith_refused_add(struct kith_refused *r, struct ev_loop *loop, int fd, const char *reason);
void kith_refused_fini(struct kith_refused *r, struct ev_loop *loop);

#endif
