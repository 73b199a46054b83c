/* SPDX-License-Identifier: ISC */
#include "daemon/net/http.h"
#include "base/addr.h"
#include "base/list.h"
#include "base/mem.h"
#include "daemon/net/accept.h"
#include "daemon/net/control.h"
#include "daemon/net/http_admit.h"
#include "daemon/net/http_head.h"
#include "daemon/net/keepalive.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include "front/consul/consul.h"
#include "codec/limits.h"
#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	/* Holds the request head, a parsed copy of its cookies, 64 bytes for each header, cookie and
	 * argument, and the response head. The library wipes all of it after each answer, so all of it
	 * is resident on a reused connection. 20 KiB is too small for 8 KB in 30 cookies. */
	MEMORY_OF_ONE = 24 << 10,
	HELD_MAX = 64 << 20 /* bytes of answers that their clients have not read */
};

/* From one answer to the end of the next must take no longer, but for the time that we take ourselves: so
 * nobody keeps a connection by sending, or reading, a byte now and then. */
static const kith_us patience = 60 * KITH_SECOND;
static const double look_s = 5.;

/* A connected socket. */
struct client {
	struct kith_link link;
	struct kith_addr addr; /* family 0: the unix socket */
	struct kith_httpd_peer *peer;
	int fd;
	kith_us since;         /* when its patience began */
	struct exchange *asleep; /* NULL: it does not wait for us */
	struct exchange *last;   /* NULL: the library has told its end */
	bool is_page;          /* it came through the page socket */
	bool is_watched;       /* its socket is in the set of hang-ups, which tells of each sleep once */
};

/* A request, until its answer is sent. */
struct exchange {
	struct kith_link link; /* among those that wait for an answer */
	struct kith_httpd *h;
	struct client *client;
	struct MHD_Connection *mhd;
	struct kith_http_call *call;
	struct kith_buf body;
	bool has_begun, is_routed, is_gone, is_sending, is_stream;
	bool is_session; /* its client need not read, so no limit on unread answers applies */
	ev_timer keepalive; /* runs during a session over TCP */
	size_t unsent; /* bytes of a stream's current part */
	size_t held; /* bytes of its answer, until that is sent or given up */
	char target[]; /* as it came: names in it may hold slashes */
};

struct kith_httpd {
	struct kith_host *host; /* borrowed */
	struct kith_http *http;
	struct MHD_Daemon *mhd;
	struct kith_accept listeners[3 + 2 * KITH_LISTENS_MAX];
	size_t listener_count;
	const struct kith_grants *grants; /* borrowed */
	struct kith_httpd_peers peers;
	struct kith_httpd_peer *arriving; /* of the connection that is being added */
	bool is_page_arriving;
	struct kith_link clients; /* whom we wait for, the longest first */
	struct kith_link waiting; /* the exchanges of the clients that wait for us */
	int hangups;              /* an epoll set of their sockets, at which the library does not look */
	ev_io hung_up;
	uint32_t sending;
	size_t held; /* by all answers under way */
	bool is_stopping; /* no request is taken any more */
	int unread;       /* targets without a request, in this turn of the library */
	ev_io ready;    /* the library's own set of sockets */
	ev_timer again; /* when it wants to be run without */
	ev_timer look;  /* for who takes too long; only while there is anybody */
};

/* --- the library ----------------------------------------------------------------------------- */

/* It is run when one of its sockets is ready, and when it says so: it wakes nobody by itself. */
static void run(struct kith_httpd *h)
{
	MHD_UNSIGNED_LONG_LONG ms;

	/* One that it has no memory for is closed in the turn after, for which it does not ask. */
	do {
		h->unread = 0;
		(void)MHD_run(h->mhd);
	} while (h->unread > 0);
	ev_timer_stop(h->host->loop, &h->again);
	if (MHD_get_timeout(h->mhd, &ms) != MHD_YES)
		return;
	ev_timer_set(&h->again, (double)ms / 1000., 0.);
	ev_timer_start(h->host->loop, &h->again);
}

static void on_ready(struct ev_loop *, ev_io *io, int)
{
	run(io->data);
}

static void on_again(struct ev_loop *, ev_timer *timer, int)
{
	run(timer->data);
}

/* --- patience -------------------------------------------------------------------------------- */

