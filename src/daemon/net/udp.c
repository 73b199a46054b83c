/* SPDX-License-Identifier: ISC */
#include "daemon/net/udp.h"
#include "base/addr.h"
#include "daemon/net/chaos.h"
#include "daemon/runtime/budget.h"
#include "host/clock.h"
#include "host/icmp.h"
#include "host/sockaddr.h"
#include <errno.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>

enum {
	BATCH = 8,
	ROOM = 1536,       /* longer than any datagram of ours, so that a longer one shows */
	READ_BATCHES = 1024 /* a turn: 8,192 datagrams; a flood must not keep time from passing */
};

struct batch {
	struct mmsghdr headers[BATCH];
	struct iovec pieces[BATCH];
	struct sockaddr_storage addrs[BATCH];
	uint8_t data[BATCH][ROOM];
	unsigned count;
};

struct udp_socket {
	ev_io io;
	struct kith_udp *udp;
	struct batch out;
};

struct kith_udp {
	struct kith_host *host; /* borrowed */
	const struct kith_listens *listens; /* borrowed */
	struct udp_socket *sockets; /* owned */
	size_t count;
	uint64_t dropped;
	struct batch in; /* used within one read */
};

/* --- errors ---------------------------------------------------------------------------------- */

static bool drain_errors(struct udp_socket *s)
{
	return kith_icmp_drain(s->io.fd, s->udp->host->node);
}

/* --- in -------------------------------------------------------------------------------------- */

static void deliver(struct kith_udp *u, unsigned count)
{
	kith_us now = kith_clock_now();

	for (unsigned i = 0; i < count; i++) {
		struct kith_addr from = kith_sockaddr_read(&u->in.addrs[i]);

		if (kith_chaos_takes(u->host->chaos, KITH_CHAOS_IN, &from, u->in.data[i],
				     u->in.headers[i].msg_len))
			continue;
		kith_node_datagram(u->host->node, now, &from, u->in.data[i],
				   u->in.headers[i].msg_len);
	}
}

static void on_readable(struct ev_loop *loop, ev_io *io, int events)
{
	struct udp_socket *s = (struct udp_socket *)(void *)io;
	struct kith_udp *u = s->udp;

	(void)events;
	for (int i = 0; i < READ_BATCHES; i++) {
		int n;

		for (int j = 0; j < BATCH; j++)
			u->in.headers[j].msg_hdr.msg_namelen = sizeof u->in.addrs[j];
		n = recvmmsg(io->fd, u->in.headers, BATCH, MSG_DONTWAIT, NULL);
		if (n > 0) {
			deliver(u, (unsigned)n);
			if (n < BATCH || kith_budget_is_spent(loop))
				return;
			continue;
		}
		/* An error of an earlier send, or a queue that only looks readable for its errors. */
		if (errno == EAGAIN) {
			if (i == 0)
				(void)drain_errors(s);
			return;
		}
		if (errno != EINTR && !drain_errors(s) && i > BATCH)
			return;
	}
}

/* --- out ------------------------------------------------------------------------------------- */

static struct udp_socket *choose(struct kith_udp *u, const struct kith_addr *to)
{
	const size_t i = kith_listens_source(u->listens, to);

	return i < u->count ? &u->sockets[i] : NULL;
}

static void flush(struct udp_socket *s)
{
	unsigned at = 0, failures = 0;

	while (at < s->out.count) {
		int n = sendmmsg(s->io.fd, s->out.headers + at, s->out.count - at, MSG_DONTWAIT);

		if (n > 0) {
			at += (unsigned)n;
			failures = 0;
			continue;
		}
		/* The error may be an earlier datagram's: then the second try of this one works. */
		if (errno != EINTR && (++failures == 2 || errno == EAGAIN)) {
			s->udp->dropped++;
			at++;
			failures = 0;
		} else {
			(void)drain_errors(s);
		}
	}
	s->out.count = 0;
}

void kith_udp_send(struct kith_udp *u, const struct kith_addr *to, const uint8_t *p, size_t len)
{
	struct udp_socket *s = choose(u, to);
	struct batch *b;
	unsigned i;

	if (s == NULL || len > ROOM) {
		u->dropped++;
		return;
	}
	if (kith_chaos_takes(u->host->chaos, KITH_CHAOS_OUT, to, p, len))
		return;
	b = &s->out;
	i = b->count++;
	memcpy(b->data[i], p, len);
	b->pieces[i].iov_len = len;
	b->headers[i].msg_hdr.msg_namelen = kith_sockaddr_write(to, &b->addrs[i]);
	if (b->count == BATCH)
		flush(s);
}

void kith_udp_flush(struct kith_udp *u)
{
	for (size_t i = 0; i < u->count; i++)
		flush(&u->sockets[i]);
}

uint64_t kith_udp_dropped(const struct kith_udp *u)
{
	return u->dropped;
}

/* --- life ------------------------------------------------------------------------------------ */

static void init_batch(struct batch *b)
{
	for (int i = 0; i < BATCH; i++) {
		b->pieces[i] = (struct iovec){b->data[i], ROOM};
		b->headers[i].msg_hdr = (struct msghdr){
			.msg_name = &b->addrs[i],
			.msg_namelen = sizeof b->addrs[i],
			.msg_iov = &b->pieces[i],
			.msg_iovlen = 1,
		};
	}
}

struct kith_udp *kith_udp_new(struct kith_host *host, const struct kith_listens *l)
{
	struct kith_udp *u = calloc(1, sizeof *u);

	if (u == NULL)
		return NULL;
	u->sockets = calloc(l->count, sizeof *u->sockets);
	if (u->sockets == NULL) {
		free(u);
		return NULL;
	}
	u->host = host;
	u->listens = l;
	init_batch(&u->in);
	for (size_t i = 0; i < l->count; i++) {
		struct udp_socket *s = &u->sockets[u->count++];

		s->udp = u;
		init_batch(&s->out);
		ev_io_init(&s->io, on_readable, l->all[i].udp, EV_READ);
		ev_set_priority(&s->io, KITH_UDP_PRIORITY);
		ev_io_start(host->loop, &s->io);
	}
	return u;
}

void kith_udp_free(struct kith_udp **u)
{
	if (*u == NULL)
		return;
	for (size_t i = 0; i < (*u)->count; i++)
		ev_io_stop((*u)->host->loop, &(*u)->sockets[i].io);
	free((*u)->sockets);
	free(*u);
	*u = NULL;
}
