/* SPDX-License-Identifier: ISC */
/* host/sockets.h: opens a UDP socket and a TCP listener on one port. No socket blocks. */
#ifndef KITH_HOST_SOCKETS_H
#define KITH_HOST_SOCKETS_H

#include "host/selector.h"

enum { KITH_LISTENS_MAX = 4 }; /* configured addresses; [::] opens two */

struct kith_listen {
	struct kith_addr addr; /* as bound, with its port */
	int udp, tcp;	       /* owned */
};

struct kith_listens {
	struct kith_listen all[2 * KITH_LISTENS_MAX];
	size_t count;

	/* The rest is for gossip on an interface or a subnet; see host/rebind.h. */
	struct kith_selector patterns[2 * KITH_LISTENS_MAX]; /* zeros for a fixed address */
	/* Follows the opening of a slot, and precedes its close. Returns false with errno. */
	bool (*watch)(void *ctx, size_t slot, bool is_open);
	void *ctx;
	int error; /* why `refused` could not be opened, or 0 */
	struct kith_addr refused;
	bool is_dry_run; /* slots get addresses, but no sockets */
	bool is_muted;	 /* the member waits for a matching address, and must not talk to peers */
};

/* How to open the sockets of one protocol. Both functions set errno on failure. */
struct kith_socket_use {
	int (*bind)(const struct kith_addr *a, int type);
	bool (*udp_options)(int fd, const struct kith_addr *a); /* NULL: TCP only */
};

/* Makes a socket of a's family send from a public IPv6 address, not a temporary one (RFC 5014). */
void kith_socket_prefer_public(int fd, const struct kith_addr *a);
/* Returns a bound SOCK_STREAM or SOCK_DGRAM socket, or -1. */
int kith_socket_bind(const struct kith_addr *a, int type);
/* The same for an address that this host may get only later. */
int kith_socket_bind_early(const struct kith_addr *a, int type);
/* Sets the source address of a socket that is about to connect. The port is ignored. */
bool kith_socket_send_from(int fd, const struct kith_addr *a);
bool kith_socket_gossip_options(int fd, const struct kith_addr *a);
bool kith_socket_set(int fd, int level, int name, int value);

/* Adds the sockets of one address. [::] also opens 0.0.0.0, and *missing names a family that this
 * host lacks, or is NULL. Returns 0 or an errno value. */
int kith_listens_add(struct kith_listens *l, struct kith_addr a, const struct kith_socket_use *use,
		     const char **missing);
/* Returns "; " and advice for that errno value, or "". */
const char *kith_listen_cure(int error);
void kith_listens_close(struct kith_listens *l);

/* Limits TCP packets to 1280 bytes, like datagrams, so that an MTU black hole does no harm. */
void kith_tcp_short_segments(int fd);
/* Begins a connection, and returns its socket, or -1 with errno. `set_options` may be NULL. */
int kith_tcp_connect(const struct kith_addr *to, void (*set_options)(int fd));
/* The same for a connection that only tests a port. A prompt close sends a reset in place of the
 * handshake's last packet, so the server sees no client. MySQL and MariaDB block a host that connects
 * and never logs in. */
int kith_tcp_test(const struct kith_addr *to);
/* Returns 0 or the errno of a connection whose socket has become writable. If nothing listens on a local
 * port, the kernel may connect the socket to itself. That counts as refused; close() frees the port. */
int kith_tcp_result(int fd);
/* Sends an empty datagram from a new connected socket, and returns that socket, or -1 with errno. */
int kith_udp_test(const struct kith_addr *to);
/* Makes fd a listener with short segments and returns it, or closes it and returns -1 with errno.
 * fd may be -1. */
int kith_socket_listen(int fd);

#endif
