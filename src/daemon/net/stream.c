/* SPDX-License-Identifier: ISC */
#include "daemon/net/stream.h"
#include "base/check.h"
#include "base/list.h"
#include "daemon/net/accept.h"
#include "daemon/net/chaos.h"
#include "daemon/runtime/budget.h"
#include "host/clock.h"
#include "host/netwatch.h"
#include "host/sockaddr.h"
#include "host/tcp.h"
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum stage {
	CONNECTING,
	OPEN,
	FINISHING, /* the node has forgotten it; pending bytes still go out */
	LINGERING  /* end of file was said; waiting for theirs */
};

struct stream {
	ev_io io;
	ev_timer linger;
	struct kith_chaos_pause pause;
	struct kith_link link;
	struct kith_streams *all;
	uint64_t id;
	enum stage stage;
	struct kith_tcp_queue pending;
	bool owes_writable;
	bool is_unread;      /* accepted, and nothing is read yet */
	bool is_half_closed; /* the other side said end of file while our bytes still go out */
};

struct kith_streams {
	struct kith_host *host; /* borrowed */
	struct kith_link head;
	size_t count;
	unsigned read_turn; /* the last turn of the loop in which a stream was read */
	unsigned accept_turn; /* the first turn in which a connection may be accepted */
	uint64_t next_id; /* even */
	struct kith_accept *accepts; /* owned */
	size_t accept_count;
};

/* --- one stream ------------------------------------------------------------------------------ */

static struct stream *find(struct kith_streams *all, uint64_t id)
{
	for (struct kith_link *l = all->head.next; l != &all->head; l = l->next) {
		struct stream *s = KITH_CONTAINER(l, struct stream, link);

		if (s->id == id && s->stage < FINISHING)
			return s;
	}
	return NULL;
}

static void listen_for(struct stream *s, int events)
{
	struct ev_loop *loop = s->all->host->loop;

	if ((s->io.events & (EV_READ | EV_WRITE)) == events && ev_is_active(&s->io))
		return;
	ev_io_stop(loop, &s->io);
	ev_io_set(&s->io, s->io.fd, events);
	ev_io_start(loop, &s->io);
}

static void destroy(struct stream *s)
{
	struct ev_loop *loop = s->all->host->loop;

	ev_io_stop(loop, &s->io);
	ev_timer_stop(loop, &s->linger);
	ev_timer_stop(loop, &s->pause.timer);
	close(s->io.fd);
	kith_list_remove(&s->link);
	s->all->count--;
	free(s->pending.bytes);
	free(s);
}

static void tell(struct stream *s, enum kith_stream_what what)
{
	kith_node_stream(s->all->host->node, kith_clock_now(), s->id, what, NULL);
}

/* The node forgets the id with this, so the stream goes first: the node may name it no more. */
static void end(struct stream *s, enum kith_stream_what what)
{
	struct kith_node *node = s->all->host->node;
	uint64_t id = s->id;
	bool known = s->stage < FINISHING;

	destroy(s);
	if (known)
		kith_node_stream(node, kith_clock_now(), id, what, NULL);
}

static void end_within(struct stream *s, double seconds)
{
	ev_timer_stop(s->all->host->loop, &s->linger);
	ev_timer_set(&s->linger, seconds, 0.);
	ev_timer_start(s->all->host->loop, &s->linger);
}

static void begin_linger(struct stream *s)
{
	s->stage = LINGERING;
	(void)shutdown(s->io.fd, SHUT_WR);
	listen_for(s, EV_READ);
	end_within(s, KITH_TCP_LINGER_S);
}

/* --- events ---------------------------------------------------------------------------------- */

static void on_linger_over(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	destroy(timer->data);
}

/* False: the stream is gone. */
static bool finish_connect(struct stream *s)
{
	const enum kith_stream_what result = kith_tcp_connect_result(s->io.fd);
	struct kith_addr peer;

	if (result != KITH_STREAM_CONNECTED) {
		end(s, result);
		return false;
	}
	s->stage = OPEN;
	listen_for(s, EV_READ);
	peer = kith_sockaddr_peer(s->io.fd);
	kith_netwatch_connected(s->all->host->netwatch, &peer);
	tell(s, KITH_STREAM_CONNECTED);
	return true;
}

