/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_exchange.h"
#include "base/time.h"
#include "daemon/net/descriptors.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "front/dns/dns.h"
#include "front/dns/dns_forward.h"

#include <errno.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum {
	HEAD = 2, /* over TCP, each message follows its length */
	ID_LEN = 2,
	REPEAT_SOCKETS_MAX = 2048
};

static const kith_us early_repeat_us = 200 * KITH_MS, repeat_us = 1500 * KITH_MS;

/* One socket, with its copy of the query. */
struct flow {
	struct flow *next;
	struct kith_dns_exchange *exchange;
	ev_io io;
	struct kith_bytes query; /* in `out` */
	uint8_t out[HEAD + KITH_DNS_UPSTREAM_MAX], head[HEAD];
	size_t sent, received; /* over TCP, with the head */
	uint8_t *answer;       /* owned */
};

struct kith_dns_exchange {
	struct ev_loop *loop;
	struct kith_dns_request request; /* its query is in `query` */
	struct flow *flows;		 /* owned; the newest comes first */
	ev_timer repeat, timeout;
	kith_us started_at, sent_at;
	size_t queries, copies;
	uint8_t *answer; /* owned */
	uint8_t query[];
};

/* --- flows ----------------------------------------------------------------------------------- */

static void close_flow(struct kith_dns_exchange *e, struct flow *f)
{
	struct flow **link = &e->flows;

	while (*link != f)
		link = &(*link)->next;
	*link = f->next;
	if (e->flows != NULL && e->request.repeat_sockets != NULL)
		--*e->request.repeat_sockets;
	ev_io_stop(e->loop, &f->io);
	close(f->io.fd);
	free(f->answer);
	free(f);
}

static void stop(struct kith_dns_exchange *e)
{
	while (e->flows != NULL)
		close_flow(e, e->flows);
	ev_timer_stop(e->loop, &e->repeat);
	ev_timer_stop(e->loop, &e->timeout);
}

static void finish(struct kith_dns_exchange *e, size_t len)
{
	stop(e);
	e->request.on_done(e->request.ctx, e->answer, len);
}

/* A length of 0 reports a failure, which ends the exchange only if no other flow is left. */
static void finish_flow(struct flow *f, size_t len)
{
	struct kith_dns_exchange *e = f->exchange;

	if (len > 0) {
		e->answer = f->answer;
		f->answer = NULL;
	}
	close_flow(e, f);
	if (len > 0 || e->flows == NULL)
		finish(e, len);
}

static bool is_fatal(ssize_t result)
{
	return result < 0 && errno != EAGAIN && errno != EINTR && errno != ENOBUFS;
}

static void write_datagram(struct flow *f)
{
	if (is_fatal(send(f->io.fd, f->query.p, f->query.len, 0)))
		ev_feed_event(f->exchange->loop, &f->io, EV_CUSTOM);
}

static void read_datagram(struct flow *f)
{
	uint8_t in[KITH_DNS_UDP_MOST + 1]; /* the last byte reveals an overlong answer */
	const ssize_t n = recv(f->io.fd, in, sizeof(in), 0);

	if (is_fatal(n)) {
		finish_flow(f, 0);
	} else if (n > 0 &&
		   kith_dns_upstream_is_reply(f->query, (struct kith_bytes){in, (size_t)n})) {
		f->answer = malloc((size_t)n);
		if (f->answer != NULL)
			memcpy(f->answer, in, (size_t)n);
		finish_flow(f, f->answer != NULL ? (size_t)n : 0);
	}
}

static void write_stream(struct flow *f)
{
	const size_t len = HEAD + f->query.len;
	const ssize_t n = send(f->io.fd, f->out + f->sent, len - f->sent, MSG_NOSIGNAL);

	f->sent += n > 0 ? (size_t)n : 0;
	if (is_fatal(n)) {
		finish_flow(f, 0);
	} else if (f->sent == len) {
		ev_io_stop(f->exchange->loop, &f->io);
		ev_io_set(&f->io, f->io.fd, EV_READ);
		ev_io_start(f->exchange->loop, &f->io);
	}
}

static size_t announced_len(const struct flow *f)
{
	return (size_t)f->head[0] << 8 | f->head[1];
}

static void read_stream(struct flow *f)
{
	const size_t at = f->received;
	const ssize_t n = at < HEAD ? recv(f->io.fd, f->head + at, HEAD - at, 0)
				    : recv(f->io.fd, f->answer + (at - HEAD),
					   HEAD + announced_len(f) - at, 0);
	const size_t len = announced_len(f);

	f->received += n > 0 ? (size_t)n : 0;
	if (f->received == HEAD && f->answer == NULL && len > 0)
		f->answer = malloc(len);
	if (n == 0 || is_fatal(n) || (f->received == HEAD && f->answer == NULL)) {
		finish_flow(f, 0);
	} else if (f->received == HEAD + len) {
		const struct kith_bytes reply = {f->answer, len};

		finish_flow(f, kith_dns_upstream_is_reply(f->query, reply) ? len : 0);
	}
}