static void start_patience(struct kith_httpd *h, struct client *client)
{
	client->since = kith_clock_now();
	kith_list_remove(&client->link);
	kith_list_append(&h->clients, &client->link);
	if (!ev_is_active(&h->look))
		ev_timer_again(h->host->loop, &h->look);
}

static void on_look(struct ev_loop *loop, ev_timer *timer, int)
{
	struct kith_httpd *h = timer->data;

	while (!kith_list_is_empty(&h->clients)) {
		struct client *first = KITH_CONTAINER(h->clients.next, struct client, link);

		if (kith_clock_now() - first->since < patience)
			return;
		start_patience(h, first);
		if (first->last != NULL && first->last->is_session)
			continue;
		h->host->limits.http_idle++;
		(void)shutdown(first->fd, SHUT_RDWR); /* which the library notices */
	}
	ev_timer_stop(loop, timer);
}

/* --- answers --------------------------------------------------------------------------------- */

static void hold(struct exchange *e, size_t len)
{
	e->h->held += len - e->held;
	e->client->peer->unread_bytes += len - e->held;
	e->held = len;
}

/* An answer stays in memory until it is read. The peer with the most unread bytes loses its oldest. */
static void make_room(struct kith_httpd *h, size_t len)
{
	const struct kith_httpd_peer *slowest;
	struct kith_link *link = &h->clients;

	while (h->held + len > HELD_MAX && (slowest = kith_httpd_slowest(&h->peers)) != NULL &&
	       (link = link->next) != &h->clients) {
		struct client *client = KITH_CONTAINER(link, struct client, link);

		if (client->peer != slowest || client->last == NULL || client->last->held == 0)
			continue;
		h->host->limits.http_unread++;
		(void)shutdown(client->fd, SHUT_RDWR);
		hold(client->last, 0);
		link = &h->clients;
	}
}

/* --- waiting --------------------------------------------------------------------------------- */

static void wake(struct exchange *e)
{
	kith_list_remove(&e->link);
	e->client->asleep = NULL;
	start_patience(e->h, e->client);
	MHD_resume_connection(e->mhd);
}

static void end_call(struct exchange *e)
{
	if (e->call != NULL)
		kith_change_end_session(&e->call->r, kith_clock_now());
	kith_http_close(&e->call);
}

static void watch_hangup(const struct kith_httpd *h, struct client *client)
{
	struct epoll_event hangup = {.events = EPOLLRDHUP | EPOLLONESHOT, .data.ptr = client};

	client->is_watched = epoll_ctl(h->hangups, client->is_watched ? EPOLL_CTL_MOD : EPOLL_CTL_ADD,
				       client->fd, &hangup) == 0;
}

/* A client that has only ended its request still gets an answer that needs nothing but work. */
static void on_hung_up(struct ev_loop *, ev_io *io, int)
{
	struct kith_httpd *h = io->data;
	struct epoll_event gone[64];
	const int n = epoll_wait(io->fd, gone, sizeof gone / sizeof *gone, 0);

	for (int i = 0; i < n; i++) {
		struct exchange *e = ((struct client *)gone[i].data.ptr)->asleep;

		if (e == NULL)
			continue; /* the library sees to it */
		if (gone[i].events == EPOLLRDHUP && kith_http_is_at_work(e->call)) {
			watch_hangup(h, e->client);
			continue;
		}
		end_call(e);
		e->is_gone = true;
		wake(e);
	}
	run(h);
}

/* Who hangs up is noticed, and who asks ahead is not: that can wait. */
static enum MHD_Result sleep_on(struct exchange *e)
{
	struct client *client = e->client;

	MHD_suspend_connection(e->mhd);
	client->asleep = e;
	kith_list_remove(&client->link);
	watch_hangup(e->h, client);
	kith_list_append(&e->h->waiting, &e->link);
	return MHD_YES;
}

/* --- sending --------------------------------------------------------------------------------- */