/* Writes what the socket takes. False: the stream is gone. */
static bool write_pending(struct stream *s)
{
	if (!kith_tcp_queue_flush(&s->pending, s->io.fd)) {
		end(s, KITH_STREAM_FAILED);
		return false;
	}
	if (s->pending.len > 0)
		return true;
	if (s->stage == FINISHING && s->is_half_closed) {
		destroy(s);
		return false;
	}
	if (s->stage == FINISHING) {
		begin_linger(s);
		return true;
	}
	listen_for(s, EV_READ);
	if (s->owes_writable) {
		s->owes_writable = false;
		tell(s, KITH_STREAM_WRITABLE);
	}
	return true;
}

/* Returns whether the caller has hung up behind its first message, so that a handshake would be wasted. */
static bool is_expired(struct stream *s)
{
	const bool is_first = s->is_unread;
	uint8_t next;

	s->is_unread = false;
	return is_first && s->stage == OPEN && recv(s->io.fd, &next, 1, MSG_PEEK) == 0;
}

/* Each turn reads at least one stream, so that a flood of datagrams cannot stop all syncs. */
static bool may_read(struct kith_streams *all)
{
	const unsigned turn = ev_iteration(all->host->loop);
	const bool is_first = all->read_turn != turn;

	all->read_turn = turn;
	if (is_first || !kith_budget_is_spent(all->host->loop))
		return true;
	all->accept_turn = turn + 2;
	return false;
}

/* Accepts one connection a turn, and none while open streams wait to be read. A caller that waits in
 * the backlog costs nothing, and sees a slow process rather than a dead one. */
static bool may_accept(void *ctx)
{
	struct kith_streams *all = ctx;
	const unsigned turn = ev_iteration(all->host->loop);

	if (all->accept_turn - turn - 1 < 2)
		return false;
	all->accept_turn = turn + 1;
	return true;
}

/* One piece an event: it completes one large frame at most, whose signatures are checked in 3 ms or so, and
 * then it is the turn of the other sockets, whose datagrams are probes. */
static void read_some(struct stream *s)
{
	uint8_t buf[KITH_TCP_SLICE_BYTES];
	ssize_t n = recv(s->io.fd, buf, sizeof buf, 0);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n == 0 && s->stage == FINISHING) {
		s->is_half_closed = true;
		listen_for(s, EV_WRITE);
		return;
	}
	if (n <= 0 || is_expired(s)) {
		end(s, n >= 0 ? KITH_STREAM_CLOSED : KITH_STREAM_FAILED);
		return;
	}
	/* The node only queues what it wants done, so the stream outlives this call. */
	if (s->stage == OPEN)
		kith_node_stream_data(s->all->host->node, kith_clock_now(), s->id, buf, (size_t)n);
}

static void on_event(struct ev_loop *loop, ev_io *io, int events)
{
	struct stream *s = io->data;

	(void)loop;
	events = kith_chaos_admit(s->all->host->chaos, &s->pause, io, events);
	if (events == 0)
		return;
	if (s->stage == CONNECTING) {
		(void)finish_connect(s);
		return;
	}
	if ((events & EV_WRITE) && !write_pending(s))
		return;
	if ((events & EV_READ) && may_read(s->all))
		read_some(s);
}

static struct stream *add(struct kith_streams *all, int fd, uint64_t id, enum stage stage)
{
	struct stream *s = calloc(1, sizeof *s);
	int on = 1;

	if (s == NULL)
		return NULL;
	/* Small messages of a handshake must not wait for each other. */
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	s->all = all;
	s->id = id;
	s->stage = stage;
	s->is_unread = stage == OPEN;
	ev_io_init(&s->io, on_event, fd, stage == CONNECTING ? EV_WRITE : EV_READ);
	ev_set_priority(&s->io, -1); /* after datagrams and local queries */
	s->io.data = s;
	ev_init(&s->linger, on_linger_over);
	s->linger.data = s;
	kith_list_append(&all->head, &s->link);
	all->count++;
	ev_io_start(all->host->loop, &s->io);
	return s;
}

