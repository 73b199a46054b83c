/* SPDX-License-Identifier: ISC */
#include "proxy/carry.h"
#include "host/sockets.h"
#include "program/say.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/sock_diag.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	COPY_BYTES = 16 << 10, /* a larger piece goes through the pipe */
	PIECE_BYTES_MIN = 2 << 10,
	SPLICE_BYTES = 512 << 10,
	PIECES_PER_TURN = 16,
	SWEEPS_TO_DRAIN = 20,
	DEAD_AFTER_MS = 2000,
	DEAD_AFTER_PACKETS = 3
};
static const ev_tstamp sweep_s = 0.5;

enum { CLIENT, SERVER };
enum watch : uint8_t { UNWATCHED, KEPT_ALIVE, DOUBTED };

struct rest {
	uint32_t at, len;
	uint8_t bytes[] __attribute__((counted_by(len)));
};

/* A socket, and the flow of bytes from it to the other one. */
struct side {
	ev_io io;
	struct rest *rest; /* owned: read here, but not yet taken by the other socket; or NULL */
	bool is_blocked;   /* the flow waits until the other socket is writable */
	bool is_bulk;	   /* the last piece was large */
	bool has_ended;	   /* the flow is complete */
	bool is_broken;	   /* the socket has failed, so nothing can be sent to it */
};

struct connection {
	struct kith_link link;
	struct kith_carrier *carrier;
	struct kith_upstream *upstream;
	struct side sides[2];
	enum watch watch;
	uint8_t drain_sweeps;
};

static uint8_t buffer[COPY_BYTES];
static int pipe_ends[2] = {-1, -1}; /* it is empty between two calls */

void kith_close_with_reset(int fd)
{
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger));
	close(fd);
}

static void keep_alive(int fd, int idle_s, int gap_s, int count)
{
	(void)kith_socket_set(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_KEEPINTVL, gap_s);
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_KEEPCNT, count);
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_KEEPIDLE, idle_s);
}

static void keep_alive_calmly(int fd)
{
	keep_alive(fd, 30, 10, 3);
}

void kith_carry_prepare(int listener)
{
	(void)kith_socket_set(listener, IPPROTO_TCP, TCP_NODELAY, 1);
	keep_alive_calmly(listener);
}

static void finish(struct connection *c, bool resets)
{
	struct kith_carrier *carrier = c->carrier;

	for (struct side *s = c->sides; s < c->sides + 2; s++) {
		ev_io_stop(EV_DEFAULT_UC, &s->io);
		if (resets)
			kith_close_with_reset(s->io.fd);
		else
			close(s->io.fd);
		free(s->rest);
	}
	kith_choice_release(carrier->choice, c->upstream);
	kith_list_remove(&c->link);
	free(c);
	if (kith_list_is_empty(&carrier->all))
		ev_timer_stop(EV_DEFAULT_UC, &carrier->sweep);
	carrier->on_end(carrier);
}

/* --- one direction --------------------------------------------------------------------------- */

/* Returns about how many bytes the socket would take, so that little is left over. */
static int64_t room_in(int fd)
{
	uint32_t memory[SK_MEMINFO_VARS] = {[SK_MEMINFO_SNDBUF] = 2 * COPY_BYTES};

	(void)getsockopt(fd, SOL_SOCKET, SO_MEMINFO, memory, &(socklen_t){sizeof(memory)});
	return ((int64_t)memory[SK_MEMINFO_SNDBUF] - memory[SK_MEMINFO_WMEM_QUEUED]) * 7 / 8;
}

/* Takes the result of a write, and returns the number of bytes that the socket has taken. */
static size_t taken(struct side *to, ssize_t sent)
{
	to->is_broken |= sent < 0 && errno != EAGAIN;
	return sent > 0 ? (size_t)sent : 0;
}

static uint8_t *keep_rest(struct side *from, size_t len)
{
	from->rest = kith_new_or_exit(sizeof(*from->rest) + len);
	from->rest->len = (uint32_t)len;
	from->is_blocked = true;
	return from->rest->bytes;
}

static void send_rest(struct side *from, struct side *to)
{
	struct rest *r = from->rest;

	r->at += (uint32_t)taken(to,
				 send(to->io.fd, r->bytes + r->at, r->len - r->at, MSG_NOSIGNAL));
	from->is_blocked = r->at < r->len;
	if (from->is_blocked)
		return;
	free(r);
	from->rest = NULL;
}