/* The library calls this whenever the client can take more of a stream. */
static ssize_t read_stream(void *cls, uint64_t, char *out, size_t room)
{
	struct exchange *e = cls;
	const size_t len = e->unsent < room ? e->unsent : room;

	if (e->client->asleep != NULL)
		return 0;
	if (e->is_gone || e->h->is_stopping || !kith_http_is_stream(e->call))
		return MHD_CONTENT_READER_END_OF_STREAM;
	memcpy(out, e->call->body.p + e->call->body.len - e->unsent, len);
	if (e->unsent == 0) {
		hold(e, 0);
		kith_http_continue(e->call, kith_clock_now());
		(void)sleep_on(e);
	}
	e->unsent -= len;
	return (ssize_t)len;
}

static void hold_body(struct exchange *e)
{
	e->unsent = e->call->body.len;
	make_room(e->h, e->unsent);
	hold(e, e->is_session ? 0 : e->unsent);
}

static enum MHD_Result answer(struct exchange *e)
{
	struct kith_http_call *c = e->call;
	struct MHD_Response *r;
	enum MHD_Result result;

	kith_httpd_log_denial(&e->h->peers, &e->client->addr, e->call->status);
	e->is_stream = kith_http_is_stream(c);
	e->is_session = e->is_stream && c->r.has_session;
	if (e->is_session && e->client->addr.family != 0)
		kith_keepalive_watch(e->h->host->loop, &e->keepalive, &e->client->fd);
	r = e->is_stream ? MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 1024, read_stream, e, NULL)
			 : MHD_create_response_from_buffer(c->body.len, c->body.p, MHD_RESPMEM_MUST_FREE);
	if (r == NULL)
		return MHD_NO;
	hold_body(e);
	kith_httpd_write_headers(r, c);
	/* The clients of kith.watch must have a change before this answer confirms it. */
	if (e->h->host->control != NULL)
		kith_control_flush(e->h->host->control);
	result = MHD_queue_response(e->mhd, c->status, r);
	MHD_destroy_response(r);
	if (e->is_stream)
		return result;
	/* The library frees the body with free(), as kith_alloc_libc would. */
	c->body = (struct kith_buf){.alloc = c->body.alloc, .max = c->body.max};
	kith_http_close(&e->call);
	e->is_sending = result == MHD_YES;
	e->h->sending += e->is_sending;
	return result;
}

/* --- requests -------------------------------------------------------------------------------- */

static enum MHD_Result ask(struct exchange *e, const char *method)
{
	struct kith_http_asked asked = {
		.from = kith_httpd_from(e->h->host, &e->client->addr, e->client->is_page),
		.access = e->client->peer->access,
		.method = method,
		.target = e->target,
		.caller = strcmp(method, "GET") != 0 ? kith_control_caller(e->client->fd)
						     : e->client->peer->caller,
		.body = {e->body.p, e->body.len},
	};

	kith_httpd_read_headers(e->mhd, &asked);
	e->is_routed = true;
	e->call = kith_http_ask(e->h->http, kith_control_time(), &asked, e);
	if (e->call == NULL)
		return MHD_NO;
	return e->call->status != 0 ? answer(e) : sleep_on(e);
}

/* The library calls this once for the headers, once for each piece of a body, at its end, and again after a
 * sleep. */
static enum MHD_Result on_request(void *, struct MHD_Connection *, const char *,
				  const char *method, const char *version, const char *data, size_t *len,
				  void **context)
{
	struct exchange *e = *context;

	if (e == NULL || e->is_gone || e->h->is_stopping)
		return MHD_NO;
	if (!e->has_begun) {
		e->has_begun = true;
		e->h->unread--;
		return kith_httpd_check_head(e->mhd, version);
	}
	if (*len > 0) {
		kith_buf_add(&e->body, data, *len);
		*len = 0;
		return MHD_YES;
	}
	/* Unless it waited for our word, an answer before the end of its body would be lost with the
	 * connection. One without an end meets our patience. */
	if (e->body.bad)
		return kith_httpd_refuse_body(e->mhd);
	return e->call != NULL ? answer(e) : ask(e, method);
}

