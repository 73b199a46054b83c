/* SPDX-License-Identifier: ISC */
#include "agent/poller.h"
#include <sys/timerfd.h>
#include <unistd.h>

enum { READY_MAX = 64 };

bool kith_poller_open(struct kith_poller *p)
{
	struct epoll_event timer = {.events = EPOLLIN, .data.ptr = NULL};

	p->fd = epoll_create1(EPOLL_CLOEXEC);
	p->timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
	return p->fd >= 0 && p->timer_fd >= 0 &&
	       epoll_ctl(p->fd, EPOLL_CTL_ADD, p->timer_fd, &timer) == 0;
}

void kith_poller_close(struct kith_poller *p)
{
	if (p->fd >= 0)
		close(p->fd);
	if (p->timer_fd >= 0)
		close(p->timer_fd);
}

bool kith_poller_watch(struct kith_poller *p, struct kith_poll_source *source, uint32_t events)
{
	struct epoll_event e = {.events = events, .data.ptr = source};
	int operation = source->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;

	if (events == source->events)
		return true;
	if (events == 0)
		operation = EPOLL_CTL_DEL;
	if (epoll_ctl(p->fd, operation, source->fd, &e) != 0)
		return false;
	source->events = events;
	return true;
}

void kith_poller_wake_at(struct kith_poller *p, kith_us at)
{
	/* A time of zero would disarm the timer, hence the nanosecond. */
	const struct itimerspec when = {
		.it_value = {.tv_sec = at / KITH_SECOND, .tv_nsec = at % KITH_SECOND * 1000 + 1}};

	(void)timerfd_settime(p->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

bool kith_poller_run(struct kith_poller *p, int timeout_ms)
{
	struct epoll_event ready[READY_MAX];
	const int count = epoll_wait(p->fd, ready, READY_MAX, timeout_ms);

	if (count < 0)
		return false;
	p->turn = (struct kith_loop_turn){.number = p->turn.number + 1, .began = kith_clock_now()};
	for (int i = 0; i < 2 * count; i++) {
		struct epoll_event *e = &ready[i < count ? i : i - count];
		struct kith_poll_source *source = e->data.ptr;

		if (source != NULL && (source->is_urgent || i >= count)) {
			e->data.ptr = NULL;
			source->on_ready(source, e->events);
		}
	}
	return true;
}
