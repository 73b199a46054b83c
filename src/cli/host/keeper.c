/* SPDX-License-Identifier: ISC */
#include "cli/host/keeper.h"

#include "cli/host/descendants.h"
#include "cli/host/signals.h"
#include "client/exchange.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	FLUSH_MS = 1000,  /* for leftover processes to exit by themselves */
	WARNED_MS = 2000, /* for processes to obey a signal that all of them got, such as Ctrl-C */
	LOOK_MS = 250,	  /* only the exit of a direct child wakes the keeper */
	GIVE_UP_MS = 2000 /* after SIGKILL, which fails for the processes of other users */
};

struct keeper {
	const struct kith_program *program;
	int link, signals;
	pid_t kith;
	pid_t pid;		     /* of the program; 0 after its exit */
	int64_t spared_until_ms;     /* the earliest time for SIGTERM */
	struct kith_pids terminated; /* many servers take a second SIGTERM as "stop at once" */
	bool has_ended_leftover;
};

pid_t kith_fork_bound(void)
{
	const pid_t parent = getpid(), child = fork();

	if (child != 0)
		return child;
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		_exit(1);
	return 0;
}

/* Returns only after a failure, with errno. */
static void execute(const struct kith_program *p)
{
	if ((p->prepare != NULL && !p->prepare(p->ctx)) ||
	    (p->input > 0 && dup2(p->input, STDIN_FILENO) < 0) ||
	    (p->output > 0 &&
	     (dup2(p->output, STDOUT_FILENO) < 0 || dup2(p->output, STDERR_FILENO) < 0)))
		return;
	kith_signals_unblock();
	if (p->script != NULL)
		execl("/bin/sh", "/bin/sh", "-c", p->script, (char *)NULL);
	else
		execvp(p->argv[0], p->argv);
}

/* Returns the pid, or a negative errno. A successful exec closes the pipe. */
static pid_t start(const struct kith_program *p)
{
	int failure[2], error;
	pid_t pid;

	if (pipe2(failure, O_CLOEXEC) != 0)
		return -errno;
	pid = kith_fork_bound();
	if (pid == 0) {
		execute(p);
		error = errno;
		if (p->script != NULL)
			perror("cannot run /bin/sh");
		else
			(void)!write(failure[1], &error, sizeof(error));
		_exit(KITH_CHILD_NOT_RUN);
	}
	error = pid < 0 ? errno : 0;
	close(failure[1]);
	if (read(failure[0], &error, sizeof(error)) > 0)
		waitpid(pid, NULL, 0);
	close(failure[0]);
	return error != 0 ? -error : pid;
}

static void report(const struct keeper *k, int value)
{
	(void)send(k->link, &value, sizeof(value), MSG_NOSIGNAL);
}

static void spare(struct keeper *k, int64_t for_ms)
{
	if (k->spared_until_ms < kith_now_ms() + for_ms)
		k->spared_until_ms = kith_now_ms() + for_ms;
}

/* A signal from below is meant for kith, as in `kill $PPID`. Any other was sent to a whole group,
 * so kith has its own copy. */
static void read_signals(struct keeper *k)
{
	struct kith_signal s;

	while (kith_signals_next(k->signals, &s)) {
		if (s.number == SIGCHLD)
			continue;
		if (kith_descendant_depth(s.sender) > 0 && getppid() == k->kith)
			kill(k->kith, s.number);
		else if (kith_signal_is_stop(s.number))
			spare(k, WARNED_MS);
	}
}

/* Returns true while the keeper has children. */
static bool reap(struct keeper *k)
{
	int status;
	pid_t pid;

	read_signals(k); /* first, because a reaped sender is no longer in /proc */
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid != k->pid)
			continue;
		k->pid = 0;
		spare(k, FLUSH_MS);
		report(k, WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
	}
	return pid == 0;
}

static bool find_all(const struct keeper *k, struct kith_pids *all)
{
	all->count = 0;
	if (k->pid > 0)
		kith_pids_add(all, k->pid);
	kith_descendants_find(all, k->program->script != NULL);
	/* Without /proc, a script's own process group is all that the keeper can reach. */
	if (k->program->script != NULL && k->pid > 0 && getpgid(k->pid) == k->pid &&
	    kith_descendant_depth(k->pid) == 0)
		all->at[0] = -k->pid;
	return all->count > 0;
}

