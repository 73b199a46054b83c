/* SPDX-License-Identifier: ISC */
#include "daemon/net/http_admit.h"
#include "daemon/config/networks.h"
#include "base/addr.h"
#include "daemon/net/control.h"
#include "daemon/net/descriptors.h"
#include "host/clock.h"
#include "front/http/http.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { CONNECTIONS_OF_HOST = 200 }; /* as many as Consul takes */

static const double linger_s = 2.;

/* Answers without waiting for the request, so that a refused client holds no connection. */
static void refuse(int fd, const char *status, const char *code, const char *message,
		   const char *hint)
{
	char body[300], answer[500];
	const int body_len = snprintf(body, sizeof(body),
				      "{\"v\":1,\"ok\":false,\"error\":{\"code\":\"%s\","
				      "\"message\":\"%s\",\"hint\":\"%s\"}}",
				      code, message, hint);
	const int len = snprintf(answer, sizeof(answer),
				 "HTTP/1.1 %s\r\nContent-Type: " KITH_HTTP_JSON "\r\n"
				 "Content-Length: %d\r\nConnection: close\r\n\r\n%s",
				 status, body_len, body);

	(void)send(fd, answer, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
	(void)shutdown(fd, SHUT_WR);
}

/* A write to a closed unix socket fails, and most clients then never read the refusal. So the
 * latest refused sockets stay open for a moment. This replaces the oldest. */
static void linger(struct kith_httpd_peers *peers, int fd)
{
	int *slot = &peers->refused[peers->next_refused++ % KITH_HTTPD_REFUSED_MAX];

	if (*slot >= 0)
		close(*slot);
	*slot = fd;
	ev_timer_again(peers->host->loop, &peers->linger);
}

void kith_httpd_peers_fini(struct kith_httpd_peers *peers)
{
	for (int i = 0; i < KITH_HTTPD_REFUSED_MAX; i++)
		linger(peers, -1);
	ev_timer_stop(peers->host->loop, &peers->linger);
}

static void on_linger_over(struct ev_loop *, ev_timer *timer, int)
{
	kith_httpd_peers_fini(timer->data);
}

void kith_httpd_peers_init(struct kith_httpd_peers *peers, struct kith_host *host)
{
	*peers = (struct kith_httpd_peers){.host = host};
	kith_list_init(&peers->all);
	memset(peers->refused, -1, sizeof(peers->refused));
	ev_timer_init(&peers->linger, on_linger_over, 0., linger_s);
	peers->linger.data = peers;
}

/* Returns false after it has refused the client. `open` counts the connections with the peer's
 * access, over a unix socket and over TCP. */
static bool fits(struct kith_host *host, int fd, const struct kith_httpd_peer *p,
		 const uint32_t open[2])
{
	static const char hint[] = "close idle connections";
	const bool is_app = p->access != KITH_ACCESS_FULL, is_tcp = p->caller.addr.family != 0;
	/* The rest of the descriptors is for checks, gossip and the control socket. */
	const uint32_t max = is_app ? kith_fds_of(KITH_FDS_HTTP_APPS, KITH_HTTPD_CONNECTIONS / 2)
				    : kith_fds_of(KITH_FDS_HTTP, UINT32_MAX);
	char message[80];

	if (p->access == KITH_ACCESS_NONE) {
		refuse(fd, "403 Forbidden", "not_allowed", "this user has no access to kithd",
		       "list a group of this user in control.read-group or control.app-group");
		return false;
	}
	if (is_app ? p->connections >= max / 4
		   : is_tcp && !kith_addr_is_loopback(&p->caller.addr) &&
			     p->connections >= CONNECTIONS_OF_HOST) {
		host->limits.http_user_connections += is_app;
		host->limits.http_host_connections += !is_app;
		(void)snprintf(message, sizeof(message),
			       "your %s already has %u connections to kithd",
			       is_app ? "user" : "host", p->connections);
		refuse(fd, "429 Too Many Requests", "refused", message, hint);
		return false;
	}
	/* TCP and the operator's socket each leave an eighth to the other. */
	if (open[is_tcp] >= KITH_HTTPD_CONNECTIONS || (!is_app && open[is_tcp] >= max - max / 8) ||
	    open[0] + open[1] >= max) {
		host->limits.http_connections++;
		refuse(fd, "503 Service Unavailable", "refused",
		       "kithd has too many HTTP connections", hint);
		return false;
	}
	return true;
}

static bool is_same_caller(const struct kith_rpc_caller *a, const struct kith_rpc_caller *b)
{
	return a->uid == b->uid && a->addr.family == b->addr.family &&
	       memcmp(a->addr.ip, b->addr.ip, sizeof(a->addr.ip)) == 0;
}

struct kith_httpd_peer *kith_httpd_admit(struct kith_httpd_peers *peers, int fd,
					 enum kith_access access)
{
	const struct kith_httpd_peer first = {.caller = kith_control_caller(fd), .access = access};
	struct kith_httpd_peer *peer = NULL;
	uint32_t open[2] = {0};

	for (struct kith_link *link = peers->all.next; link != &peers->all; link = link->next) {
		struct kith_httpd_peer *p = KITH_CONTAINER(link, struct kith_httpd_peer, link);

		if (p->access != access)
			continue;
		open[p->caller.addr.family != 0] += p->connections;
		if (is_same_caller(&p->caller, &first.caller))
			peer = p;
	}
	if (!fits(peers->host, fd, peer != NULL ? peer : &first, open)) {
		peer = NULL;
	} else if (peer == NULL && (peer = malloc(sizeof(*peer))) != NULL) {
		*peer = first;
		kith_list_append(&peers->all, &peer->link);
	}
	if (peer != NULL)
		peer->connections++;
	else if (access != KITH_ACCESS_FULL)
		linger(peers, fd);
	else
		close(fd);
	return peer;
}

void kith_httpd_release(struct kith_httpd_peer *peer)
{
	if (peer == NULL || --peer->connections > 0)
		return;
	kith_list_remove(&peer->link);
	free(peer);
}

const struct kith_httpd_peer *kith_httpd_slowest(struct kith_httpd_peers *peers)
{
	const struct kith_httpd_peer *slowest = NULL;

	for (struct kith_link *link = peers->all.next; link != &peers->all; link = link->next) {
		const struct kith_httpd_peer *p =
			KITH_CONTAINER(link, struct kith_httpd_peer, link);

		if (p->unread_bytes > (slowest != NULL ? slowest->unread_bytes : 0))
			slowest = p;
	}
	return slowest;
}

/* The target stays out of the log, because it can hold a token. */
void kith_httpd_log_denial(struct kith_httpd_peers *peers, const struct kith_addr *client,
			   unsigned status)
{
	if (client->family == 0 || (status != 401 && status != 403))
		return;
	peers->unlogged_denials++;
	if (kith_clock_now() < peers->next_denial_log)
		return;
	kith_log(peers->host->log, HTTP_DENIED, kith_f_addr("from", client),
		 kith_f_number("status", status), kith_f_number("count", peers->unlogged_denials));
	peers->unlogged_denials = 0;
	peers->next_denial_log = kith_clock_now() + 10 * KITH_SECOND;
}

enum kith_http_from kith_httpd_from(const struct kith_host *host, const struct kith_addr *a,
				    bool is_page)
{
	if (a->family == 0)
		return is_page ? KITH_HTTP_PAGE : KITH_HTTP_UNIX;
	if (kith_addr_is_loopback(a) && !host->monitors->limits_loopback)
		return KITH_HTTP_LOOPBACK;
	if (kith_networks_is_local(host->local_networks, a) ||
	    kith_networks_is_local(&host->monitors->networks, a))
		return KITH_HTTP_LOCAL;
	return KITH_HTTP_NETWORK;
}
