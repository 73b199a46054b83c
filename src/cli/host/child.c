/* SPDX-License-Identifier: ISC */
#include "cli/host/child.h"

#include <errno.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

FILE *kith_child_new_input(void)
{
	const int fd = memfd_create("kith-input", MFD_CLOEXEC);
	FILE *f = fd >= 0 ? fdopen(fd, "w") : NULL;

	if (f == NULL && fd >= 0)
		close(fd);
	return f;
}

bool kith_child_rewind(FILE *input)
{
	return fflush(input) == 0 && !ferror(input) && lseek(fileno(input), 0, SEEK_SET) == 0;
}

int kith_child_start(struct kith_child *ch, const struct kith_program *program)
{
	int pair[2];

	/* This status stays if the keeper is killed, or cannot end the program. */
	*ch = (struct kith_child){.link = -1, .status = 128 + SIGKILL};
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return errno;
	ch->keeper = fork();
	if (ch->keeper == 0) {
		close(pair[0]);
		kith_keeper_run(program, pair[1]);
		_exit(0);
	}
	ch->pid = ch->keeper < 0 ? -errno : -ECHILD;
	ch->link = pair[0];
	close(pair[1]);
	if (recv(ch->link, &ch->pid, sizeof(ch->pid), 0) > 0 && ch->pid > 0)
		return 0;
	kith_child_wait(ch);
	return -ch->pid;
}

void kith_child_update(struct kith_child *ch)
{
	while (ch->link >= 0) {
		const ssize_t len = recv(ch->link, &ch->status, sizeof(ch->status), MSG_DONTWAIT);

		if (len < 0 && errno == EAGAIN)
			return;
		ch->has_exited = true;
		if (len > 0)
			continue;
		close(ch->link);
		ch->link = -1;
		if (ch->keeper > 0)
			waitpid(ch->keeper, NULL, 0);
	}
}

static void order(const struct kith_child *ch, int value)
{
	(void)send(ch->link, &value, sizeof(value), MSG_NOSIGNAL);
}

bool kith_child_has_received(const struct kith_child *ch, const struct kith_signal *s)
{
	return s->is_from_terminal && (getpgid(ch->pid) == getpgrp() || getpgid(ch->pid) < 0);
}

void kith_child_signal(const struct kith_child *ch, int number)
{
	order(ch, number);
}

void kith_child_signal_all(const struct kith_child *ch, int number)
{
	order(ch, -number);
}

void kith_child_pass(const struct kith_child *ch, const struct kith_signal *s)
{
	if (s->number == SIGCHLD) {
		/* The first process of a container inherits orphans. */
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
		return;
	}
	if (!kith_child_has_received(ch, s))
		kith_child_signal(ch, s->number);
	/* From another process, SIGTTIN and SIGTTOU are commands for servers such as Gunicorn. */
	if (s->number == SIGTSTP ||
	    (s->is_from_terminal && (s->number == SIGTTIN || s->number == SIGTTOU)))
		kith_signals_obey(s->number);
}

void kith_child_end(const struct kith_child *ch)
{
	(void)shutdown(ch->link, SHUT_WR);
}

void kith_child_release(const struct kith_child *ch)
{
	order(ch, KITH_KEEPER_RELEASE);
}

void kith_child_wait(struct kith_child *ch)
{
	while (ch->link >= 0) {
		kith_poll_until(&(struct pollfd){ch->link, POLLIN, 0}, 1, INT64_MAX);
		kith_child_update(ch);
	}
}
