/* SPDX-License-Identifier: ISC */
/*
 * daemon/net/handover.h: decides when this process serves the listeners of held.h.
 *
 * - At the start, queries wait until the host is ready, at most half a second.
 * - At the stop, new queries wait for the next process, and recent connections may finish.
 *
 * Other listeners are not affected.
 */
#ifndef KITH_DAEMON_HANDOVER_H
#define KITH_DAEMON_HANDOVER_H

#include <ev.h>

/* Call before reading a listener. Returns true if its clients must wait, and then stops `io`. */
bool kith_handover_defers(struct ev_loop *loop, ev_io *io);
/* Ends the wait of the start. */
void kith_handover_serve(struct ev_loop *loop);
/* Records a new connection. */
void kith_handover_accepted(int listener, int fd);
/* Stops serving. Returns true once every recent connection has closed or used up its time. */
bool kith_handover_finish(struct ev_loop *loop);

#endif
