/* SPDX-License-Identifier: ISC */
/*
 * front/rpc/rpc.h: Serf's RPC with kith's calls beside it, as a state machine without I/O.
 *
 * One server per daemon, one connection per accepted socket. The way of one request:
 *
 *	socket -> kith_rpc_input() -> frame -> row of a table (api/calls, front/serf)
 *	-> handler -> writer (codec/out.h) -> kith_rpc_output() -> socket
 *
 * and of one event: kith_node_next() -> kith_rpc_event() -> coalesced -> kith_rpc_output() of
 * every connection that streams. Nothing blocks: a client that does not read loses records, and
 * its requests wait in its socket (kith_rpc_wants_input()).
 *
 * The host's loop:
 *
 *	accept:            c = kith_rpc_open(s, t, kind, user);
 *	readable:          kith_rpc_input(c, t, buf, len);       only while kith_rpc_wants_input(c)
 *	end of file:       kith_rpc_eof(c, t);                   answers still go out
 *	socket error:      kith_rpc_close(&c, t);
 *	node event:        kith_rpc_event(s, t, &out.event);     before kith_app_event()
 *	log line:          kith_rpc_log(s, t, level, text);
 *	always at the end: kith_rpc_tick(s, t);                  after kith_app_tick()
 *	then:              while ((c = kith_rpc_ready(s)) != NULL)
 *	                           write kith_rpc_output(c), kith_rpc_consume(c, n); when all is
 *	                           out and kith_rpc_is_closed(c): close the socket, kith_rpc_close(&c, t)
 *	wait until:        kith_rpc_deadline(s)
 *
 * kith_rpc_input(), kith_rpc_eof(), kith_rpc_close() and kith_rpc_tick() may give commands to the node, so
 * drain kith_node_next() after them; all others never do, so they may be called between two
 * kith_node_next(). From inside the host's callbacks only kith_rpc_log() and kith_join_resolved()
 * may be called, from inside `counter` and `problem` nothing.
 */
#ifndef KITH_QUERY_RPC_H
#define KITH_QUERY_RPC_H

#include "api/state/host.h"

struct kith_app;
struct kith_rpc;
struct kith_rpc_conn;

/* How a client came, which decides what it may. */
enum kith_rpc_kind {
	KITH_RPC_UNIX,         /* the daemon's own socket: everything, no key */
	KITH_RPC_UNIX_LOOKING, /* the same, but only rows that change nothing */
	KITH_RPC_TCP           /* Serf's listener: everything after the key; without one, see dispatch.h */
};

/* Borrows the application. KITH_ENOMEM. */
[[nodiscard]] int kith_rpc_new(struct kith_rpc **s, struct kith_app *app);
/* Frees the server and every connection still open. Sets *s to NULL; NULL inside is fine. */
void kith_rpc_free(struct kith_rpc **s);

/* Scales the limits of connections to the process's limit of descriptors. */
void kith_rpc_set_descriptors(struct kith_rpc *s, uint32_t limit);
/* Returns the reason and the cure for the last connection that could not be opened. */
const char *kith_rpc_refusal(const struct kith_rpc *s);
/* A client connected. NULL: out of memory, or too many are open (codec/limits.h). */
struct kith_rpc_conn *kith_rpc_open(struct kith_rpc *s, struct kith_rpc_time t,
				    enum kith_rpc_kind kind, void *user);
/* The same for a client of the application socket. These have their own limits, for each access and
 * for each user, and do not count against the operator's. */
struct kith_rpc_conn *kith_rpc_open_limited(struct kith_rpc *s, struct kith_rpc_time t,
					    enum kith_access access, uint32_t uid, void *user);
void *kith_rpc_user(const struct kith_rpc_conn *c);
void kith_rpc_set_caller(struct kith_rpc_conn *c, struct kith_rpc_caller caller);
/* Forgets the connection, whatever it still holds. Sets *c to NULL. */
void kith_rpc_close(struct kith_rpc_conn **c, struct kith_rpc_time t);

/* Bytes came. A client that breaks the format is closed, never answered. */
void kith_rpc_input(struct kith_rpc_conn *c, struct kith_rpc_time t, const uint8_t *buf,
		    size_t len);
/* The client closed its sending side: what it asked is still answered, then it is closed. */
void kith_rpc_eof(struct kith_rpc_conn *c, struct kith_rpc_time t);
/* False while a request is under way or answers wait to be read: do not read the socket then. */
bool kith_rpc_wants_input(const struct kith_rpc_conn *c);
/* Bytes to be sent, borrowed until the next call on the server; 0: none. */
size_t kith_rpc_output(const struct kith_rpc_conn *c, const uint8_t **p);
/* `len` of them are sent. */
void kith_rpc_consume(struct kith_rpc_conn *c, struct kith_rpc_time t, size_t len);
/* The server is done with it: close it once its output is sent. */
bool kith_rpc_is_closed(const struct kith_rpc_conn *c);
/* The next connection with something new: output, closed, or wants_input changed. NULL: none. */
struct kith_rpc_conn *kith_rpc_ready(struct kith_rpc *s);
/* No connection holds output, and whoever asked for the leave has hung up: the host waits for it, but
 * not for ever. */
bool kith_rpc_is_idle(const struct kith_rpc *s);

/* An event of the node, each one and in order. */
void kith_rpc_event(struct kith_rpc *s, struct kith_rpc_time t, const struct kith_event *e);
/* An event that makes hosts forget a member. The node is about to forget m, unless that is NULL. */
struct kith_broadcast;
void kith_rpc_forgetting(struct kith_rpc *s, const struct kith_broadcast *e, const struct kith_member *m);
/* A line of the daemon's log, without time, level and newline. Empty lines are ignored. */
void kith_rpc_log(struct kith_rpc *s, struct kith_rpc_time t, enum kith_rpc_level level,
		  const char *text);
/* Returns whether a client monitors the log at debug level. */
bool kith_rpc_wants_debug(const struct kith_rpc *s);
/* Time passed: coalesced events, and the next requests. Call it at kith_rpc_deadline() at the latest. */
void kith_rpc_tick(struct kith_rpc *s, struct kith_rpc_time t);
kith_us kith_rpc_deadline(const struct kith_rpc *s);

#endif
