/* SPDX-License-Identifier: ISC */
/* agent/poller.h: one epoll descriptor for all sockets and the next deadline. */
#ifndef KITH_AGENT_POLLER_H
#define KITH_AGENT_POLLER_H

#include "host/turn.h"
#include <sys/epoll.h>

struct kith_poller {
	int fd, timer_fd; /* -1: not open */
	struct kith_loop_turn turn;
};

/* A callback may remove its own source, but no other. */
struct kith_poll_source {
	int fd;		 /* borrowed */
	uint32_t events; /* EPOLLIN, EPOLLOUT; 0: not watched */
	void (*on_ready)(struct kith_poll_source *source, uint32_t events);
	void *ctx;
	bool is_urgent; /* called before the other sources that are ready */
};

/* The functions that return bool return false with errno. */
[[nodiscard]] bool kith_poller_open(struct kith_poller *p);
void kith_poller_close(struct kith_poller *p);
/* Adds or changes a source; events of 0 remove it. */
bool kith_poller_watch(struct kith_poller *p, struct kith_poll_source *source, uint32_t events);
/* Makes p->fd readable from this time of kith_clock_now() on; 0 means now. */
void kith_poller_wake_at(struct kith_poller *p, kith_us at);
/* Waits once, and calls the sources that are ready. */
[[nodiscard]] bool kith_poller_run(struct kith_poller *p, int timeout_ms);

#endif
