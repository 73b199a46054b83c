/* SPDX-License-Identifier: ISC */
#include "cli/host/child.h"

#include "cli/host/witness.h"
#include "client/exchange.h"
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
		int value;
		const ssize_t len = recv(ch->link, &value, sizeof(value), MSG_DONTWAIT);

		if (len < 0 && errno == EAGAIN)
			return;
		if (len > 0 && value < 0) {
			ch->answer = value;
			ch->unanswered--;
			continue;
		}
		ch->has_exited = true;
		if (len > 0) {
			ch->status = value;
			continue;
		}
		close(ch->link);
		ch->link = -1;
		if (ch->keeper > 0)
			waitpid(ch->keeper, NULL, 0);
	}
}

static bool order(const struct kith_child *ch, enum kith_keeper_action action, int number)
{
	const struct kith_keeper_order o = {action, number};

	return send(ch->link, &o, sizeof(o), MSG_NOSIGNAL) > 0;
}

void kith_child_classify(struct kith_child *ch, struct kith_signal *s)
{
	const int64_t deadline_ms = kith_now_ms() + KITH_WITNESS_ANSWER_MS;

	if (s->is_from_terminal || s->number == SIGCHLD ||
	    !order(ch, KITH_KEEPER_CLASSIFY, s->number))
		return;
	ch->unanswered++;
	while (ch->unanswered > 0 && ch->link >= 0 && kith_now_ms() < deadline_ms) {
		kith_poll_until(&(struct pollfd){ch->link, POLLIN, 0}, 1, deadline_ms);
		kith_child_update(ch);
	}
	s->is_for_group = ch->unanswered == 0 && ch->answer == KITH_KEEPER_FOR_GROUP;
}

bool kith_child_has_received(const struct kith_child *ch, const struct kith_signal *s)
{
	const pid_t group = getpgid(ch->pid);

	return s->is_for_group && (group == getpgrp() || group < 0);
}

void kith_child_signal(const struct kith_child *ch, const struct kith_signal *s)
{
	order(ch, s->is_for_group ? KITH_KEEPER_SIGNAL_GROUP : KITH_KEEPER_SIGNAL, s->number);
}

void kith_child_signal_all(const struct kith_child *ch, int number)
{
	order(ch, KITH_KEEPER_SIGNAL_ALL, number);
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
		kith_child_signal(ch, s);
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
	order(ch, KITH_KEEPER_RELEASE, 0);
}

void kith_child_wait(struct kith_child *ch)
{
	while (ch->link >= 0) {
		kith_poll_until(&(struct pollfd){ch->link, POLLIN, 0}, 1, INT64_MAX);
		kith_child_update(ch);
	}
}
