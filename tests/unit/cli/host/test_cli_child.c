/* SPDX-License-Identifier: ISC */
#define _GNU_SOURCE /* posix_openpt */
#include "cli/host/child.h"
#include "support/omit.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PATIENCE_MS = 20000 }; /* a bound for slow machines, no claim */

static struct kith_cli cli;

static void start(struct kith_child *ch, const char *script)
{
	static char shell[] = "/bin/sh", flag[] = "-c";
	char *argv[] = {shell, flag, strdup(script), NULL};

	assert_int_equal(kith_child_start(ch, &cli, argv), KITH_EXIT_YES);
	free(argv[2]);
}

/* The next signal; 0: it has ended; -1: nothing comes. */
static int next_signal(struct kith_child *ch)
{
	struct pollfd p = {.fd = ch->signals, .events = POLLIN};
	int number = 0;

	while (number == 0 && !ch->has_ended) {
		if (poll(&p, 1, PATIENCE_MS) == 0)
			return -1;
		number = kith_child_signal(ch);
	}
	return number;
}

static void signals_are_read(void **state)
{
	struct kith_child ch;

	(void)state;
	start(&ch, "kill -USR1 $PPID; exec sleep 1000");
	assert_int_equal(next_signal(&ch), SIGUSR1);
	assert_false(ch.has_it);
	assert_int_equal(kill(ch.pid, SIGTERM), 0);
	assert_int_equal(next_signal(&ch), 0);
	assert_int_equal(ch.status, 128 + SIGTERM);
}

/* So nohup(1) does what it says. */
static void what_is_ignored_stays_so(void **state)
{
	struct kith_child ch;

	(void)state;
	signal(SIGHUP, SIG_IGN);
	start(&ch, "kill -HUP $PPID $$; exit 3");
	assert_int_equal(next_signal(&ch), 0);
	assert_int_equal(ch.status, 3);
	signal(SIGHUP, SIG_DFL);
}

/* As the first process of a container has them. */
static void orphans_leave_no_zombie(void **state)
{
	struct kith_child ch;

	(void)state;
	assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
	start(&ch, "pid=$(sh -c 'sleep 0 >/dev/null & echo $!'); tries=200\n"
		   "while kill -0 $pid 2>/dev/null; do\n"
		   "tries=$((tries - 1)); [ $tries -gt 0 ] || exit 1; sleep 0.05; done");
	assert_int_equal(next_signal(&ch), 0);
	assert_int_equal(ch.status, 0);
	assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 0), 0);
}

/* In a session whose terminal it is: Ctrl-C goes to the program, too, and a second one would be another. */
static void on_terminal(const char *name)
{
	struct kith_child ch;

	signal(SIGINT, SIG_DFL); /* a shell may have started the tests in the background */
	if (setsid() < 0 || open(name, O_RDWR) < 0)
		_exit(2);
	start(&ch, "trap '' INT; kill -USR1 $PPID; exec sleep 1000");
	if (next_signal(&ch) != SIGUSR1 || ch.has_it || write(STDOUT_FILENO, "", 1) != 1)
		_exit(3);
	_exit(next_signal(&ch) == SIGINT && ch.has_it ? 0 : 4);
}

static void a_terminal_tells_the_program_itself(void **state)
{
	const int master = posix_openpt(O_RDWR | O_NOCTTY);
	int ready[2], status;
	char byte;
	pid_t pid;

	(void)state;
	assert_true(master >= 0 && grantpt(master) == 0 && unlockpt(master) == 0 && pipe(ready) == 0);
	pid = fork();
	if (pid == 0) {
		dup2(ready[1], STDOUT_FILENO);
		on_terminal(ptsname(master));
	}
	close(ready[1]);
	assert_int_equal(read(ready[0], &byte, 1), 1);
	assert_int_equal(write(master, "\003", 1), 1);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	close(ready[0]);
	close(master);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(signals_are_read),
		cmocka_unit_test(what_is_ignored_stays_so),
		cmocka_unit_test(a_terminal_tells_the_program_itself),
		cmocka_unit_test(orphans_leave_no_zombie),
	};

	return RUN_TESTS_OMITTING(tests, orphans_leave_no_zombie,
				  prctl(PR_SET_CHILD_SUBREAPER, 0) == 0 ? NULL : "this system has no subreapers");
}
