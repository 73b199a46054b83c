/* SPDX-License-Identifier: ISC */
#include "daemon/net/transport.h"
#include "daemon/net/chaos.h"

struct watcher {
	ev_io io; /* first */
	struct kith_chaos_pause pause;
};

/* libev counts the turns, and notes when each one began. */
static const struct kith_loop_turn *current_turn(struct kith_transport *t)
{
	struct ev_loop *loop = t->host->loop;

	if (t->turn.number != ev_iteration(loop))
		t->turn = (struct kith_loop_turn){
			.number = ev_iteration(loop),
			.began = kith_clock_now() -
				 (kith_us)((ev_time() - ev_now(loop)) * KITH_SECOND),
		};
	return &t->turn;
}

static void on_datagrams(struct ev_loop *, ev_io *io, int)
{
	struct kith_transport *t = io->data;

	kith_udp_read(t->udp, io->fd, current_turn(t));
}

static void watch_datagrams(struct kith_transport *t, ev_io *io, int fd)
{
	ev_io_init(io, on_datagrams, fd, EV_READ);
	ev_set_priority(io, KITH_UDP_PRIORITY);
	io->data = t;
	ev_io_start(t->host->loop, io);
}

static bool watch_spare(void *ctx, size_t slot, int fd, bool is_open)
{
	struct kith_transport *t = ctx;

	if (is_open)
		watch_datagrams(t, &t->spares[slot], fd);
	else
		ev_io_stop(t->host->loop, &t->spares[slot]);
	return true;
}

static bool inject_fault(void *ctx, bool is_outgoing, const struct kith_addr *peer,
			 const uint8_t *p, size_t len)
{
	const struct kith_host *host = ((const struct kith_transport *)ctx)->host;

	return kith_chaos_takes(host->chaos, is_outgoing ? KITH_CHAOS_OUT : KITH_CHAOS_IN, peer, p,
				len);
}

static void on_stream(struct ev_loop *, ev_io *io, int events)
{
	struct watcher *w = KITH_CONTAINER(io, struct watcher, io);
	struct kith_transport *t = io->data;

	current_turn(t);
	events = kith_chaos_admit(t->host->chaos, &w->pause, io, events);
	if (events != 0)
		kith_tcp_ready(w, ((events & EV_READ) != 0 ? KITH_TCP_READ : 0) |
					  ((events & EV_WRITE) != 0 ? KITH_TCP_WRITE : 0));
}

static bool watch_stream(void *ctx, void *watcher, int fd, unsigned events)
{
	struct kith_transport *t = ctx;
	struct watcher *w = watcher;

	ev_io_stop(t->host->loop, &w->io);
	ev_timer_stop(t->host->loop, &w->pause.timer);
	if (events == 0)
		return true;
	ev_io_init(&w->io, on_stream, fd,
		   ((events & KITH_TCP_READ) != 0 ? EV_READ : 0) |
			   ((events & KITH_TCP_WRITE) != 0 ? EV_WRITE : 0));
	ev_set_priority(&w->io, -1); /* after datagrams and local queries */
	w->io.data = t;
	ev_io_start(t->host->loop, &w->io);
	return true;
}

static bool may_accept(void *ctx)
{
	struct kith_transport *t = ctx;

	current_turn(t);
	return kith_tcp_may_accept(t->tcp);
}

static void on_accepted(void *ctx, int fd)
{
	const struct kith_transport *t = ctx;

	kith_tcp_adopt(t->tcp, fd);
}

void kith_transport_output(struct kith_transport *t, const struct kith_out *out)
{
	if (out->kind == KITH_OUT_DATAGRAM)
		kith_udp_output(t->udp, out);
	else if (out->kind != KITH_OUT_CONNECT || !kith_chaos_is_cut(t->host->chaos))
		kith_tcp_output(t->tcp, out); /* during a cut, the node's dial times out */
}

static bool watch_slot(void *ctx, size_t i, bool is_open)
{
	struct kith_transport *t = ctx;
	const struct kith_listen *l = &t->listens->all[i];

	if (l->udp < 0)
		return true;
	if (!is_open) {
		ev_io_stop(t->host->loop, &t->datagrams[i]);
		kith_accept_stop(&t->listeners[i]);
		return true;
	}
	watch_datagrams(t, &t->datagrams[i], l->udp);
	kith_chaos_add_listener(t->host->chaos, l->tcp);
	kith_accept_start(&t->listeners[i], t->host, l->tcp, on_accepted, t);
	t->listeners[i].is_ready = may_accept;
	return true;
}

bool kith_transport_start(struct kith_transport *t, struct kith_host *host,
			  struct kith_listens *listens)
{
	t->host = host;
	t->udp = kith_udp_new(host->node, listens, host->netwatch, inject_fault, watch_spare, t);
	t->tcp = kith_tcp_new(&(struct kith_tcp_loop){
		.node = host->node,
		.netwatch = host->netwatch,
		.listens = listens,
		.turn = &t->turn,
		.watcher_size = sizeof(struct watcher),
		.watch = watch_stream,
		.ctx = t,
	});
	if (t->udp == NULL || t->tcp == NULL)
		return false;
	t->listens = listens;
	listens->watch = watch_slot;
	listens->ctx = t;
	for (size_t i = 0; i < listens->count; i++)
		watch_slot(t, i, true);
	return true;
}

void kith_transport_stop(struct kith_transport *t)
{
	for (size_t i = 0; t->listens != NULL && i < t->listens->count; i++)
		watch_slot(t, i, false);
	kith_tcp_free(&t->tcp);
	kith_udp_free(&t->udp);
}
