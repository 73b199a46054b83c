/* SPDX-License-Identifier: ISC */
#include "cli/host/witness.h"

#include "cli/host/signals.h"
#include "client/exchange.h"
#include <errno.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	PING = 0,      /* the witness returns it after the numbers of its pending signals */
	SWEEP_MS = 250 /* for a sender such as pkill(1) to get from one process to the next */
};

static bool send_number(int link, int number)
{
	return send(link, &number, sizeof(number), MSG_NOSIGNAL) > 0;
}

static void report_signals(int link)
{
	const int signals = kith_signals_open_all();

	prctl(PR_SET_NAME, "kith-witness");
	for (;;) {
		struct pollfd p[] = {{link, POLLIN, 0}, {signals, POLLIN, 0}};
		struct kith_signal s;
		int ping;

		kith_poll_until(p, 2, INT64_MAX);
		while (kith_signals_next(signals, &s))
			send_number(link, s.number);
		if (p[0].revents != 0 &&
		    (recv(link, &ping, sizeof(ping), 0) <= 0 || !send_number(link, PING)))
			return;
	}
}

static bool has_terminal(void)
{
	const int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (terminal >= 0)
		close(terminal);
	return terminal >= 0;
}

bool kith_witness_start_inside(struct kith_witness *w, int unwanted_fd)
{
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return false;
	pid = fork();
	if (pid == 0) {
		close(unwanted_fd);
		close(pair[0]);
		report_signals(pair[1]);
		_exit(0);
	}
	close(pair[1]);
	if (pid < 0) {
		close(pair[0]);
		return false;
	}
	*w = (struct kith_witness){.pid = pid, .link = pair[0], .is_inside = true};
	return true;
}

bool kith_witness_start(struct kith_witness *w, int unwanted_fd)
{
	if (!kith_witness_start_inside(w, unwanted_fd))
		return false;
	w->is_inside = !has_terminal();
	setpgid(w->is_inside ? 0 : w->pid, 0);
	return true;
}

/* The kernel queues only real-time signals, so kith may read several others as one. */
static void count(struct kith_witness *w, int number, bool is_inside)
{
	struct kith_witness_copies *c = &w->copies[number];

	if (is_inside && kith_now_ms() < c->outside_until_ms)
		c->outside_until_ms = 0;
	else if (is_inside)
		c->inside = number >= SIGRTMIN ? c->inside + 1 : 1;
	else if (c->inside > 0)
		c->inside--;
	else
		c->outside_until_ms = kith_now_ms() + KITH_WITNESS_ANSWER_MS;
}

void kith_witness_add_own(struct kith_witness *w, int number)
{
	if (w->link >= 0)
		count(w, number, !w->is_inside);
}

void kith_witness_update(struct kith_witness *w)
{
	while (w->link >= 0) {
		int number;
		const ssize_t len = recv(w->link, &number, sizeof(number), MSG_DONTWAIT);

		if (len < 0 && errno == EAGAIN)
			return;
		if (len <= 0) {
			close(w->link);
			w->link = -1;
		} else if (number == PING) {
			w->unanswered--;
		} else {
			count(w, number, w->is_inside);
		}
	}
}

static bool update_before(struct kith_witness *w, int64_t deadline_ms)
{
	kith_poll_until(&(struct pollfd){w->link, POLLIN, 0}, 1, deadline_ms);
	kith_witness_update(w);
	return w->link >= 0 && kith_now_ms() < deadline_ms;
}

/* Linux signals the newest member of a group first, so the copy inside precedes kith's. A sender
 * that goes through the pids reaches the witness last. */
void kith_witness_sync(struct kith_witness *w, int number)
{
	const int64_t began_ms = kith_now_ms();

	while (w->link >= 0 && !w->is_inside && w->copies[number].inside > 0 &&
	       update_before(w, began_ms + SWEEP_MS))
		continue;
	if (send_number(w->link, PING))
		w->unanswered++;
	kith_witness_update(w);
	while (w->link >= 0 && w->unanswered > 0 &&
	       update_before(w, began_ms + KITH_WITNESS_ANSWER_MS))
		continue;
}

bool kith_witness_take(struct kith_witness *w, int number)
{
	if (w->copies[number].inside == 0)
		return false;
	w->copies[number].inside--;
	return true;
}

/* An exit inside kith's group could orphan that group. If one of its processes is stopped, the
 * kernel would then send SIGHUP to all of them. */
void kith_witness_end(struct kith_witness *w)
{
	if (w->pid == 0)
		return;
	setpgid(w->pid, 0);
	kill(w->pid, SIGKILL);
	waitpid(w->pid, NULL, 0);
	w->pid = 0;
}