static struct client *client_of(struct MHD_Connection *mhd)
{
	return MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static void *on_target(void *cls, const char *target, struct MHD_Connection *mhd)
{
	const size_t size = strlen(target) + 1;
	struct client *client = client_of(mhd);
	struct exchange *e = client != NULL ? calloc(1, sizeof *e + size) : NULL;

	if (e != NULL)
		memcpy(e->target, target, size);
	kith_httpd_hide_arguments(target);
	if (e == NULL)
		return NULL;
	client->last = e;
	e->h = cls;
	e->h->unread++;
	e->client = client;
	e->mhd = mhd;
	kith_buf_init(&e->body, &kith_alloc_libc, KITH_HTTP_BODY_MAX);
	return e;
}

static void drop(struct exchange *e)
{
	if (e == NULL)
		return;
	e->h->host->limits.http_unrouted += !e->is_routed;
	hold(e, 0);
	ev_timer_stop(e->h->host->loop, &e->keepalive);
	end_call(e);
	kith_buf_fini(&e->body);
	free(e);
}

static void on_completed(void *, struct MHD_Connection *, void **context,
			 enum MHD_RequestTerminationCode)
{
	struct exchange *e = *context;

	if (e == NULL)
		return;
	e->h->sending -= e->is_sending;
	start_patience(e->h, e->client);
	e->client->last = NULL;
	drop(e);
	*context = NULL;
}

/* --- connections ----------------------------------------------------------------------------- */

/* Takes over the socket. The library calls on_connection() by the end of its next run. */
static void add(struct kith_httpd *h, int fd, enum kith_access access, bool is_page)
{
	struct sockaddr_storage from = {0};
	socklen_t len = sizeof from;

	if (getpeername(fd, (struct sockaddr *)&from, &len) != 0) {
		close(fd);
		return;
	}
	h->is_page_arriving = is_page;
	h->arriving = kith_httpd_admit(&h->peers, fd, access);
	if (h->arriving != NULL && MHD_add_connection(h->mhd, fd, (struct sockaddr *)&from, len) == MHD_YES)
		run(h);
	kith_httpd_release(h->arriving);
	h->arriving = NULL;
}

static void on_connected(void *ctx, int fd)
{
	add(ctx, fd, KITH_ACCESS_FULL, false);
}

/* Its clients count as the operator's connections. http_gate.c limits their rights. */
static void on_page(void *ctx, int fd)
{
	add(ctx, fd, KITH_ACCESS_FULL, true);
}

static void on_application(void *ctx, int fd)
{
	struct kith_httpd *h = ctx;

	add(h, fd, kith_grants_access(h->grants, fd), false);
}

/* Of a client that finds no memory the context is NULL, and it is not served. */
static void on_connection(void *cls, struct MHD_Connection *mhd, void **context,
			  enum MHD_ConnectionNotificationCode what)
{
	struct kith_httpd *h = cls;
	struct client *client = *context;

	if (what == MHD_CONNECTION_NOTIFY_STARTED) {
		const struct sockaddr *from =
			MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;

		*context = client = h->arriving != NULL ? calloc(1, sizeof *client) : NULL;
		if (client == NULL)
			return;
		if (from->sa_family != AF_UNIX)
			client->addr =
				kith_sockaddr_read((const struct sockaddr_storage *)(const void *)from);
		client->fd = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
		client->peer = h->arriving;
		client->is_page = h->is_page_arriving;
		h->arriving = NULL;
		start_patience(h, client);
	} else if (client != NULL) {
		/* To close the socket does not do: a check that is being started may hold it, too. */
		if (client->is_watched)
			(void)epoll_ctl(h->hangups, EPOLL_CTL_DEL, client->fd, NULL);
		kith_list_remove(&client->link);
		drop(client->last); /* of one that it has no memory for it tells no end */
		kith_httpd_release(client->peer);
		free(client);
	}
}

/* --- turns of the loop ----------------------------------------------------------------------- */

bool kith_httpd_flush(struct kith_httpd *h)
{
	struct kith_http_call *c;
	bool has_news = false, has_emptied;

	if (h == NULL)
		return false;
	has_emptied = kith_http_tick(h->http, kith_control_time());
	for (; (c = kith_http_ready(h->http)) != NULL; has_news = true) {
		struct exchange *e = c->user;

		if (e->client->asleep == NULL)
			continue; /* the first part of a stream is already under way */
		if (e->is_stream)
			hold_body(e);
		wake(e);
	}
	if (has_news)
		run(h);
	return has_emptied;
}

kith_us kith_httpd_deadline(const struct kith_httpd *h)
{
	return h != NULL ? kith_http_deadline(h->http) : KITH_NEVER;
}

bool kith_httpd_is_flushed(const struct kith_httpd *h)
{
	return h == NULL || (h->sending == 0 && !kith_http_has_long_answer(h->http));
}

/* --- life ------------------------------------------------------------------------------------ */

static struct MHD_Daemon *start_library(struct kith_httpd *h)
{
	return MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME, 0,
				NULL, NULL, on_request, h, MHD_OPTION_URI_LOG_CALLBACK, on_target, h,
				MHD_OPTION_NOTIFY_COMPLETED, on_completed, h, MHD_OPTION_NOTIFY_CONNECTION,
				on_connection, h, MHD_OPTION_CONNECTION_LIMIT, 3u * KITH_HTTPD_CONNECTIONS,
				MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)MEMORY_OF_ONE, MHD_OPTION_END);
}