/* This and the next function return true if more may be there to read. */
static bool copy_piece(struct side *from, struct side *to)
{
	const ssize_t got = recv(from->io.fd, buffer, sizeof(buffer), 0);
	size_t sent;

	from->is_bulk = got == sizeof(buffer);
	if (got <= 0) {
		from->has_ended = got == 0 || errno != EAGAIN;
		from->is_broken |= got < 0 && errno != EAGAIN;
		return false;
	}
	sent = taken(to, send(to->io.fd, buffer, (size_t)got, MSG_NOSIGNAL));
	if (sent < (size_t)got)
		memcpy(keep_rest(from, (size_t)got - sent), buffer + sent, (size_t)got - sent);
	return from->is_bulk;
}

/* splice() also returns 0 at urgent data, so only copy_piece() decides that the flow has ended. */
static bool splice_piece(struct side *from, struct side *to, bool is_writable)
{
	const int64_t room = room_in(to->io.fd);
	const int64_t wanted = room < PIECE_BYTES_MIN ? PIECE_BYTES_MIN
			       : room > SPLICE_BYTES  ? SPLICE_BYTES
						      : room;
	ssize_t got;
	size_t left;

	from->is_blocked = room < COPY_BYTES && !is_writable;
	if (from->is_blocked)
		return false;
	got = splice(from->io.fd, NULL, pipe_ends[1], NULL, (size_t)wanted, SPLICE_F_NONBLOCK);
	from->is_bulk = got >= (wanted < COPY_BYTES ? wanted : COPY_BYTES);
	if (got <= 0) {
		from->is_broken |= got < 0 && errno != EAGAIN;
		return got == 0 || from->is_broken;
	}
	left = (size_t)got - taken(to, splice(pipe_ends[0], NULL, to->io.fd, NULL, (size_t)got,
					      SPLICE_F_NONBLOCK));
	if (left > 0 && read(pipe_ends[0], keep_rest(from, left), left) != (ssize_t)left)
		abort();
	return got == wanted;
}

static bool is_over(const struct side *from, const struct side *to)
{
	return from->has_ended || to->is_broken;
}

static void flow(struct side *from, struct side *to)
{
	bool is_writable = from->is_blocked;

	from->is_blocked = false;
	if (from->rest != NULL) {
		send_rest(from, to);
		is_writable = false;
	}
	for (int i = 0; i < PIECES_PER_TURN && !from->is_blocked && !is_over(from, to); i++)
		if (!(from->is_bulk ? splice_piece(from, to, is_writable && i == 0)
				    : copy_piece(from, to)))
			break;
	if (from->has_ended && !from->is_broken && !is_over(to, from))
		(void)shutdown(to->io.fd, SHUT_WR);
}

/* --- both directions ------------------------------------------------------------------------- */

static bool has_unsent(const struct side *s)
{
	int bytes = 0;

	return !s->is_broken && ioctl(s->io.fd, SIOCOUTQNSD, &bytes) == 0 && bytes > 0;
}

/* A server may reply and then reset, so the bytes before a reset are delivered first. */
static void settle(struct connection *c)
{
	struct side *client = &c->sides[CLIENT], *server = &c->sides[SERVER];
	const bool is_broken = client->is_broken || server->is_broken;

	if (is_over(client, server) && is_over(server, client) &&
	    (!is_broken || c->drain_sweeps >= SWEEPS_TO_DRAIN ||
	     (!has_unsent(client) && !has_unsent(server)))) {
		finish(c, is_broken);
		return;
	}
	for (int i = 0; i < 2; i++) {
		struct side *s = &c->sides[i], *other = &c->sides[!i];
		const int events = (!is_over(s, other) && !s->is_blocked ? EV_READ : 0) |
				   (!is_over(other, s) && other->is_blocked ? EV_WRITE : 0);

		if (events == (ev_is_active(&s->io) ? s->io.events & (EV_READ | EV_WRITE) : 0))
			continue;
		ev_io_stop(EV_DEFAULT_UC, &s->io);
		ev_io_modify(&s->io, events);
		if (events != 0)
			ev_io_start(EV_DEFAULT_UC, &s->io);
	}
}

