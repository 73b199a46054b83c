/* SPDX-License-Identifier: ISC */
/*
 * program/notify.h: what a service manager wants to hear (sd_notify(3); the protocol is the
 * interface, so no library). Without $NOTIFY_SOCKET nothing happens.
 */
#ifndef KITH_PROGRAM_NOTIFY_H
#define KITH_PROGRAM_NOTIFY_H

/* Sends a state such as "READY=1". */
void kith_notify(const char *state);
/* Sends a state with a copy of a descriptor. Returns false if it was not sent. */
bool kith_notify_fd(const char *state, int passed);
/* Waits up to five seconds until the manager has processed all earlier states. */
void kith_notify_barrier(void);
/* For the event loop, since the calls above wait for a manager whose queue is full. Returns false if
 * the state was not sent. */
bool kith_notify_try(const char *state);
/* Likewise reports the start of a reload; "READY=1" ends it. */
bool kith_notify_reloading(void);
/* Seconds between two "WATCHDOG=1" that the manager wants, half of its limit; 0 = none. */
double kith_notify_watchdog_s(void);

#endif
