/* SPDX-License-Identifier: ISC */
/* Runs host/udp.h and host/tcp.h on the agent's poller. */
#include "agent/agent.h"
#include "agent/fork.h"
#include "base/time.h"
#include <errno.h>

static void on_datagrams(struct kith_poll_source *source, uint32_t)
{
	struct kith_agent *a = source->ctx;

	kith_udp_read(a->udp, source->fd, &a->poller.turn);
}

static bool watch_spare(void *ctx, size_t slot, int fd, bool is_open)
{
	struct kith_agent *a = ctx;
	struct kith_poll_source *source = &a->spares[slot];

	if (is_open) {
		*source = (struct kith_poll_source){
			.fd = fd, .on_ready = on_datagrams, .ctx = a, .is_urgent = true};
		if (kith_fork_guard(fd) && kith_poller_watch(&a->poller, source, EPOLLIN))
			return true;
	} else {
		kith_poller_watch(&a->poller, source, 0);
	}
	kith_fork_release(fd);
	return false;
}

static void on_stream(struct kith_poll_source *source, uint32_t events)
{
	const uint32_t failed = EPOLLERR | EPOLLHUP;

	kith_tcp_ready(source, ((events & (EPOLLIN | failed)) != 0 ? KITH_TCP_READ : 0) |
				       ((events & (EPOLLOUT | failed)) != 0 ? KITH_TCP_WRITE : 0));
}

static bool watch_stream(void *ctx, void *watcher, int fd, unsigned events)
{
	struct kith_agent *a = ctx;
	struct kith_poll_source *source = watcher;
	const uint32_t wanted = ((events & KITH_TCP_READ) != 0 ? EPOLLIN : 0) |
				((events & KITH_TCP_WRITE) != 0 ? EPOLLOUT : 0);

	if (source->events == 0) {
		*source = (struct kith_poll_source){.fd = fd, .on_ready = on_stream};
		if (kith_fork_guard(fd) && kith_poller_watch(&a->poller, source, wanted))
			return true;
		kith_fork_release(fd);
		return false;
	}
	if (wanted == 0)
		kith_fork_release(fd);
	return kith_poller_watch(&a->poller, source, wanted);
}

static void on_connection(struct kith_poll_source *listener, uint32_t)
{
	struct kith_agent *a = listener->ctx;
	int fd;

	if (!kith_tcp_may_accept(a->tcp))
		return;
	fd = kith_tcp_accept(listener->fd, false);
	if (fd >= 0) {
		kith_tcp_adopt(a->tcp, fd);
	} else if (kith_tcp_is_exhausted(errno)) {
		kith_poller_watch(&a->poller, listener, 0);
		a->accept_due = kith_clock_now() + KITH_TCP_ACCEPT_PAUSE_US;
	}
}

static bool watch_slot(struct kith_agent *a, size_t i)
{
	a->datagrams[i] = (struct kith_poll_source){
		.fd = a->listens.all[i].udp, .on_ready = on_datagrams, .ctx = a, .is_urgent = true};
	a->listeners[i] = (struct kith_poll_source){
		.fd = a->listens.all[i].tcp, .on_ready = on_connection, .ctx = a};
	return kith_poller_watch(&a->poller, &a->datagrams[i], EPOLLIN) &&
	       kith_poller_watch(&a->poller, &a->listeners[i], EPOLLIN);
}

static bool on_rebind(void *ctx, size_t i, bool is_open)
{
	struct kith_agent *a = ctx;
	const struct kith_listen *l = &a->listens.all[i];

	if (is_open)
		return kith_fork_guard(l->udp) && kith_fork_guard(l->tcp) && watch_slot(a, i);
	kith_poller_watch(&a->poller, &a->datagrams[i], 0);
	kith_poller_watch(&a->poller, &a->listeners[i], 0);
	kith_fork_release(l->udp);
	kith_fork_release(l->tcp);
	return true;
}

bool kith_agent_transport_start(struct kith_agent *a)
{
	a->udp = kith_udp_new(a->node, &a->listens, a->netwatch, NULL, watch_spare, a);
	a->tcp = kith_tcp_new(&(struct kith_tcp_loop){
		.node = a->node,
		.netwatch = a->netwatch,
		.listens = &a->listens,
		.turn = &a->poller.turn,
		.watcher_size = sizeof(struct kith_poll_source),
		.watch = watch_stream,
		.ctx = a,
	});
	if (a->udp == NULL || a->tcp == NULL)
		return false;
	a->listens.watch = on_rebind;
	a->listens.ctx = a;
	for (size_t i = 0; i < a->listens.count; i++)
		if (a->listens.all[i].udp >= 0 && !watch_slot(a, i))
			return false;
	return true;
}

kith_us kith_agent_transport_tick(struct kith_agent *a)
{
	const kith_us now = kith_clock_now();

	kith_udp_flush(a->udp);
	if (a->accept_due <= now) {
		a->accept_due = KITH_NEVER;
		for (size_t i = 0; i < a->listens.count; i++)
			if (a->listens.all[i].tcp >= 0 &&
			    !kith_poller_watch(&a->poller, &a->listeners[i], EPOLLIN))
				a->accept_due = now + KITH_TCP_ACCEPT_PAUSE_US;
	}
	return kith_us_min(a->accept_due, kith_tcp_tick(a->tcp));
}
