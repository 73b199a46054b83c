/* SPDX-License-Identifier: ISC */
/* host/tcp.h: the limits, connection set-up and send queue of a node's streams. */
#ifndef KITH_HOST_TCP_H
#define KITH_HOST_TCP_H

#include <kith/kith.h>

enum {
	KITH_TCP_SLICE_BYTES =
		4 * 1024,	     /* read at a time, so that probes are answered in between */
	KITH_TCP_STREAMS_MAX = 1024, /* four times the node's bound for unauthenticated ones */
	KITH_TCP_FINISH_S = 10,	     /* after a close, for the peer to read the rest */
	KITH_TCP_LINGER_S = 2	     /* then for the peer's end of file */
};

/* Starts as zeros. len is 0 when all is sent. */
struct kith_tcp_queue {
	uint8_t *bytes; /* owned; [at, len) wait for the socket */
	uint32_t at, len, room;
};

/* Returns a socket that becomes writable when the attempt ends, or -1 and *failure. */
int kith_tcp_connect(const struct kith_addr *to, enum kith_stream_what *failure);
/* Returns KITH_STREAM_CONNECTED, _REFUSED or _FAILED. */
enum kith_stream_what kith_tcp_connect_result(int fd);
/* Returns false without memory. */
KITH_MUST_USE bool kith_tcp_queue_add(struct kith_tcp_queue *q, const uint8_t *p, size_t len);
/* Sends as much as the socket takes. Returns false if the connection failed. */
KITH_MUST_USE bool kith_tcp_queue_flush(struct kith_tcp_queue *q, int fd);

#endif
