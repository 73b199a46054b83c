/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/notify.h: what a service manager wants to hear (sd_notify(3); the protocol is the
 * interface, so no library). Without $NOTIFY_SOCKET nothing happens.
 */
#ifndef KITH_DAEMON_NOTIFY_H
#define KITH_DAEMON_NOTIFY_H

#include <stdbool.h>

/* Sends a state such as "READY=1". */
void kith_notify(const char *state);
/* Sends a state with a copy of a descriptor. Returns false if it was not sent. */
bool kith_notify_fd(const char *state, int passed);
/* Waits up to five seconds until the manager has processed all earlier states. */
void kith_notify_barrier(void);
/* A reload begins, and ends, with success or without. */
void kith_notify_reloading(void);
void kith_notify_reloaded(void);
/* Seconds between two "WATCHDOG=1" that the manager wants, half of its limit; 0 = none. */
double kith_notify_watchdog_s(void);

#endif