static void start_sockets(struct kith_httpd *h, const struct kith_http_sockets *s)
{
	const int fd = MHD_get_daemon_info(h->mhd, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;

	ev_io_init(&h->ready, on_ready, fd, EV_READ);
	ev_io_init(&h->hung_up, on_hung_up, h->hangups, EV_READ);
	ev_init(&h->again, on_again);
	ev_init(&h->look, on_look);
	h->look.repeat = look_s;
	h->ready.data = h->hung_up.data = h->again.data = h->look.data = h;
	ev_io_start(h->host->loop, &h->ready);
	ev_io_start(h->host->loop, &h->hung_up);
	h->grants = &s->grants;
	if (s->local >= 0)
		kith_accept_start(&h->listeners[h->listener_count++], h->host, s->local, on_connected, h);
	if (s->has_page)
		kith_accept_start(&h->listeners[h->listener_count++], h->host, s->page, on_page, h);
	if (s->has_app)
		kith_accept_start(&h->listeners[h->listener_count++], h->host, s->app, on_application, h);
	for (size_t i = 0; i < s->tcp.count; i++) {
		kith_accept_start(&h->listeners[h->listener_count++], h->host, s->tcp.all[i].tcp,
				  on_connected, h);
		kith_log(h->host->log, HTTP_LISTEN, kith_f_addr("addr", &s->tcp.all[i].addr));
	}
}

int kith_httpd_start(struct kith_httpd **out, struct kith_host *host, const struct kith_http_sockets *s,
		     const struct kith_http_host *lent)
{
	struct kith_httpd *h = calloc(1, sizeof *h);

	*out = h;
	if (h == NULL)
		return KITH_ENOMEM;
	h->host = host;
	kith_list_init(&h->clients);
	kith_httpd_peers_init(&h->peers, host);
	kith_list_init(&h->waiting);
	h->hangups = epoll_create1(EPOLL_CLOEXEC);
	if (h->hangups < 0 || kith_http_new(&h->http, lent, kith_consul_tables) != 0 ||
	    (h->mhd = start_library(h)) == NULL) {
		kith_httpd_stop(out);
		return KITH_ENOMEM;
	}
	start_sockets(h, s);
	return 0;
}

static void stop_library(struct kith_httpd *h)
{
	for (size_t i = 0; i < h->listener_count; i++)
		kith_accept_stop(&h->listeners[i]);
	/* The library aborts when it is stopped while anybody sleeps, so no request that it reads now may
	 * begin to. */
	h->is_stopping = true;
	while (!kith_list_is_empty(&h->waiting))
		wake(KITH_CONTAINER(h->waiting.next, struct exchange, link));
	run(h);
	ev_io_stop(h->host->loop, &h->ready);
	ev_io_stop(h->host->loop, &h->hung_up);
	MHD_stop_daemon(h->mhd);
	ev_timer_stop(h->host->loop, &h->again);
	ev_timer_stop(h->host->loop, &h->look);
}

void kith_httpd_stop(struct kith_httpd **httpd)
{
	struct kith_httpd *h = *httpd;

	if (h == NULL)
		return;
	if (h->mhd != NULL)
		stop_library(h);
	kith_httpd_peers_fini(&h->peers);
	kith_http_free(&h->http);
	if (h->hangups >= 0)
		close(h->hangups);
	free(h);
	*httpd = NULL;
}

struct kith_http_counters kith_httpd_counted(const struct kith_httpd *h)
{
	return h != NULL ? kith_http_counted(h->http) : (struct kith_http_counters){0};
}
