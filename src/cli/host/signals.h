/* SPDX-License-Identifier: ISC */
/* cli/host/signals.h: reads signals from a descriptor, so that one loop waits for everything. */
#ifndef KITH_CLI_SIGNALS_H
#define KITH_CLI_SIGNALS_H

#include <poll.h>
#include <signal.h>
#include <stdint.h>

struct kith_signal {
	int number;
	pid_t sender;
	bool is_from_terminal;
	/* kith's whole process group has received it; see kith_child_classify(). */
	bool is_for_group;
};

/* Fills the set with the signals that can be passed to another process. */
void kith_signals_fill(sigset_t *set);
/* Blocks the signals, and returns their descriptor, or -1 with errno. An ignored signal stays
 * ignored, as nohup(1) requires. */
int kith_signals_open(const sigset_t *wanted);
/* The same for every signal, even an ignored one. */
int kith_signals_open_all(void);
/* Returns false for an ignored signal, and for one that kith_signals_fill() omits. */
bool kith_signal_is_passed_on(int number);
void kith_signals_unblock(void);
/* Returns false if no signal is pending. Skips those that this process caused, such as SIGPIPE. */
bool kith_signals_next(int fd, struct kith_signal *s);
/* Lets a blocked signal take its usual effect on this process. */
void kith_signals_obey(int number);
/* Returns true for SIGTERM, SIGINT and SIGQUIT. */
bool kith_signal_is_stop(int number);
/* Reads a number, or a name such as WINCH or SIGWINCH. Returns 0 unless it can request a stop. */
int kith_signal_scan_stop(const char *text);
/* Like poll(), with a deadline of kith_now_ms(). It may return earlier. */
void kith_poll_until(struct pollfd *fds, nfds_t count, int64_t deadline_ms);

#endif
