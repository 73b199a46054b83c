/* SPDX-License-Identifier: ISC */
/* daemon/net/http_admit.h: the limits on HTTP connections; see LIMITS in kith-api(7). */
#ifndef KITH_DAEMON_HTTP_ADMIT_H
#define KITH_DAEMON_HTTP_ADMIT_H

#include "base/list.h"
#include "daemon/runtime/host.h"
#include "api/state/host.h"
#include "front/http/http.h"
#include <ev.h>

enum {
	/* For each of TCP and the two unix sockets: enough for 5,000 blocking requests. */
	KITH_HTTPD_CONNECTIONS = 8192,
	KITH_HTTPD_REFUSED_MAX = 16
};

/* The connections of one address, or of one user with one access. */
struct kith_httpd_peer {
	struct kith_link link;
	struct kith_rpc_caller caller; /* addr.family is 0 on a unix socket */
	enum kith_access access;
	uint32_t connections;
	size_t unread_bytes; /* of answers */
};

struct kith_httpd_peers {
	kith_us next_denial_log;
	int64_t unlogged_denials;
	struct kith_host *host; /* borrowed */
	struct kith_link all;
	int refused[KITH_HTTPD_REFUSED_MAX]; /* sockets that wait to be closed, or -1 */
	unsigned next_refused;
	ev_timer linger;
};

void kith_httpd_peers_init(struct kith_httpd_peers *peers, struct kith_host *host);
/* All connections must have been released. */
void kith_httpd_peers_fini(struct kith_httpd_peers *peers);
/* Counts a new connection, and returns its peer. Returns NULL if the connection is refused: the
 * client then gets an error, and fd is no longer the caller's. */
struct kith_httpd_peer *kith_httpd_admit(struct kith_httpd_peers *peers, int fd,
					 enum kith_access access);
/* Ends one connection, and frees the peer with its last. Ignores NULL. */
void kith_httpd_release(struct kith_httpd_peer *peer);
/* Returns the peer with the most unread bytes, or NULL if no peer has any. */
const struct kith_httpd_peer *kith_httpd_slowest(struct kith_httpd_peers *peers);
/* Logs an answer of 401 or 403 to a TCP client, at most once in ten seconds for all clients. */
void kith_httpd_log_denial(struct kith_httpd_peers *peers, const struct kith_addr *client,
			   unsigned status);
/* Classifies a client by its address, which has no family on a unix socket. */
enum kith_http_from kith_httpd_from(const struct kith_host *host, const struct kith_addr *a,
				    bool is_page);

#endif
