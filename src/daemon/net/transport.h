/* SPDX-License-Identifier: ISC */
/* daemon/net/transport.h: runs host/udp.h and host/tcp.h on libev, through the injected fault. */
#ifndef KITH_DAEMON_TRANSPORT_H
#define KITH_DAEMON_TRANSPORT_H

#include "daemon/net/accept.h"
#include "host/tcp.h"
#include "host/udp.h"

/* Datagrams are read before all other input. */
enum { KITH_UDP_PRIORITY = 2 };

/* Starts as zeros. */
struct kith_transport {
	struct kith_host *host; /* borrowed */
	struct kith_udp *udp;	/* owned */
	struct kith_tcp *tcp;	/* owned */
	struct kith_loop_turn turn;
	const struct kith_listens *listens; /* borrowed; NULL until the start succeeds */
	ev_io datagrams[2 * KITH_LISTENS_MAX], spares[KITH_SPARES_MAX];
	struct kith_accept listeners[2 * KITH_LISTENS_MAX];
};

/* Borrows the host and the sockets. Returns false without memory. */
[[nodiscard]] bool kith_transport_start(struct kith_transport *t, struct kith_host *host,
					struct kith_listens *listens);
/* Cuts all connections. Also safe after a failed start, or without one. */
void kith_transport_stop(struct kith_transport *t);
/* Carries out a datagram or a stream's output. */
void kith_transport_output(struct kith_transport *t, const struct kith_out *out);

#endif
