/* SPDX-License-Identifier: ISC */
#include "daemon/net/accept.h"
#include "daemon/net/handover.h"
#include "host/tcp.h"
#include <errno.h>
#include <string.h>

enum { ACCEPTS_A_TURN = 64 };

static void on_pause_over(struct ev_loop *loop, ev_timer *timer, int)
{
	struct kith_accept *a = timer->data;

	ev_io_start(loop, &a->io);
}

/* Returns false if there are no descriptors or no memory; errno has the cause. */
static bool accept_some(struct kith_accept *a)
{
	if (kith_handover_defers(a->host->loop, &a->io))
		return true;
	for (int i = 0; i < ACCEPTS_A_TURN && (a->is_ready == NULL || a->is_ready(a->ctx)); i++) {
		int fd = kith_tcp_accept(a->io.fd, a->is_control);

		if (fd >= 0) {
			kith_handover_accepted(a->io.fd, fd);
			a->on_connected(a->ctx, fd);
			continue;
		}
		/* EINTR, ECONNABORTED and the network's own errors (accept(2)): the next one may do. */
		if (errno == EAGAIN)
			return true;
		if (kith_tcp_is_exhausted(errno))
			return false;
	}
	return true;
}

static void on_readable(struct ev_loop *loop, ev_io *io, int)
{
	struct kith_accept *a = io->data;

	if (accept_some(a))
		return;
	a->host->limits.descriptors++;
	kith_log(a->host->log, SOCKET_FAILED, kith_f_text("call", "accept"),
		 kith_f_text("why", strerror(errno)));
	ev_io_stop(loop, io);
	ev_timer_set(&a->pause, (double)KITH_TCP_ACCEPT_PAUSE_US / KITH_SECOND, 0.);
	ev_timer_start(loop, &a->pause);
}

void kith_accept_now(struct kith_accept *a)
{
	if (ev_is_active(&a->io))
		(void)accept_some(a);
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
