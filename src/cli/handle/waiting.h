/* SPDX-License-Identifier: ISC */
/* cli/handle/waiting.h: signals and waits of kith handle. Signals arrive only during a wait. */
#ifndef KITH_CLI_HANDLE_WAITING_H
#define KITH_CLI_HANDLE_WAITING_H

#include <poll.h>
#include <signal.h>
#include <stdint.h>

extern volatile sig_atomic_t kith_got_stop;   /* SIGTERM or SIGINT */
extern volatile sig_atomic_t kith_got_hangup; /* SIGHUP */

void kith_waiting_init(void);
/* Restores the default signal handling, before exec. */
void kith_waiting_reset(void);
/* Waits for input on fd (-1: none), a signal, the end of a child, or a deadline of kith_now_ms().
 * Returns whether fd is readable. */
bool kith_wait_input(int fd, int64_t deadline_ms);
/* The same for several descriptors. */
void kith_wait_inputs(struct pollfd *fds, nfds_t count, int64_t deadline_ms);

#endif
