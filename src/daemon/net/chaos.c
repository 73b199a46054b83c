/* SPDX-License-Identifier: ISC */
#include "daemon/net/chaos.h"

#include "base/time.h"
#include "host/clock.h"

#include <linux/filter.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum { QUEUE_BYTES = 1 << 20, RETRANSMISSIONS_MAX = 6 };
static const kith_us retransmission_us = 200 * KITH_MS, burst_us = 10 * KITH_MS;
/* A paused stream notices the end of the fault within this time. */
static const kith_us poll_us = 100 * KITH_MS;

struct datagram {
	struct kith_link link;
	kith_us due;
	enum kith_chaos_way way;
	struct kith_addr peer;
	size_t len;
	uint8_t bytes[] __attribute__((counted_by(len)));
};

static bool is_lost(struct kith_chaos *c)
{
	return kith_rng_below(&c->rng, 100) < c->fault.loss_percent;
}

bool kith_chaos_is_cut(const struct kith_chaos *c)
{
	return c != NULL && c->fault.loss_percent == 100;
}

static void set_timer(struct ev_loop *loop, ev_timer *timer, kith_us after_us)
{
	ev_timer_stop(loop, timer);
	ev_timer_set(timer, (double)after_us / KITH_SECOND, 0.);
	ev_timer_start(loop, timer);
}

static void release(struct kith_chaos *c, kith_us until)
{
	c->is_releasing = true;
	for (struct kith_link *link = c->queue.next, *next; link != &c->queue; link = next) {
		struct datagram *d = KITH_CONTAINER(link, struct datagram, link);

		next = link->next;
		if (d->due > until) {
			set_timer(c->host->loop, &c->timer, d->due - until);
			break;
		}
		if (d->way == KITH_CHAOS_OUT)
			c->send(c->udp, &d->peer, d->bytes, d->len);
		else
			kith_node_datagram(c->host->node, kith_clock_now(), &d->peer, d->bytes,
					   d->len);
		c->queued_bytes -= sizeof(*d) + d->len;
		kith_list_remove(link);
		free(d);
	}
	c->is_releasing = false;
}

static void on_due(struct ev_loop *, ev_timer *timer, int)
{
	release(timer->data, kith_clock_now());
}

bool kith_chaos_takes(struct kith_chaos *c, enum kith_chaos_way way, const struct kith_addr *peer,
		      const uint8_t *p, size_t len)
{
	struct datagram *d;

	if (c == NULL || c->is_releasing)
		return false;
	if (c->fault.delay_ms == 0)
		return is_lost(c);
	d = c->queued_bytes + sizeof(*d) + len <= QUEUE_BYTES ? malloc(sizeof(*d) + len) : NULL;
	if (d == NULL)
		return true;
	*d = (struct datagram){.due = kith_clock_now() + c->fault.delay_ms * KITH_MS,
			       .way = way,
			       .peer = *peer,
			       .len = len};
	memcpy(d->bytes, p, len);
	if (kith_list_is_empty(&c->queue))
		set_timer(c->host->loop, &c->timer, c->fault.delay_ms * KITH_MS);
	kith_list_append(&c->queue, &d->link);
	c->queued_bytes += sizeof(*d) + len;
	return true;
}

static void on_resume(struct ev_loop *loop, ev_timer *timer, int)
{
	ev_io_start(loop, timer->data);
}

static kith_us draw_pause_us(struct kith_chaos *c)
{
	kith_us pause_us = c->fault.delay_ms * KITH_MS;

	for (int i = 0; i < RETRANSMISSIONS_MAX && is_lost(c); i++)
		pause_us += retransmission_us << i;
	return pause_us;
}

int kith_chaos_admit(struct kith_chaos *c, struct kith_chaos_pause *pause, ev_io *io, int events)
{
	kith_us now;

	if (c == NULL)
		return events;
	now = kith_clock_now();
	if (kith_chaos_is_cut(c)) {
		pause->until = now + poll_us;
	} else if ((pause->events & events) == 0) {
		if ((events & EV_READ) != 0 && now < pause->reads_until)
			return EV_READ;
		pause->events = events;
		pause->until = now + draw_pause_us(c);
	}
	if (now >= pause->until) {
		events &= pause->events;
		pause->events = 0;
		pause->reads_until = (events & EV_READ) != 0 ? now + burst_us : 0;
		return events;
	}
	ev_io_stop(c->host->loop, io);
	ev_set_cb(&pause->timer, on_resume);
	pause->timer.data = io;
	set_timer(c->host->loop, &pause->timer, kith_us_min(pause->until - now, poll_us));
	return 0;
}

/* Keeps the kernel from accepting connections, or peers would diagnose a stalled daemon instead of
 * a silent host. Newer kernels allow a filter only with CAP_NET_ADMIN. The minimum of hops needs no
 * capability, but admits a neighbour that sends with the highest hop limit. */
static void block(int listener, bool is_blocked)
{
	struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
	const int hops_min = is_blocked ? UINT8_MAX : 0;
	struct sock_fprog program;

	memset(&program, 0, sizeof(program));
	program.len = 1;
	program.filter = &drop;
	(void)setsockopt(listener, SOL_SOCKET, is_blocked ? SO_ATTACH_FILTER : SO_DETACH_FILTER,
			 &program, sizeof(program));
	(void)kith_socket_set(listener, IPPROTO_IP, IP_MINTTL, hops_min);
	(void)kith_socket_set(listener, IPPROTO_IPV6, IPV6_MINHOPCOUNT, hops_min);
}

void kith_chaos_add_listener(const struct kith_chaos *c, int fd)
{
	if (kith_chaos_is_cut(c))
		block(fd, true);
}

static void block_listeners(const struct kith_chaos *c, bool is_blocked)
{
	for (size_t i = 0; kith_chaos_is_cut(c) && i < c->listens->count; i++)
		block(c->listens->all[i].tcp, is_blocked);
}

void kith_chaos_start(struct kith_chaos *c)
{
	kith_rng_init_u64(&c->rng, (uint64_t)kith_clock_now());
	kith_list_init(&c->queue);
	ev_init(&c->timer, on_due);
	c->timer.data = c;
	block_listeners(c, true);
	c->host->chaos = c;
}

void kith_chaos_stop(struct kith_chaos *c)
{
	c->host->chaos = NULL;
	block_listeners(c, false);
	release(c, KITH_NEVER);
	ev_timer_stop(c->host->loop, &c->timer);
}