static void on_event(struct ev_loop *, ev_io *io, int events)
{
	struct connection *c = io->data;
	const int i = io == &c->sides[SERVER].io;
	struct side *s = &c->sides[i], *other = &c->sides[!i];

	if ((events & EV_WRITE) != 0 && other->is_blocked && !is_over(other, s))
		flow(other, s);
	if ((events & EV_READ) != 0 && !s->is_blocked && !is_over(s, other))
		flow(s, other);
	settle(c);
}

/* Leaving the answer ends no connection, because the server may work without its kithd. TCP decides. */
static bool is_server_dead(struct connection *c)
{
	const enum watch watch =
		c->upstream->is_listed || !c->carrier->has_answers ? KEPT_ALIVE : DOUBTED;
	const int fd = c->sides[SERVER].io.fd;
	struct tcp_info info = {};

	if (watch != c->watch && watch == DOUBTED)
		keep_alive(fd, 1, 1, DEAD_AFTER_PACKETS + 1);
	else if (watch != c->watch)
		keep_alive_calmly(fd);
	c->watch = watch;
	if (watch == DOUBTED)
		(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof(info)});
	return (info.tcpi_retransmits >= DEAD_AFTER_PACKETS ||
		info.tcpi_probes >= DEAD_AFTER_PACKETS) &&
	       info.tcpi_last_ack_recv >= DEAD_AFTER_MS;
}

/* No event reports the failure of a socket that has been read to its end. */
static void find_late_failures(struct connection *c)
{
	for (struct side *s = c->sides; s < c->sides + 2; s++) {
		struct pollfd state = {.fd = s->io.fd};

		s->is_broken |=
			s->has_ended && poll(&state, 1, 0) == 1 && (state.revents & POLLERR) != 0;
	}
	c->drain_sweeps += is_over(c->sides, c->sides + 1) && is_over(c->sides + 1, c->sides);
	settle(c);
}

/* on_end() must not free the carrier at once. */
static void on_sweep(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_carrier *carrier = timer->data;

	for (struct kith_link *l = carrier->all.next, *next; l != &carrier->all; l = next) {
		struct connection *c = KITH_CONTAINER(l, struct connection, link);
		const struct side *s = c->sides;

		next = l->next;
		if (is_server_dead(c)) {
			++*carrier->cut;
			finish(c, true);
		} else if (is_over(s, s + 1) || is_over(s + 1, s)) {
			find_late_failures(c);
		}
	}
}

size_t kith_carrier_cut(struct kith_carrier *carrier, bool cuts_all)
{
	size_t count = 0;

	for (struct kith_link *l = carrier->all.next, *next; l != &carrier->all; l = next) {
		struct connection *c = KITH_CONTAINER(l, struct connection, link);

		next = l->next;
		if (cuts_all || c->upstream->lacks_role) {
			count++;
			finish(c, true);
		}
	}
	*carrier->cut += count;
	return count;
}

void kith_carry(struct kith_carrier *carrier, int client, int server, struct kith_upstream *u)
{
	struct connection *c = kith_new_or_exit(sizeof(*c));

	c->carrier = carrier;
	c->upstream = u;
	for (int i = 0; i < 2; i++) {
		ev_io_init(&c->sides[i].io, on_event, i == CLIENT ? client : server, EV_READ);
		c->sides[i].io.data = c;
	}
	kith_list_append(&carrier->all, &c->link);
	if (!ev_is_active(&carrier->sweep))
		ev_timer_again(EV_DEFAULT_UC, &carrier->sweep);
	flow(&c->sides[CLIENT], &c->sides[SERVER]); /* the request has usually come by now */
	settle(c);
}

void kith_carrier_init(struct kith_carrier *c, struct kith_choice *choice, uint64_t *cut,
		       void (*on_end)(struct kith_carrier *c))
{
	*c = (struct kith_carrier){.choice = choice, .on_end = on_end, .has_answers = true};
	c->cut = cut;
	kith_list_init(&c->all);
	ev_timer_init(&c->sweep, on_sweep, sweep_s, sweep_s);
	c->sweep.data = c;
	if (pipe_ends[0] >= 0)
		return;
	if (pipe2(pipe_ends, O_NONBLOCK | O_CLOEXEC) != 0)
		kith_exit_without_memory();
	(void)fcntl(pipe_ends[0], F_SETPIPE_SZ, 2 * SPLICE_BYTES);
}
