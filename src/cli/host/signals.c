/* SPDX-License-Identifier: ISC */
#include "cli/host/signals.h"

#include "client/exchange.h"
#include <limits.h>
#include <sys/signalfd.h>
#include <unistd.h>

void kith_signals_fill(sigset_t *set)
{
	/* These report kith's own faults. */
	static const int kept[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};

	sigfillset(set);
	for (size_t i = 0; i < sizeof(kept) / sizeof(*kept); i++)
		sigdelset(set, kept[i]);
}

int kith_signals_open(const sigset_t *wanted)
{
	struct sigaction action;
	sigset_t set = *wanted;
	int fd;

	for (int number = 1; number < NSIG; number++)
		if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
			sigdelset(&set, number);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (fd >= 0)
		sigprocmask(SIG_BLOCK, &set, NULL);
	return fd;
}

void kith_signals_unblock(void)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

bool kith_signals_next(int fd, struct kith_signal *s)
{
	struct signalfd_siginfo info;

	while (read(fd, &info, sizeof(info)) == (ssize_t)sizeof(info)) {
		const int n = (int)info.ssi_signo;

		*s = (struct kith_signal){.number = n, .sender = (pid_t)info.ssi_pid};
		/* A hangup is absent here, because it reaches only the session's leader. */
		s->is_from_terminal = info.ssi_code == SI_KERNEL &&
				      (n == SIGINT || n == SIGQUIT || n == SIGTSTP ||
				       n == SIGTTIN || n == SIGTTOU || n == SIGWINCH);
		if (s->sender != getpid())
			return true;
	}
	return false;
}

void kith_signals_obey(int number)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, number);
	(void)raise(number);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	sigprocmask(SIG_BLOCK, &set, NULL);
}

bool kith_signal_is_stop(int number)
{
	return number == SIGTERM || number == SIGINT || number == SIGQUIT;
}

void kith_poll_until(struct pollfd *fds, nfds_t count, int64_t deadline_ms)
{
	const int64_t left_ms = deadline_ms - kith_now_ms();

	(void)poll(fds, count, left_ms < 0 ? 0 : left_ms > INT_MAX ? INT_MAX : (int)left_ms);
}
