/* SPDX-License-Identifier: ISC */
#include "daemon/net/handover.h"
#include "daemon/net/held.h"
#include "host/clock.h"
#include <fcntl.h>

enum { RECENT_MAX = 128 };

/* Together they stay below the second that libnss_kith waits. */
static const kith_us start_wait_us = 500 * KITH_MS, finish_wait_us = 250 * KITH_MS;

static enum { STARTING, SERVING, FINISHING } phase;
static ev_timer timer;
static ev_io *deferred[KITH_HELD_MAX];
static size_t deferred_count;
static struct connection {
	int fd;
	kith_us deadline;
} recent[RECENT_MAX];

/* At the stop, the timer only wakes the loop. */
static void on_timer(struct ev_loop *loop, ev_timer *, int)
{
	kith_handover_serve(loop);
}

static void start_timer(struct ev_loop *loop, kith_us wait_us)
{
	ev_timer_stop(loop, &timer);
	ev_timer_init(&timer, on_timer, (double)wait_us / KITH_SECOND, 0.);
	ev_timer_start(loop, &timer);
}

bool kith_handover_defers(struct ev_loop *loop, ev_io *io)
{
	if (phase == SERVING || !kith_held_has(io->fd) || deferred_count == KITH_HELD_MAX)
		return false;
	if (phase == STARTING && deferred_count == 0)
		start_timer(loop, start_wait_us);
	deferred[deferred_count++] = io;
	ev_io_stop(loop, io);
	return true;
}

void kith_handover_serve(struct ev_loop *loop)
{
	if (phase != STARTING)
		return;
	phase = SERVING;
	ev_timer_stop(loop, &timer);
	while (deferred_count > 0)
		ev_io_start(loop, deferred[--deferred_count]);
}

void kith_handover_accepted(int listener, int fd)
{
	if (kith_held_has(listener))
		recent[fd % RECENT_MAX] =
			(struct connection){fd, kith_clock_now() + finish_wait_us};
}

bool kith_handover_finish(struct ev_loop *loop)
{
	const kith_us now = kith_clock_now();

	phase = FINISHING;
	/* A reused descriptor looks like an open connection, and only costs the rest of the wait. */
	for (const struct connection *c = recent; c < recent + RECENT_MAX; c++) {
		if (c->deadline > now && fcntl(c->fd, F_GETFD) >= 0) {
			start_timer(loop, c->deadline - now);
			return false;
		}
	}
	return true;
}
