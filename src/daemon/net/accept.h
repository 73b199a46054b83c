/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/accept.h: one listening socket in the loop. When the process has no descriptor left, it
 * pauses for a moment instead of spinning.
 *
 * Clients never get the highest descriptors: a quarter of the limit, at most 256. Those stay free for
 * checks and files, and the control socket may use half of them.
 */
#ifndef KITH_DAEMON_ACCEPT_H
#define KITH_DAEMON_ACCEPT_H

#include "daemon/runtime/host.h"
#include <ev.h>

/* Takes over `fd`, a connected socket, not blocking and close-on-exec. */
typedef void (*kith_accept_f)(void *ctx, int fd);

struct kith_accept {
	ev_io io;
	ev_timer pause;
	struct kith_host *host; /* borrowed */
	kith_accept_f on_connected;
	void *ctx;
	bool (*is_ready)(void *ctx); /* optional; false leaves connections in the backlog for this turn */
	bool is_control; /* set after kith_accept_start() */
};

/* fd is a listening socket and stays the caller's. */
void kith_accept_start(struct kith_accept *a, struct kith_host *host, int fd,
		       kith_accept_f on_connected, void *ctx);
/* Accepts the waiting clients without the loop. It logs nothing, and leaves a failure to the loop. */
void kith_accept_now(struct kith_accept *a);
void kith_accept_stop(struct kith_accept *a);

#endif
