/* SPDX-License-Identifier: ISC */
#include "daemon/net/control.h"
#include "base/addr.h"
#include "base/list.h"
#include "daemon/net/accept.h"
#include "daemon/net/keepalive.h"
#include "daemon/net/held.h"
#include "daemon/net/listen.h"
#include "daemon/net/local.h"
#include "daemon/net/refused.h"
#include "host/clock.h"
#include "host/sockaddr.h"
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_ROOM = 16 * 1024 };

struct client {
	ev_io io;
	struct kith_link link;
	struct kith_control *control;
	struct kith_rpc_conn *conn;
	bool is_blocked; /* the socket takes no more for now */
};

struct kith_control {
	struct kith_host *host; /* borrowed, as is rpc */
	struct kith_rpc *rpc;
	struct kith_link clients;
	const struct kith_grants *grants; /* borrowed; NULL: there is no application socket */
	struct kith_accept local, tcp, app;
	bool has_local, has_tcp;
	struct kith_refused refused;
};

struct kith_rpc_time kith_control_time(void)
{
	return (struct kith_rpc_time){kith_clock_now(), kith_clock_unix_ms()};
}

struct kith_rpc_caller kith_control_caller(int fd)
{
	struct kith_rpc_caller caller = {.addr = kith_sockaddr_peer(fd)};
	struct ucred peer;
	socklen_t len = sizeof peer;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 && peer.uid != (uid_t)-1 &&
	    caller.addr.family == 0)
		caller = (struct kith_rpc_caller){
			.has_uid = true, .uid = peer.uid, .pid = (uint32_t)peer.pid, .fd = fd};
	return caller;
}

/* --- clients --------------------------------------------------------------------------------- */

static void destroy(struct client *c)
{
	ev_io_stop(c->control->host->loop, &c->io);
	close(c->io.fd);
	kith_rpc_close(&c->conn, kith_control_time());
	kith_list_remove(&c->link);
	free(c);
}

static void listen_for(struct client *c, int events)
{
	struct ev_loop *loop = c->control->host->loop;

	if ((c->io.events & (EV_READ | EV_WRITE)) == events &&
	    ev_is_active(&c->io) == (events != 0))
		return;
	ev_io_stop(loop, &c->io);
	ev_io_set(&c->io, c->io.fd, events);
	if (events != 0)
		ev_io_start(loop, &c->io);
}

/* Writes what the socket takes, then asks the loop for what is needed next. */
static void flush(struct client *c)
{
	const uint8_t *p;
	size_t len;

	c->is_blocked = false;
	while ((len = kith_rpc_output(c->conn, &p)) > 0) {
		ssize_t n = send(c->io.fd, p, len, MSG_NOSIGNAL);

		if (n >= 0) {
			kith_rpc_consume(c->conn, kith_control_time(), (size_t)n);
		} else if (errno == EAGAIN) {
			c->is_blocked = true;
			break;
		} else if (errno != EINTR) {
			destroy(c);
			return;
		}
	}
	if (!c->is_blocked && kith_rpc_is_closed(c->conn)) {
		destroy(c);
		return;
	}
	listen_for(c, (c->is_blocked ? EV_WRITE : 0) |
			      (kith_rpc_wants_input(c->conn) ? EV_READ : 0));
}

static void read_some(struct client *c)
{
	uint8_t buf[READ_ROOM];
	ssize_t n = recv(c->io.fd, buf, sizeof buf, 0);

	if (n > 0)
		kith_rpc_input(c->conn, kith_control_time(), buf, (size_t)n);
	else if (n == 0)
		kith_rpc_eof(c->conn, kith_control_time());
	else if (errno != EAGAIN && errno != EINTR)
		destroy(c);
}

static void on_event(struct ev_loop *, ev_io *io, int events)
{
	struct client *c = io->data;

	/* A broken connection shows as both; a write finds out without harming unread requests. */
	if (events & EV_WRITE)
		flush(c);
	else if (events & EV_READ)
		read_some(c);
}

static void add(struct kith_control *control, int fd, enum kith_rpc_kind kind, enum kith_access access)
{
	const struct kith_rpc_caller caller = kith_control_caller(fd);
	struct client *c = calloc(1, sizeof *c);

	if (c == NULL) {
		close(fd);
		return;
	}
	c->control = control;
	kith_rpc_set_descriptors(control->rpc, (uint32_t)getdtablesize());
	c->conn = access == KITH_ACCESS_FULL
			  ? kith_rpc_open(control->rpc, kith_control_time(), kind, c)
			  : kith_rpc_open_limited(control->rpc, kith_control_time(), access, caller.uid, c);
	if (c->conn == NULL) {
		kith_refused_add(&control->refused, control->host->loop, fd,
				 kith_rpc_refusal(control->rpc));
		free(c);
		return;
	}
	kith_rpc_set_caller(c->conn, caller);
	ev_io_init(&c->io, on_event, fd, EV_READ);
	c->io.data = c;
	kith_list_append(&control->clients, &c->link);
	ev_io_start(control->host->loop, &c->io);
}

static void on_local(void *ctx, int fd)
{
	struct kith_control *control = ctx;
	struct ucred who = {.pid = -1};
	socklen_t len = sizeof who;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len) == 0)
		kith_log(control->host->log, CONTROL_CONNECT, kith_f_number("pid", who.pid),
			 kith_f_number("uid", who.uid), kith_f_number("gid", who.gid));
	add(control, fd, KITH_RPC_UNIX, KITH_ACCESS_FULL);
}

static void on_app(void *ctx, int fd)
{
	struct kith_control *control = ctx;

	add(control, fd, KITH_RPC_UNIX, kith_grants_access(control->grants, fd));
}

