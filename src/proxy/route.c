/* SPDX-License-Identifier: ISC */
#include "proxy/route.h"
#include "base/addr.h"
#include "host/clock.h"
#include "host/sockets.h"
#include "program/say.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

struct client {
	struct kith_dial_state dial;
	struct kith_link link;
	struct kith_proxy_route *route;
	ev_timer timer;
	int fd;
};

/* A try or a probe. */
struct attempt {
	ev_io io;
	struct kith_proxy_route *route;
};

static struct client *client_of(struct kith_dial_state *d)
{
	return KITH_CONTAINER(d, struct client, dial);
}

static void set_timer(ev_timer *timer, kith_us at, kith_us now)
{
	ev_timer_stop(EV_DEFAULT_UC, timer);
	if (at == KITH_NEVER)
		return;
	ev_now_update(EV_DEFAULT_UC);
	ev_timer_set(timer, (double)(at - now) / (double)KITH_SECOND, 0.);
	ev_timer_start(EV_DEFAULT_UC, timer);
}

void kith_proxy_route_review(struct kith_proxy_route *r)
{
	const kith_us now = kith_clock_now();

	set_timer(&r->held_timer, kith_dialer_tick(&r->dialer, now), now);
}

static void on_held_timer(struct ev_loop *, ev_timer *timer, int)
{
	kith_proxy_route_review(timer->data);
}

/* --- attempts -------------------------------------------------------------------------------- */

/* Takes a connecting socket, or -1 with errno. A shortage says nothing about the server. */
static struct attempt *await(struct kith_proxy_route *r, int fd,
			     void (*on_result)(struct ev_loop *, ev_io *, int), void *owner,
			     int *error)
{
	struct attempt *a;

	if (fd < 0) {
		*error = errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM
				 ? 0
				 : errno;
		return NULL;
	}
	a = kith_new_or_exit(sizeof(*a));
	a->route = r;
	ev_io_init(&a->io, on_result, fd, EV_WRITE);
	a->io.data = owner;
	ev_io_start(EV_DEFAULT_UC, &a->io);
	return a;
}

/* Returns the socket. */
static int detach(struct attempt *a)
{
	const int fd = a->io.fd;

	ev_io_stop(EV_DEFAULT_UC, &a->io);
	free(a);
	return fd;
}

static void close_attempt(void *, void *attempt)
{
	close(detach(attempt));
}

static void on_probe_result(struct ev_loop *, ev_io *io, int)
{
	struct attempt *a = KITH_CONTAINER(io, struct attempt, io);
	struct kith_proxy_route *r = a->route;
	struct kith_endpoint *e = io->data;
	const int error = kith_tcp_result(io->fd);

	close_attempt(r, a);
	kith_choice_probed(&r->dialer.choice, e, error, kith_clock_now());
	kith_proxy_route_review(r);
}

static void *open_probe(void *ctx, struct kith_endpoint *e, int *error)
{
	return await(ctx, kith_tcp_test(&e->addr), on_probe_result, e, error);
}

static void on_avoidance(void *ctx, const struct kith_endpoint *e)
{
	const struct kith_proxy_route *r = ctx;
	char addr[KITH_ADDR_TEXT_MAX];

	kith_addr_print(&e->addr, addr, sizeof(addr));
	if (e->is_confirmed)
		kith_say("%s: avoiding %s at %s: %s", r->mapping.text, e->upstream->name, addr,
			 strerror(e->error));
	else
		kith_say("%s: %s at %s accepts again", r->mapping.text, e->upstream->name, addr);
}

static void on_try_result(struct ev_loop *, ev_io *io, int)
{
	struct attempt *a = KITH_CONTAINER(io, struct attempt, io);
	struct kith_proxy_route *r = a->route;

	kith_dial_result(&r->dialer, io->data, a, kith_tcp_result(io->fd), kith_clock_now());
	kith_proxy_route_review(r);
}

static void send_at_once(int fd)
{
	(void)kith_socket_set(fd, IPPROTO_TCP, TCP_NODELAY, 1);
}