/* EV_CUSTOM reports an earlier error, because on_done may be called only from the loop. */
static void on_socket(struct ev_loop *, ev_io *io, int events)
{
	struct flow *f = io->data;

	if ((events & EV_CUSTOM) != 0)
		finish_flow(f, 0);
	else if (!f->exchange->request.is_tcp)
		read_datagram(f);
	else if ((events & EV_WRITE) != 0)
		write_stream(f);
	else
		read_stream(f);
}

/* Returns false without memory or a socket. */
static bool open_flow(struct kith_dns_exchange *e)
{
	const struct kith_dns_request *request = &e->request;
	struct sockaddr_storage to;
	const socklen_t to_len = kith_sockaddr_write(&request->server, &to);
	const int type =
		(request->is_tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_NONBLOCK | SOCK_CLOEXEC;
	const size_t len = request->query.len;
	struct flow *f = malloc(sizeof(*f));
	const int fd = f != NULL ? socket(to.ss_family, type, 0) : -1;

	if (fd < 0) {
		free(f);
		return false;
	}
	*f = (struct flow){
		.next = e->flows, .exchange = e, .out = {(uint8_t)(len >> 8), (uint8_t)len}};
	f->query = (struct kith_bytes){memcpy(f->out + HEAD, request->query.p, len), len};
	kith_clock_entropy(f->out + HEAD, ID_LEN);
	if (e->flows != NULL && request->repeat_sockets != NULL)
		++*request->repeat_sockets;
	e->flows = f;
	ev_io_init(&f->io, on_socket, fd, request->is_tcp ? EV_WRITE : EV_READ);
	f->io.data = f;
	ev_io_start(e->loop, &f->io);
	if (connect(fd, (struct sockaddr *)&to, to_len) != 0 && errno != EINPROGRESS)
		ev_feed_event(e->loop, &f->io, EV_CUSTOM);
	else if (!request->is_tcp)
		write_datagram(f);
	return true;
}

/* --- repeats --------------------------------------------------------------------------------- */

/* Half of the sockets are reserved for merged queries, so a flood of dead names leaves them some. */
static bool has_spare_socket(const struct kith_dns_exchange *e)
{
	const size_t most = kith_fds_of(KITH_FDS_DNS_REPEATS, REPEAT_SOCKETS_MAX);

	return e->request.repeat_sockets == NULL ||
	       *e->request.repeat_sockets < (e->queries > 1 ? most : most / 2);
}

/* An early repeat is due when the exchange has doubled its age: after 0.2, 0.4, 0.8 and 1.6 s.
 * TCP gets no other repeats, because the kernel retransmits. */
static void schedule_repeat(struct kith_dns_exchange *e)
{
	const bool is_early = e->copies < e->queries;
	const kith_us early_us = kith_us_max(early_repeat_us, e->sent_at - e->started_at);
	const kith_us due = e->sent_at + (is_early ? kith_us_min(early_us, repeat_us) : repeat_us);

	ev_timer_stop(e->loop, &e->repeat);
	ev_timer_set(&e->repeat, (double)(due - kith_clock_now()) / KITH_SECOND, 0.);
	if (e->flows != NULL && (is_early || !e->request.is_tcp))
		ev_timer_start(e->loop, &e->repeat);
}

static void on_repeat(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_dns_exchange *e = timer->data;
	const bool has_fresh_port = has_spare_socket(e) && open_flow(e);

	if (!has_fresh_port && !e->request.is_tcp)
		write_datagram(e->flows);
	e->copies++;
	e->sent_at = kith_clock_now();
	schedule_repeat(e);
}

void kith_dns_exchange_share(struct kith_dns_exchange *e, size_t queries)
{
	const bool was_early = e->copies < e->queries;

	e->queries = queries;
	/* Restarting the timer for each query of a flood would keep it from firing. */
	if (!was_early)
		schedule_repeat(e);
}

/* --- exchanges ------------------------------------------------------------------------------- */

static void on_timeout(struct ev_loop *, ev_timer *timer, int)
{
	finish(timer->data, 0);
}

struct kith_dns_exchange *kith_dns_exchange_start(struct ev_loop *loop,
						  const struct kith_dns_request *request)
{
	struct kith_dns_exchange *e = malloc(sizeof(*e) + request->query.len);

	if (e == NULL)
		return NULL;
	*e = (struct kith_dns_exchange){
		.loop = loop, .request = *request, .queries = 1, .copies = 1};
	e->request.query.p = memcpy(e->query, request->query.p, request->query.len);
	if (!open_flow(e)) {
		free(e);
		return NULL;
	}
	ev_init(&e->repeat, on_repeat);
	ev_timer_init(&e->timeout, on_timeout, request->timeout_s, 0.);
	/* After a stall, an answer that has arrived comes first. */
	ev_set_priority(&e->repeat, EV_MINPRI);
	ev_set_priority(&e->timeout, EV_MINPRI);
	e->repeat.data = e->timeout.data = e;
	ev_now_update(loop);
	ev_timer_start(loop, &e->timeout);
	e->started_at = e->sent_at = kith_clock_now();
	schedule_repeat(e);
	return e;
}

void kith_dns_exchange_free(struct kith_dns_exchange **exchange)
{
	struct kith_dns_exchange *e = *exchange;

	if (e == NULL)
		return;
	stop(e);
	free(e->answer);
	free(e);
	*exchange = NULL;
}