static void on_tcp(void *ctx, int fd)
{
	kith_keepalive_start(fd);
	add(ctx, fd, KITH_RPC_TCP, KITH_ACCESS_FULL);
}

void kith_control_flush(struct kith_control *control)
{
	struct kith_rpc_conn *conn;

	while ((conn = kith_rpc_ready(control->rpc)) != NULL)
		flush(kith_rpc_user(conn));
}

bool kith_control_is_flushed(const struct kith_control *control)
{
	return kith_rpc_is_idle(control->rpc);
}

struct kith_control *kith_control_new(struct kith_host *host, struct kith_rpc *rpc,
				      const struct kith_control_sockets *s)
{
	struct kith_control *c = calloc(1, sizeof *c);

	if (c == NULL)
		return NULL;
	c->host = host;
	c->rpc = rpc;
	kith_list_init(&c->clients);
	c->has_local = s->local >= 0;
	c->has_tcp = s->tcp >= 0;
	if (c->has_local)
		kith_accept_start(&c->local, host, s->local, on_local, c);
	c->local.is_control = true;
	if (c->has_tcp)
		kith_accept_start(&c->tcp, host, s->tcp, on_tcp, c);
	c->grants = s->app_path[0] != '\0' ? &s->grants : NULL;
	if (c->grants != NULL)
		kith_accept_start(&c->app, host, s->app, on_app, c);
	return c;
}

void kith_control_free(struct kith_control **control)
{
	struct kith_control *c = *control;

	if (c == NULL)
		return;
	if (c->has_local)
		kith_accept_stop(&c->local);
	if (c->has_tcp)
		kith_accept_stop(&c->tcp);
	if (c->grants != NULL)
		kith_accept_stop(&c->app);
	kith_refused_fini(&c->refused, c->host->loop);
	while (!kith_list_is_empty(&c->clients))
		destroy(KITH_CONTAINER(c->clients.next, struct client, link));
	free(c);
	*control = NULL;
}

/* --- listening ------------------------------------------------------------------------------- */

static int open_tcp(struct kith_control_sockets *s, const struct kith_conf *c, struct kith_report *r)
{
	if (!kith_conf_is_set(c, KITH_OPTION_RPC_LISTEN))
		return 0;
	s->addr = kith_option_addr(&kith_options[KITH_OPTION_RPC_LISTEN],
				   kith_conf_text(c, KITH_OPTION_RPC_LISTEN));
	s->tcp = kith_listen_tcp(&s->addr);
	if (s->tcp >= 0) {
		kith_held_add(s->tcp);
		return 0;
	}
	kith_conf_blame(c, KITH_OPTION_RPC_LISTEN, 0, r, "cannot listen there: %s", strerror(errno));
	return errno == EACCES ? 77 : 71;
}

static bool is_own_socket(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISSOCK(st.st_mode) && st.st_uid == geteuid();
}

/* This is a socket of its own, so that the control socket keeps its mode and its backlog. */
static int open_app(struct kith_control_sockets *s, const struct kith_conf *c, struct kith_report *r)
{
	const char *control = kith_conf_text(c, KITH_OPTION_CONTROL_SOCKET);
	char path[sizeof s->app_path];
	int code;

	if (!kith_grants_read(&s->grants, c))
		return 0;
	if (!kith_app_socket(control, path, sizeof path)) {
		kith_report_add(r, control, 0,
				"the path of the application socket would exceed %zu characters; choose a "
				"shorter one with --socket", sizeof path - 1);
		return 78;
	}
	if (!is_own_socket(path) && kith_local_refuses(path)) {
		kith_report_add(r, path, 0,
				"this file is not a socket of kithd's user; remove it, or choose another "
				"path with --socket");
		return 77;
	}
	code = kith_local_open(&s->app, path, c, r);
	if (code != 0)
		return code;
	memcpy(s->app_path, path, sizeof path);
	if (kith_held_is_activated(s->app) || chmod(path, 0666) == 0)
		return 0;
	kith_report_add(r, path, 0, "cannot open the socket to all users: %s; remove it", strerror(errno));
	return 77;
}

/* Clients would take the socket of an earlier configuration for that of a kithd that is down. */
static void remove_unused_app(const struct kith_control_sockets *s)
{
	char path[sizeof s->app_path];

	if (s->app_path[0] != '\0' || !kith_app_socket(s->path, path, sizeof path) || !is_own_socket(path))
		return;
	kith_held_discard_unix(path);
	if (kith_local_refuses(path))
		(void)unlink(path);
}

int kith_control_open(struct kith_control_sockets *s, const struct kith_conf *c, struct kith_report *r)
{
	const char *path = kith_conf_text(c, KITH_OPTION_CONTROL_SOCKET);
	int code;

	*s = (struct kith_control_sockets){.local = -1, .tcp = -1};
	/* An application that finds only the control socket concludes that it has no access. So that
	 * socket must not exist, even from a crash, until the application socket is ready. */
	if (is_own_socket(path) && kith_local_refuses(path))
		(void)unlink(path);
	code = open_app(s, c, r);
	if (code == 0)
		code = kith_local_open(&s->local, path, c, r);
	if (code == 0) {
		snprintf(s->path, sizeof s->path, "%s", path);
		remove_unused_app(s);
		code = open_tcp(s, c, r);
	}
	if (code != 0)
		kith_control_close(s);
	return code;
}

void kith_control_close(struct kith_control_sockets *s)
{
	kith_local_close(&s->local, s->path);
	if (s->app_path[0] != '\0')
		kith_local_close(&s->app, s->app_path);
	if (s->tcp >= 0)
		close(s->tcp);
	*s = (struct kith_control_sockets){.local = -1, .tcp = -1};
}
