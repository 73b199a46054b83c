/* SPDX-License-Identifier: ISC */
/* daemon/net/keepalive.h: ends the TCP connection of a client whose host has vanished. */
#ifndef KITH_DAEMON_KEEPALIVE_H
#define KITH_DAEMON_KEEPALIVE_H

#include <ev.h>

/* Makes the kernel end an idle connection after a minute without an answer. */
void kith_keepalive_start(int fd);
/* Does the same for a connection over which kithd keeps sending, by shutting it down. *fd is borrowed
 * until the caller stops the timer. */
void kith_keepalive_watch(struct ev_loop *loop, ev_timer *timer, int *fd);

#endif
