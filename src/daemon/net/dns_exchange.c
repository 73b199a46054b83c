/* SPDX-License-Identifier: ISC */
#include "daemon/net/dns_exchange.h"
#include "host/clock.h"
#include "query/front/dns/dns.h"
#include "query/front/dns/dns_forward.h"

#define CARES_NO_DEPRECATED /* the newer calls are missing in c-ares 1.16 */
#include <ares.h>
#include <ev.h>
#include <stdlib.h>
#include <string.h>

enum { SOCKETS_MAX = 2 }; /* UDP, and TCP if the server rejects the cookie of c-ares */

struct kith_dns_exchange {
	struct ev_loop *loop;
	struct kith_dns_request request;
	ares_channel channel;
	ev_io sockets[SOCKETS_MAX];
	ev_timer done; /* the timeout; fed early with the result, so that on_done runs outside
			  c-ares */
	int status;
	uint8_t *answer; /* owned */
	size_t len;
};

static void on_done(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct kith_dns_exchange *e = timer->data;

	(void)loop;
	(void)events;
	e->request.on_done(e->request.ctx, e->answer, e->len,
			   e->status == ARES_ETIMEOUT || e->status == ARES_ECONNREFUSED);
}

/* Newer c-ares derives the status from the rcode, so only the presence of an answer counts. */
static void on_result(void *ctx, int status, int timeouts, unsigned char *answer, int len)
{
	struct kith_dns_exchange *e = ctx;

	(void)timeouts;
	e->status = status;
	if (answer != NULL && len > 0 && (e->answer = malloc((size_t)len)) != NULL) {
		e->len = (size_t)len;
		memcpy(e->answer, answer, e->len);
	}
	ev_feed_event(e->loop, &e->done, EV_TIMER);
}

static void on_socket(struct ev_loop *loop, ev_io *io, int events)
{
	const struct kith_dns_exchange *e = io->data;

	(void)loop;
	ares_process_fd(e->channel, (events & EV_READ) != 0 ? io->fd : ARES_SOCKET_BAD,
			(events & EV_WRITE) != 0 ? io->fd : ARES_SOCKET_BAD);
}

static void on_socket_state(void *ctx, ares_socket_t fd, int readable, int writable)
{
	struct kith_dns_exchange *e = ctx;
	const int events = (readable != 0 ? EV_READ : 0) | (writable != 0 ? EV_WRITE : 0);
	ev_io *io = NULL;

	for (ev_io *each = e->sockets; each < e->sockets + SOCKETS_MAX; each++)
		if (each->fd == fd || (io == NULL && each->fd < 0))
			io = each;
	if (io == NULL)
		return;
	ev_io_stop(e->loop, io);
	ev_io_set(io, events != 0 ? fd : -1, events);
	if (events != 0)
		ev_io_start(e->loop, io);
}

static bool open_channel(struct kith_dns_exchange *e)
{
	const struct kith_dns_request *r = &e->request;
	char no_file[] = "/dev/null", dns_only[] = "b";
	/* Error answers and truncated answers are the client's to judge. */
	struct ares_options options = {
		.flags = ARES_FLAG_NOCHECKRESP | ARES_FLAG_IGNTC |
			 (r->is_tcp ? ARES_FLAG_USEVC : 0) |
			 (kith_dns_upstream_has_edns(r->query) ? ARES_FLAG_EDNS : 0),
		.ednspsz = KITH_DNS_UDP_MOST,
		.timeout = (int)(r->timeout_s * 1000),
		.tries = 1,
		.lookups = dns_only,
		.resolvconf_path = no_file,
		.sock_state_cb = on_socket_state,
		.sock_state_cb_data = e,
	};
	struct ares_addr_port_node server = {.family = r->server.family == 4 ? AF_INET : AF_INET6,
					     .udp_port = r->server.port,
					     .tcp_port = r->server.port};

	memcpy(&server.addr, r->server.ip, sizeof(r->server.ip));
	return ares_init_options(&e->channel, &options,
				 ARES_OPT_FLAGS | ARES_OPT_EDNSPSZ | ARES_OPT_TIMEOUTMS |
					 ARES_OPT_TRIES | ARES_OPT_LOOKUPS | ARES_OPT_RESOLVCONF |
					 ARES_OPT_SOCK_STATE_CB) == ARES_SUCCESS &&
	       ares_set_servers_ports(e->channel, &server) == ARES_SUCCESS;
}

struct kith_dns_exchange *kith_dns_exchange_start(struct ev_loop *loop,
						  const struct kith_dns_request *request)
{
	struct kith_dns_exchange *e = malloc(sizeof(*e));
	uint8_t query[KITH_DNS_UPSTREAM_MAX];

	if (e == NULL || ares_library_init(ARES_LIB_INIT_ALL) != ARES_SUCCESS) {
		free(e);
		return NULL;
	}
	*e = (struct kith_dns_exchange){.loop = loop, .request = *request, .status = ARES_ETIMEOUT};
	for (ev_io *io = e->sockets; io < e->sockets + SOCKETS_MAX; io++) {
		ev_io_init(io, on_socket, -1, 0);
		io->data = e;
	}
	ev_timer_init(&e->done, on_done, request->timeout_s, 0.);
	ev_set_priority(&e->done,
			EV_MINPRI); /* after a stall, an answer that has arrived comes first */
	e->done.data = e;
	if (!open_channel(e)) {
		kith_dns_exchange_free(&e);
		return NULL;
	}
	ev_now_update(loop);
	ev_timer_start(loop, &e->done);
	memcpy(query, request->query.p, request->query.len);
	kith_clock_entropy(query, 2); /* older c-ares sends the id as it is */
	ares_send(e->channel, query, (int)request->query.len, on_result, e);
	return e;
}

void kith_dns_exchange_free(struct kith_dns_exchange **exchange)
{
	struct kith_dns_exchange *e = *exchange;

	if (e == NULL)
		return;
	if (e->channel != NULL)
		ares_destroy(e->channel);
	ares_library_cleanup();
	ev_timer_stop(e->loop, &e->done);
	for (size_t i = 0; i < SOCKETS_MAX; i++)
		ev_io_stop(e->loop, &e->sockets[i]);
	free(e->answer);
	free(e);
	*exchange = NULL;
}
