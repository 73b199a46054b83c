/* SPDX-License-Identifier: ISC */
/*
 * client/exchange.h: one connection to kithd's unix socket, in Serf's framing: a handshake, then header
 * and body of a request, then header and body of its answer, all bare msgpack values. One request is
 * under way at a time. Every wait has a deadline, so nothing here hangs, and nothing raises SIGPIPE.
 *
 *	kith_exchange_open() -> kith_exchange_call() ... -> kith_exchange_close()
 *
 * The command (cli/rpc/caller.h) and libkith-client (client/client.h) both talk to kithd through it; each
 * has its own words for what fails.
 */
#ifndef KITH_CLIENT_EXCHANGE_H
#define KITH_CLIENT_EXCHANGE_H

#include "client/reply.h"
#include "codec/buf.h"
#include "codec/out.h"

enum {
	KITH_REQUEST_MAX = 1 << 20, /* more than kithd takes */
	KITH_PROMPT_MS = 20,        /* a kithd that is there has answered by then */
	KITH_SOCKET_PATH_MAX = 256  /* more than the system takes */
};

struct kith_exchange {
	int fd;              /* -1: not connected */
	uint64_t inode;      /* of the socket */
	uint64_t seq, answered_seq;
	bool takes_earlier;  /* records of an earlier request may precede an answer */
	int64_t deadline_ms; /* of the present call, on kith_now_ms() */
	uint8_t *ahead;      /* owned: bytes read and not yet used */
	size_t ahead_at, ahead_len;
	struct kith_reply header;
	bool is_receiving;   /* an answer has begun to come */
	const char *error;   /* of the last answer, "" if there is none; borrowed until the next call */
	int system;          /* errno of what failed last; 0: kithd hung up */
};

/* The socket of a caller that names none: KITH_SOCKET, the user's own, or the system's. */
struct kith_default_socket {
	char path[KITH_SOCKET_PATH_MAX];
	char own[KITH_SOCKET_PATH_MAX]; /* empty for root, and with KITH_SOCKET */
	bool is_found;
};

/* Reads the environment, and returns the result of kith_default_socket_find(). */
const char *kith_default_socket_init(struct kith_default_socket *s);
/* Returns s->path. Call it for each connection, because kithd may start after its client. The first
 * socket in use is final, so that a restart of kithd moves no client to another cluster. */
const char *kith_default_socket_find(struct kith_default_socket *s);
/* Connects and shakes hands. KITH_EINVAL: the path is longer than a socket's can be; KITH_EUNREACHABLE;
 * KITH_ETIMEOUT; KITH_EMALFORMED, KITH_ETOOBIG: no answer that we understand; KITH_EREFUSED. Close it in
 * any case. */
[[nodiscard]] int kith_exchange_open(struct kith_exchange *x, const char *path, int64_t deadline_ms);
/* Its first half: receive the answer to the handshake next. It waits only for a full accept queue. */
[[nodiscard]] int kith_exchange_begin(struct kith_exchange *x, const char *path, int64_t deadline_ms);
void kith_exchange_close(struct kith_exchange *x);
/* Returns 0 unless `fd` is a socket. */
uint64_t kith_socket_inode(int fd);
/* Initialises both and opens a msgpack map. The caller ends the map and finishes `body`. */
void kith_request_begin(struct kith_writer *w, struct kith_buf *body);
/* Calls `command`. `body` holds exactly one msgpack value (the arguments), or is NULL when the command
 * takes none. *reply is initialised, and the caller's to finish; NULL: the answer has no body.
 * KITH_EINVAL: the request is longer than kithd takes; nothing was sent. After KITH_EREFUSED `error` has
 * kithd's words, and *reply its details, if there are any. Errors else as above; after any other than
 * these two the connection is of no more use. */
[[nodiscard]] int kith_exchange_call(struct kith_exchange *x, const char *command,
				     const struct kith_buf *body, struct kith_reply *reply,
				     int64_t deadline_ms);
/* The two halves of a call. The second one may be tried again after KITH_ETIMEOUT, with the same *reply:
 * it goes on where it was. A stream's records are received without a further request. */
[[nodiscard]] int kith_exchange_send(struct kith_exchange *x, const char *command,
				     const struct kith_buf *body, int64_t deadline_ms);
[[nodiscard]] int kith_exchange_receive(struct kith_exchange *x, struct kith_reply *reply,
					int64_t deadline_ms);

/* Milliseconds of a clock that is never set; it counts sleep where the system has such a one. */
int64_t kith_now_ms(void);

static inline int64_t kith_earlier_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

#endif
