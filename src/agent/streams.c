/* SPDX-License-Identifier: ISC */
/* The agent's TCP connections on epoll; host/tcp.h has the limits and the send queue. */
#include <config.h>
#include "agent/agent.h"
#include "base/time.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "host/tcp.h"
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

static const kith_us accept_pause_us = 200 * KITH_MS;

/* Closing a socket with unread input would destroy its unsent output, hence the last two stages. */
enum stage {
	CONNECTING,
	OPEN,
	FINISHING, /* the node closed the stream; the queue still drains */
	LINGERING  /* waits for the peer's end of file */
};

struct stream {
	struct kith_poll_source source;
	struct kith_link link;
	uint64_t id;
	enum stage stage;
	struct kith_tcp_queue queue;
	kith_us deadline;
};

static struct stream *stream_of(struct kith_link *link)
{
	return KITH_CONTAINER(link, struct stream, link);
}

static void destroy(struct kith_agent *a, struct stream *s)
{
	kith_poller_watch(&a->poller, &s->source, 0);
	close(s->source.fd);
	kith_list_remove(&s->link);
	a->stream_count--;
	free(s->queue.bytes);
	free(s);
}

static void end(struct kith_agent *a, struct stream *s, enum kith_stream_what what)
{
	if (s->stage <= OPEN)
		kith_node_stream(a->node, kith_clock_now(), s->id, what, NULL);
	destroy(a, s);
}

static void finish_connect(struct kith_agent *a, struct stream *s)
{
	const enum kith_stream_what result = kith_tcp_connect_result(s->source.fd);
	const struct kith_addr peer = kith_sockaddr_peer(s->source.fd);

	if (result != KITH_STREAM_CONNECTED) {
		end(a, s, result);
		return;
	}
	s->stage = OPEN;
	kith_poller_watch(&a->poller, &s->source, EPOLLIN);
	kith_netwatch_connected(a->netwatch, &peer);
	kith_node_stream(a->node, kith_clock_now(), s->id, result, NULL);
}

/* Returns false if the connection failed. */
static bool write_some(struct kith_agent *a, struct stream *s)
{
	if (!kith_tcp_queue_flush(&s->queue, s->source.fd))
		return false;
	if (s->queue.len > 0)
		return true;
	if (s->stage == OPEN) {
		kith_node_stream(a->node, kith_clock_now(), s->id, KITH_STREAM_WRITABLE, NULL);
	} else {
		s->stage = LINGERING;
		s->deadline = kith_clock_now() + KITH_TCP_LINGER_S * KITH_SECOND;
		(void)shutdown(s->source.fd, SHUT_WR);
	}
	return kith_poller_watch(&a->poller, &s->source, EPOLLIN);
}

static void read_some(struct kith_agent *a, struct stream *s)
{
	uint8_t buf[KITH_TCP_SLICE_BYTES];
	const ssize_t n = recv(s->source.fd, buf, sizeof buf, 0);

	if (n > 0 && s->stage == OPEN)
		kith_node_stream_data(a->node, kith_clock_now(), s->id, buf, (size_t)n);
	else if (n == 0 && s->stage == FINISHING)
		kith_poller_watch(&a->poller, &s->source, EPOLLOUT);
	else if (n == 0)
		end(a, s, KITH_STREAM_CLOSED);
	else if (n < 0 && errno != EAGAIN && errno != EINTR)
		end(a, s, KITH_STREAM_FAILED);
}

static void on_ready(struct kith_poll_source *source, uint32_t events)
{
	struct stream *s = KITH_CONTAINER(source, struct stream, source);
	struct kith_agent *a = source->ctx;

	if (s->stage == CONNECTING)
		finish_connect(a, s);
	else if ((events & EPOLLOUT) != 0 && !write_some(a, s))
		end(a, s, KITH_STREAM_FAILED);
	else if (events != EPOLLOUT)
		read_some(a, s);
}

