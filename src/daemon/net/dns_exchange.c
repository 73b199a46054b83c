/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_exchange.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "query/front/dns/dns.h"
#include "query/front/dns/dns_forward.h"

#include <errno.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { HEAD = 2, ID_LEN = 2 }; /* over TCP, each message follows its length */

static const double resend_s = 1.5;

struct kith_dns_exchange {
	struct ev_loop *loop;
	struct kith_dns_request request; /* its query is in `out` */
	ev_io io;
	ev_timer resend, timeout;
	uint8_t out[HEAD + KITH_DNS_UPSTREAM_MAX], head[HEAD];
	size_t sent, received; /* over TCP, with the head */
	uint8_t *answer;       /* owned */
};

static void stop(struct kith_dns_exchange *e)
{
	ev_io_stop(e->loop, &e->io);
	ev_timer_stop(e->loop, &e->resend);
	ev_timer_stop(e->loop, &e->timeout);
}

/* A length of 0 reports a failure. */
static void finish(struct kith_dns_exchange *e, size_t len)
{
	stop(e);
	e->request.on_done(e->request.ctx, len > 0 ? e->answer : NULL, len);
}

static bool is_fatal(ssize_t result)
{
	return result < 0 && errno != EAGAIN && errno != EINTR && errno != ENOBUFS;
}

static void on_timeout(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	finish(timer->data, 0);
}

static void on_resend(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_dns_exchange *e = timer->data;

	(void)events;
	if (is_fatal(send(e->io.fd, e->request.query.p, e->request.query.len, 0)))
		ev_feed_event(loop, &e->timeout, EV_TIMER);
}

static void read_datagram(struct kith_dns_exchange *e)
{
	uint8_t in[KITH_DNS_UDP_MOST + 1]; /* the last byte reveals an overlong answer */
	const ssize_t n = recv(e->io.fd, in, sizeof(in), 0);

	if (is_fatal(n)) {
		finish(e, 0);
	} else if (n > 0 && kith_dns_upstream_is_reply(e->request.query,
						       (struct kith_bytes){in, (size_t)n})) {
		e->answer = malloc((size_t)n);
		if (e->answer != NULL)
			memcpy(e->answer, in, (size_t)n);
		finish(e, e->answer != NULL ? (size_t)n : 0);
	}
}

static void write_stream(struct kith_dns_exchange *e)
{
	const size_t len = HEAD + e->request.query.len;
	const ssize_t n = send(e->io.fd, e->out + e->sent, len - e->sent, MSG_NOSIGNAL);

	e->sent += n > 0 ? (size_t)n : 0;
	if (is_fatal(n)) {
		finish(e, 0);
	} else if (e->sent == len) {
		ev_io_stop(e->loop, &e->io);
		ev_io_set(&e->io, e->io.fd, EV_READ);
		ev_io_start(e->loop, &e->io);
	}
}

static size_t announced_len(const struct kith_dns_exchange *e)
{
	return (size_t)e->head[0] << 8 | e->head[1];
}

static void read_stream(struct kith_dns_exchange *e)
{
	const size_t at = e->received;
	const ssize_t n = at < HEAD ? recv(e->io.fd, e->head + at, HEAD - at, 0)
				    : recv(e->io.fd, e->answer + (at - HEAD),
					   HEAD + announced_len(e) - at, 0);
	const size_t len = announced_len(e);

	e->received += n > 0 ? (size_t)n : 0;
	if (e->received == HEAD && e->answer == NULL && len > 0)
		e->answer = malloc(len);
	if (n == 0 || is_fatal(n) || (e->received == HEAD && e->answer == NULL)) {
		finish(e, 0);
	} else if (e->received == HEAD + len) {
		const struct kith_bytes reply = {e->answer, len};

		finish(e, kith_dns_upstream_is_reply(e->request.query, reply) ? len : 0);
	}
}

static void on_socket(struct ev_loop *loop, ev_io *io, int events)
{
	struct kith_dns_exchange *e = io->data;

	(void)loop;
	if (!e->request.is_tcp)
		read_datagram(e);
	else if ((events & EV_WRITE) != 0)
		write_stream(e);
	else
		read_stream(e);
}

struct kith_dns_exchange *kith_dns_exchange_start(struct ev_loop *loop,
						  const struct kith_dns_request *request)
{
	struct sockaddr_storage to;
	const socklen_t to_len = kith_sockaddr_write(&request->server, &to);
	const int type =
		(request->is_tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK | SOCK_CLOEXEC;
	const size_t len = request->query.len;
	struct kith_dns_exchange *e = malloc(sizeof(*e));
	const int fd = e != NULL ? socket(to.ss_family, type, 0) : -1;

	if (fd < 0) {
		free(e);
		return NULL;
	}
	*e = (struct kith_dns_exchange){
		.loop = loop, .request = *request, .out = {(uint8_t)(len >> 8), (uint8_t)len}};
	e->request.query.p = memcpy(e->out + HEAD, request->query.p, len);
	kith_clock_entropy(e->out + HEAD, ID_LEN);
	ev_io_init(&e->io, on_socket, fd, request->is_tcp ? EV_WRITE : EV_READ);
	ev_timer_init(&e->resend, on_resend, resend_s, resend_s);
	ev_timer_init(&e->timeout, on_timeout, request->timeout_s, 0.);
	/* After a stall, an answer that has arrived comes first. */
	ev_set_priority(&e->timeout, EV_MINPRI);
	e->io.data = e->resend.data = e->timeout.data = e;
	ev_now_update(loop);
	ev_timer_start(loop, &e->timeout);
	if (connect(fd, (struct sockaddr *)&to, to_len) != 0 && errno != EINPROGRESS) {
		ev_feed_event(loop, &e->timeout, EV_TIMER);
		return e;
	}
	ev_io_start(loop, &e->io);
	if (!request->is_tcp) {
		ev_timer_start(loop, &e->resend);
		on_resend(loop, &e->resend, 0);
	}
	return e;
}

void kith_dns_exchange_free(struct kith_dns_exchange **exchange)
{
	struct kith_dns_exchange *e = *exchange;

	if (e == NULL)
		return;
	stop(e);
	close(e->io.fd);
	free(e->answer);
	free(e);
	*exchange = NULL;
}