static void signal_all(struct keeper *k, int number)
{
	struct kith_pids all;

	find_all(k, &all);
	for (unsigned i = 0; i < all.count; i++)
		kill(all.at[i], number);
	spare(k, WARNED_MS);
}

/* Carries out kith's orders. Returns true if the remaining processes must end. */
static bool serve(struct keeper *k)
{
	for (;;) {
		struct pollfd p[] = {{k->link, POLLIN, 0}, {k->signals, POLLIN, 0}};
		int order;

		kith_poll_until(p, 2, INT64_MAX);
		reap(k);
		if (p[0].revents == 0)
			continue;
		if (recv(k->link, &order, sizeof(order), 0) <= 0)
			return true;
		if (order == KITH_KEEPER_RELEASE)
			return false;
		if (order < 0)
			signal_all(k, -order);
		else if (k->pid > 0)
			kill(k->pid, order);
	}
}

/* A process with a living parent is left to that parent: it may be a server's worker, or a part of
 * a script's cleanup. A log filter exits by itself after the last line, which may explain a crash.
 */
static void terminate(struct keeper *k, const struct kith_pids *all, bool spares_filters)
{
	const bool is_for_all = k->program->script != NULL && k->terminated.count == 0;

	for (unsigned i = 0; i < all->count; i++) {
		const pid_t pid = all->at[i];

		if (spares_filters && pid != k->pid && kith_descendant_is_filter(pid))
			continue;
		if ((is_for_all || pid == k->pid || kith_descendant_depth(pid) == 1) &&
		    kith_pids_add(&k->terminated, pid)) {
			kill(pid, SIGTERM);
			kill(pid, SIGCONT);
			k->has_ended_leftover |= pid != k->pid;
		}
	}
}

static void report_survivors(const struct kith_pids *all)
{
	for (unsigned i = 0; i < all->count; i++)
		dprintf(STDERR_FILENO, "kith: process %d still runs after SIGKILL; %s\n",
			abs(all->at[i]),
			kill(all->at[i], 0) != 0 && errno == EPERM
				? "it belongs to another user, so end it as that user"
				: "look for a disk or mount that hangs");
}

static void end_all(struct keeper *k)
{
	const int64_t term_ms =
		k->spared_until_ms > kith_now_ms() ? k->spared_until_ms : kith_now_ms();
	const int64_t kill_ms = term_ms + k->program->kill_after_ms;
	const int64_t filters_ms = k->program->script != NULL ? term_ms : (term_ms + kill_ms) / 2;
	struct kith_pids all;

	while (reap(k) && find_all(k, &all)) {
		const int64_t now_ms = kith_now_ms();

		k->has_ended_leftover |= now_ms >= kill_ms && k->pid == 0;
		if (now_ms >= kill_ms)
			signal_all(k, SIGKILL);
		else if (now_ms >= term_ms)
			terminate(k, &all, now_ms < filters_ms);
		if (now_ms >= kill_ms + GIVE_UP_MS) {
			report_survivors(&all);
			return;
		}
		kith_poll_until(&(struct pollfd){k->signals, POLLIN, 0}, 1,
				now_ms < term_ms ? term_ms : now_ms + LOOK_MS);
	}
}

/* A signal to kith's group would reach the program before the drain, and again after it. The keeper
 * leaves too, so that it can clean up after a SIGKILL. A terminal serves only one group. */
static void leave_group_unless_on_terminal(void)
{
	const int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (terminal >= 0)
		close(terminal);
	else
		setpgid(0, 0);
}

void kith_keeper_run(const struct kith_program *program, int link)
{
	struct keeper k = {.program = program, .link = link, .kith = getppid()};
	sigset_t all;

	(void)signal(SIGCHLD, SIG_DFL);
	kith_signals_fill(&all);
	prctl(PR_SET_NAME, "kith-keeper");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	if (program->script == NULL)
		leave_group_unless_on_terminal();
	k.signals = kith_signals_open(&all);
	k.pid = k.signals >= 0 ? start(program) : -errno;
	if (program->output > STDERR_FILENO)
		close(program->output);
	report(&k, k.pid);
	if (k.pid > 0 && serve(&k))
		end_all(&k);
	/* This comes last, because standard error may block. */
	if (k.has_ended_leftover && program->script == NULL && !program->has_helpers)
		dprintf(STDERR_FILENO,
			"kith: %s left processes running, which were signalled to end\n"
			"      keep a server in the foreground: turn its daemon mode off, "
			"or use exec in a script\n",
			program->argv[0]);
}