/* Takes over fd, and closes it on failure. */
static bool add(struct kith_agent *a, int fd, uint64_t id, enum stage stage)
{
	struct stream *s = a->stream_count < KITH_TCP_STREAMS_MAX ? malloc(sizeof *s) : NULL;

	if (s == NULL) {
		close(fd);
		return false;
	}
	*s = (struct stream){
		.source = {.fd = fd, .on_ready = on_ready, .ctx = a},
		.id = id,
		.stage = stage,
		.deadline = KITH_NEVER,
	};
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	kith_list_append(&a->streams, &s->link);
	a->stream_count++;
	if (kith_poller_watch(&a->poller, &s->source, stage == OPEN ? EPOLLIN : EPOLLOUT))
		return true;
	destroy(a, s);
	return false;
}

void kith_agent_stream_accept(struct kith_poll_source *listener, uint32_t events)
{
	struct kith_agent *a = listener->ctx;
	struct sockaddr_storage peer = {0};
	socklen_t len = sizeof peer;
	const int fd =
		accept4(listener->fd, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
	const struct kith_addr from = kith_sockaddr_read(&peer);

	(void)events;
	if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)) {
		kith_poller_watch(&a->poller, listener, 0);
		a->accept_due = kith_clock_now() + accept_pause_us;
	}
	a->last_stream_id += 2;
	if (fd < 0 || !add(a, fd, a->last_stream_id, OPEN))
		return;
	kith_netwatch_connected(a->netwatch, &from);
	kith_node_stream(a->node, kith_clock_now(), a->last_stream_id, KITH_STREAM_ACCEPTED, &from);
}

static struct stream *find(struct kith_agent *a, uint64_t id)
{
	for (struct kith_link *l = a->streams.next; l != &a->streams; l = l->next)
		if (stream_of(l)->id == id && stream_of(l)->stage <= OPEN)
			return stream_of(l);
	return NULL;
}

void kith_agent_stream_output(struct kith_agent *a, const struct kith_out *out)
{
	struct stream *s = find(a, out->stream);

	if (out->kind == KITH_OUT_CONNECT) {
		enum kith_stream_what failure;
		const int fd = kith_tcp_connect(&out->addr, &failure);

		if (fd < 0 || !add(a, fd, out->stream, CONNECTING))
			kith_node_stream(a->node, kith_clock_now(), out->stream, failure, NULL);
		return;
	}
	if (s == NULL)
		return;
	kith_poller_watch(&a->poller, &s->source, EPOLLIN | EPOLLOUT);
	if (out->kind == KITH_OUT_STREAM_DATA) {
		if (!kith_tcp_queue_add(&s->queue, out->data, out->len))
			end(a, s, KITH_STREAM_FAILED);
	} else if (s->stage == CONNECTING) {
		destroy(a, s);
	} else {
		s->stage = FINISHING;
		s->deadline = kith_clock_now() + KITH_TCP_FINISH_S * KITH_SECOND;
	}
}

/* Destroys the streams whose deadline has come, and returns the next deadline. */
static kith_us expire(struct kith_agent *a, kith_us now)
{
	kith_us deadline = KITH_NEVER;

	for (struct kith_link *l = a->streams.next, *next; l != &a->streams; l = next) {
		next = l->next;
		if (stream_of(l)->deadline <= now)
			destroy(a, stream_of(l));
		else
			deadline = kith_us_min(deadline, stream_of(l)->deadline);
	}
	return deadline;
}

kith_us kith_agent_streams_tick(struct kith_agent *a)
{
	const kith_us now = kith_clock_now();

	if (a->accept_due <= now) {
		a->accept_due = KITH_NEVER;
		for (size_t i = 0; i < a->listens.count; i++)
			if (!kith_poller_watch(&a->poller, &a->tcp[i], EPOLLIN))
				a->accept_due = now + accept_pause_us;
	}
	return kith_us_min(a->accept_due, expire(a, now));
}

bool kith_agent_streams_are_flushed(struct kith_agent *a)
{
	for (struct kith_link *l = a->streams.next; l != &a->streams; l = l->next)
		if (stream_of(l)->queue.len > 0)
			return false;
	return true;
}

void kith_agent_streams_free(struct kith_agent *a)
{
	(void)expire(a, KITH_NEVER);
}
