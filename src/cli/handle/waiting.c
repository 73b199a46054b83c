/* SPDX-License-Identifier: ISC */
#include "cli/handle/waiting.h"

#include "client/exchange.h"

volatile sig_atomic_t kith_got_stop, kith_got_hangup;

static void on_signal(int number)
{
	if (number == SIGHUP)
		kith_got_hangup = 1;
	else if (number == SIGTERM || number == SIGINT)
		kith_got_stop = 1;
}

static void set_signals(void (*handler)(int), int how)
{
	static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGCHLD, SIGPIPE};
	const struct sigaction action = {.sa_handler = handler};
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		sigaddset(&set, numbers[i]);
		sigaction(numbers[i], &action, NULL);
	}
	sigprocmask(how, &set, NULL);
}

void kith_waiting_init(void)
{
	set_signals(on_signal, SIG_BLOCK);
}

void kith_waiting_reset(void)
{
	set_signals(SIG_DFL, SIG_UNBLOCK);
}

void kith_wait_inputs(struct pollfd *fds, nfds_t count, int64_t deadline_ms)
{
	const int64_t now_ms = kith_now_ms(),
		      left_ms = deadline_ms > now_ms ? deadline_ms - now_ms : 0;
	const struct timespec left = {.tv_sec = left_ms / 1000,
				      .tv_nsec = left_ms % 1000 * 1000000};
	sigset_t none;

	sigemptyset(&none);
	/* Input takes precedence over signals, so a second call lets them in. */
	if (ppoll(fds, count, deadline_ms == INT64_MAX ? NULL : &left, &none) > 0)
		ppoll(NULL, 0, &(struct timespec){0}, &none);
}

bool kith_wait_input(int fd, int64_t deadline_ms)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	kith_wait_inputs(&p, 1, deadline_ms);
	return p.revents != 0;
}
