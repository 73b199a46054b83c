/* SPDX-License-Identifier: ISC */
#include "client/wake.h"

#include "client/exchange.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum {
	PROMPT_ROUNDS = 4, /* a loop may wait for a name, look it up and wait again */
	REMINDER_MS = 10,
	DOUBLINGS_MAX = 16,
	MARK_S = 100000000
};

void kith_wake_init(struct kith_wake *w)
{
	*w = (struct kith_wake){.fd = -1, .timer_fd = -1, .socket_fd = -1, .timer_ms = INT64_MAX};
}

static bool add(const struct kith_wake *w, int fd)
{
	return fd < 0 ||
	       epoll_ctl(w->fd, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN}) == 0;
}

/* All timers share one inode, so an interval of years marks this one for kith_wake_verify(). */
bool kith_wake_open(struct kith_wake *w)
{
	int error;

	if (w->fd >= 0)
		return true;
	w->fd = epoll_create1(EPOLL_CLOEXEC);
	w->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
	w->mark = (struct timespec){.tv_sec = MARK_S + getpid(), .tv_nsec = w->timer_fd};
	if (w->fd >= 0 && w->timer_fd >= 0 && add(w, w->timer_fd) && add(w, w->socket_fd)) {
		kith_wake_at(w, INT64_MAX);
		return true;
	}
	error = errno;
	kith_wake_close(w);
	errno = error;
	return false;
}

/* Only the library's own set contains its timer. The modification changes nothing. */
void kith_wake_verify(struct kith_wake *w)
{
	struct itimerspec is;

	if (w->fd < 0)
		return;
	if (timerfd_gettime(w->timer_fd, &is) != 0 || is.it_interval.tv_sec != w->mark.tv_sec ||
	    is.it_interval.tv_nsec != w->mark.tv_nsec)
		w->fd = w->timer_fd = -1;
	else if (epoll_ctl(w->fd, EPOLL_CTL_MOD, w->timer_fd,
			   &(struct epoll_event){.events = EPOLLIN}) != 0)
		w->fd = -1;
}

void kith_wake_after_fork(struct kith_wake *w)
{
	int inherited = w->fd;

	w->fd = -1;
	kith_wake_close(w);
	kith_wake_init(w);
	if (inherited < 0)
		return;
	if (kith_wake_open(w) && dup3(w->fd, inherited, O_CLOEXEC) >= 0) {
		close(w->fd);
		w->fd = inherited;
	} else {
		close(inherited);
	}
	kith_wake_at(w, 0);
}

void kith_wake_close(struct kith_wake *w)
{
	if (w->fd >= 0)
		close(w->fd);
	if (w->timer_fd >= 0)
		close(w->timer_fd);
	w->fd = w->timer_fd = -1;
}

/* close() alone would leave the socket in the set while a child has it open. */
bool kith_wake_follow(struct kith_wake *w, int socket_fd)
{
	if (w->fd >= 0 && w->socket_fd >= 0)
		(void)epoll_ctl(w->fd, EPOLL_CTL_DEL, w->socket_fd, NULL);
	w->socket_fd = socket_fd;
	return w->fd < 0 || add(w, socket_fd);
}

void kith_wake_at(struct kith_wake *w, int64_t at_ms)
{
	const int64_t now_ms = kith_now_ms();
	struct itimerspec when = {.it_interval = w->mark};

	if (w->fd < 0)
		return;
	w->timer_ms = at_ms;
	if (at_ms <= now_ms)
		when.it_value.tv_nsec = 1;
	else if (at_ms != INT64_MAX)
		when.it_value =
			(struct timespec){.tv_sec = (time_t)((at_ms - now_ms) / 1000),
					  .tv_nsec = (long)((at_ms - now_ms) % 1000) * 1000000};
	(void)timerfd_settime(w->timer_fd, 0, &when, NULL);
}

/* Returns whether a new reminder begins. */
static bool count_round(struct kith_wake *w, bool has_news, struct kith_topic *t)
{
	const int64_t now_ms = kith_now_ms();
	const bool is_next =
		has_news || (t != NULL && t->round == w->round && now_ms >= w->remind_ms);

	if (is_next) {
		w->round++;
		w->ignored =
			has_news ? 0 : w->ignored + (w->ignored < PROMPT_ROUNDS + DOUBLINGS_MAX);
		w->remind_ms = now_ms;
		if (w->ignored >= PROMPT_ROUNDS)
			w->remind_ms += REMINDER_MS << (w->ignored - PROMPT_ROUNDS);
	}
	if (t != NULL)
		t->round = w->round;
	return is_next;
}

void kith_wake_plan(struct kith_wake *w, struct kith_topics *topics, struct kith_topic *t,
		    int64_t due_ms)
{
	bool is_new = false; /* an edge-triggered loop needs the timer to fire again */

	if (w->fd < 0)
		return;
	if (topics->unreported > 0) {
		is_new = count_round(w, topics->has_news, t);
		due_ms = kith_earlier_ms(due_ms, w->remind_ms);
	}
	topics->has_news = false;
	if (is_new || due_ms != w->timer_ms)
		kith_wake_at(w, due_ms);
}