static void on_accepted(void *ctx, int fd)
{
	struct kith_streams *all = ctx;
	struct kith_addr from = kith_sockaddr_peer(fd);
	uint64_t id = all->next_id;

	if (from.family == 0 || all->count >= KITH_TCP_STREAMS_MAX || add(all, fd, id, OPEN) == NULL) {
		close(fd);
		return;
	}
	all->next_id += 2;
	kith_netwatch_connected(all->host->netwatch, &from);
	kith_node_stream(all->host->node, kith_clock_now(), id, KITH_STREAM_ACCEPTED, &from);
}

/* --- the node's wishes ----------------------------------------------------------------------- */

static void dial(struct kith_streams *all, uint64_t id, const struct kith_addr *to)
{
	enum kith_stream_what failure = KITH_STREAM_FAILED;
	const int fd = all->count < KITH_TCP_STREAMS_MAX ? kith_tcp_connect(to, &failure) : -1;

	if (fd >= 0 && add(all, fd, id, CONNECTING) != NULL)
		return;
	if (fd >= 0)
		close(fd);
	kith_node_stream(all->host->node, kith_clock_now(), id, failure, NULL);
}

void kith_streams_connect(struct kith_streams *all, uint64_t id, const struct kith_addr *to)
{
	if (!kith_chaos_is_cut(all->host->chaos)) /* else the node times out */
		dial(all, id, to);
}

void kith_streams_write(struct kith_streams *all, uint64_t id, const uint8_t *p, size_t len)
{
	struct stream *s = find(all, id);

	if (s == NULL)
		return;
	KITH_ASSERT(s->stage == OPEN);
	if (!kith_tcp_queue_add(&s->pending, p, len)) {
		end(s, KITH_STREAM_FAILED);
		return;
	}
	s->owes_writable = true;
	/* Sent from the loop: many small writes of one turn become one call. */
	listen_for(s, EV_READ | EV_WRITE);
}

void kith_streams_finish(struct kith_streams *all, uint64_t id)
{
	struct stream *s = find(all, id);

	if (s == NULL)
		return;
	if (s->stage == CONNECTING) {
		destroy(s);
		return;
	}
	s->stage = FINISHING;
	listen_for(s, EV_READ | EV_WRITE);
	end_within(s, KITH_TCP_FINISH_S);
}

bool kith_streams_are_flushed(struct kith_streams *all)
{
	for (struct kith_link *l = all->head.next; l != &all->head; l = l->next)
		if (KITH_CONTAINER(l, struct stream, link)->pending.len > 0)
			return false;
	return true;
}

/* --- life ------------------------------------------------------------------------------------ */

struct kith_streams *kith_streams_new(struct kith_host *host, const struct kith_listens *l)
{
	struct kith_streams *all = calloc(1, sizeof *all);

	if (all == NULL)
		return NULL;
	all->accepts = calloc(l->count, sizeof *all->accepts);
	if (all->accepts == NULL) {
		free(all);
		return NULL;
	}
	all->host = host;
	all->next_id = 2;
	kith_list_init(&all->head);
	for (size_t i = 0; i < l->count; i++) {
		kith_accept_start(&all->accepts[all->accept_count++], host, l->all[i].tcp,
				  on_accepted, all);
		all->accepts[i].is_ready = may_accept;
	}
	return all;
}

void kith_streams_free(struct kith_streams **all)
{
	struct kith_streams *a = *all;

	if (a == NULL)
		return;
	for (size_t i = 0; i < a->accept_count; i++)
		kith_accept_stop(&a->accepts[i]);
	while (!kith_list_is_empty(&a->head))
		destroy(KITH_CONTAINER(a->head.next, struct stream, link));
	free(a->accepts);
	free(a);
	*all = NULL;
}
