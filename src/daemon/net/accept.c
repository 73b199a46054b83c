/* SPDX-License-Identifier: ISC */
#include "daemon/net/accept.h"
#include "daemon/net/handover.h"
#include "host/tcp.h"
#include <errno.h>
#include <string.h>

enum { ACCEPTS_A_TURN = 64 };

static void on_pause_over(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_accept *a = timer->data;

	(void)events;
	ev_io_start(loop, &a->io);
}

static void on_readable(struct ev_loop *loop, ev_io *io, int events)
{
	struct kith_accept *a = io->data;

	(void)events;
	if (kith_handover_defers(loop, io))
		return;
	for (int i = 0; i < ACCEPTS_A_TURN && (a->is_ready == NULL || a->is_ready(a->ctx)); i++) {
		int fd = kith_tcp_accept(io->fd, a->is_control);

		if (fd >= 0) {
			kith_handover_accepted(io->fd, fd);
			a->on_connected(a->ctx, fd);
			continue;
		}
		/* EINTR, ECONNABORTED and the network's own errors (accept(2)): the next one may do. */
		if (errno == EAGAIN)
			return;
		if (kith_tcp_is_exhausted(errno)) {
			a->host->limits.descriptors++;
			kith_log(a->host->log, SOCKET_FAILED, kith_f_text("call", "accept"),
				 kith_f_text("why", strerror(errno)));
			ev_io_stop(loop, io);
			ev_timer_set(&a->pause, (double)KITH_TCP_ACCEPT_PAUSE_US / KITH_SECOND, 0.);
			ev_timer_start(loop, &a->pause);
			return;
		}
	}
}

void kith_accept_start(struct kith_accept *a, struct kith_host *host, int fd,
		       kith_accept_f on_connected, void *ctx)
{
	a->host = host;
	a->on_connected = on_connected;
	a->ctx = ctx;
	a->is_ready = NULL;
	a->is_control = false;
	ev_io_init(&a->io, on_readable, fd, EV_READ);
	a->io.data = a;
	ev_init(&a->pause, on_pause_over);
	a->pause.data = a;
	ev_io_start(host->loop, &a->io);
}

void kith_accept_stop(struct kith_accept *a)
{
	ev_io_stop(a->host->loop, &a->io);
	ev_timer_stop(a->host->loop, &a->pause);
}
