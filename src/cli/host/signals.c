/* SPDX-License-Identifier: ISC */
#include "cli/host/signals.h"

#include "client/exchange.h"
#include <limits.h>
#include <stdlib.h>
#include <strings.h>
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

static bool is_ignored(int number)
{
	struct sigaction action;

	return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

static int open_set(const sigset_t *set)
{
	const int fd = signalfd(-1, set, SFD_CLOEXEC | SFD_NONBLOCK);

	if (fd >= 0)
		sigprocmask(SIG_BLOCK, set, NULL);
	return fd;
}

int kith_signals_open(const sigset_t *wanted)
{
	sigset_t set = *wanted;

	for (int number = 1; number < NSIG; number++)
		if (is_ignored(number))
			sigdelset(&set, number);
	return open_set(&set);
}

int kith_signals_open_all(void)
{
	sigset_t set;

	sigfillset(&set);
	return open_set(&set);
}

bool kith_signal_is_passed_on(int number)
{
	sigset_t set;

	kith_signals_fill(&set);
	return sigismember(&set, number) == 1 && !is_ignored(number);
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
		s->is_for_group = s->is_from_terminal;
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

int kith_signal_scan_stop(const char *text)
{
	static const struct {
		const char *name;
		int number;
	} known[] = {{"HUP", SIGHUP},	{"INT", SIGINT},   {"QUIT", SIGQUIT},	{"TERM", SIGTERM},
		     {"USR1", SIGUSR1}, {"USR2", SIGUSR2}, {"WINCH", SIGWINCH}, {"PWR", SIGPWR}};
	const char *name = strncasecmp(text, "SIG", 3) == 0 ? text + 3 : text;
	char *end;
	const long number = strtol(text, &end, 10);

	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
		if (strcasecmp(name, known[i].name) == 0 ||
		    (*end == '\0' && number == known[i].number))
			return known[i].number;
	return *end == '\0' && number >= SIGRTMIN && number <= SIGRTMAX ? (int)number : 0;
}

void kith_poll_until(struct pollfd *fds, nfds_t count, int64_t deadline_ms)
{
	const int64_t left_ms = deadline_ms - kith_now_ms();

	(void)poll(fds, count, left_ms < 0 ? 0 : left_ms > INT_MAX ? INT_MAX : (int)left_ms);
}