static void *open_try(void *ctx, struct kith_dial_state *d, const struct kith_addr *to, int *error)
{
	return await(ctx, kith_tcp_connect(to, send_at_once), on_try_result, d, error);
}

static bool has_event(int fd, short event)
{
	return poll(&(struct pollfd){.fd = fd, .events = event}, 1, 0) == 1;
}

static bool has_result(void *, void *attempt)
{
	return has_event(((struct attempt *)attempt)->io.fd, POLLOUT);
}

/* --- clients --------------------------------------------------------------------------------- */

static bool has_ended(void *, struct kith_dial_state *d)
{
	return has_event(client_of(d)->fd, POLLRDHUP);
}

static void wake_at(void *, struct kith_dial_state *d, kith_us at)
{
	set_timer(&client_of(d)->timer, at, kith_clock_now());
}

static void on_client_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct client *c = timer->data;
	struct kith_proxy_route *r = c->route;

	kith_dial_wake(&r->dialer, &c->dial, kith_clock_now());
	kith_proxy_route_review(r);
}

static void end_client(struct kith_proxy_route *r)
{
	r->client_count--;
	r->on_client_end(r);
}

static void on_connection_end(struct kith_carrier *carrier)
{
	end_client(KITH_CONTAINER(carrier, struct kith_proxy_route, carrier));
}

static void end_dial(void *ctx, struct kith_dial_state *d, void *attempt, struct kith_upstream *u)
{
	struct kith_proxy_route *r = ctx;
	struct client *c = client_of(d);
	const int fd = c->fd;

	ev_timer_stop(EV_DEFAULT_UC, &c->timer);
	kith_list_remove(&c->link);
	free(c);
	if (attempt != NULL) {
		kith_carry(&r->carrier, fd, detach(attempt), u);
		return;
	}
	kith_close_with_reset(fd);
	end_client(r);
}

void kith_proxy_route_accept(struct kith_proxy_route *r, int client, kith_us hold_us)
{
	struct client *c = kith_new_or_exit(sizeof(*c));

	c->route = r;
	c->fd = client;
	ev_init(&c->timer, on_client_timer);
	c->timer.data = c;
	kith_list_append(&r->dialling, &c->link);
	r->client_count++;
	kith_dial_start(&r->dialer, &c->dial, hold_us, kith_clock_now());
	kith_proxy_route_review(r);
}

void kith_proxy_route_abort(struct kith_proxy_route *r)
{
	for (struct kith_link *l = r->dialling.next; l != &r->dialling; l = l->next)
		kith_close_with_reset(KITH_CONTAINER(l, struct client, link)->fd);
	(void)kith_carrier_cut(&r->carrier, true);
}

struct kith_proxy_route *kith_proxy_route_new(const struct kith_mapping *m,
					      void (*on_client_end)(struct kith_proxy_route *r))
{
	struct kith_proxy_route *r = kith_new_or_exit(sizeof(*r));
	uint64_t seed;

	kith_clock_entropy(&seed, sizeof(seed));
	r->mapping = *m;
	r->on_client_end = on_client_end;
	kith_dialer_init(&r->dialer,
			 (struct kith_dial_io){open_try, close_attempt, has_result, has_ended,
					       wake_at, end_dial, r},
			 (struct kith_choice_io){open_probe, close_attempt, on_avoidance, r}, seed);
	kith_carrier_init(&r->carrier, &r->dialer.choice, &r->dialer.counted[KITH_PROXY_CUT],
			  on_connection_end);
	kith_list_init(&r->dialling);
	ev_init(&r->held_timer, on_held_timer);
	r->held_timer.data = r;
	return r;
}

void kith_proxy_route_free(struct kith_proxy_route *r)
{
	ev_timer_stop(EV_DEFAULT_UC, &r->held_timer);
	kith_choice_fini(&r->dialer.choice);
	kith_list_remove(&r->link);
	free(r);
}
