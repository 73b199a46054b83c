/* SPDX-License-Identifier: ISC */
/*
 * api/request/conn.h: a client's lasting connection: its output and its subscriptions.
 *
 * Records of subscriptions go between replies; each knows its subscription, whose queue is bounded by
 * records and bytes.
 */
#ifndef KITH_QUERY_CONN_H
#define KITH_QUERY_CONN_H

#include "api/request/change.h"

enum { KITH_CONN_BUFFER_KEPT = 16 << 10 }; /* bytes that an idle buffer may keep */

/* A subscription: stream or monitor. */
struct kith_sub {
	uint64_t seq; /* of the request that opened it */
	uint32_t id;  /* never 0, never used again on this connection */
	bool is_monitor;
	struct kith_follow *follow; /* owned; NULL for a monitor (follow.h) */
	uint32_t mask;   /* stream: bits of enum kith_tell_kind; monitor: the lowest level */
	uint32_t queued; /* records not yet read by the client */
	uint64_t lost;   /* since the queue was last empty */
};

/* Where in the output a record of a subscription ends. */
struct kith_mark {
	uint64_t end;
	uint32_t sub_id;
};

struct kith_conns {
	struct kith_link all, ready, stalled;
	uint32_t stream_count; /* subscriptions other than monitors */
	uint32_t monitor_count;
	uint64_t pushed;       /* changes that the watchers have been checked for */
	struct kith_broadcaster *broadcasts; /* borrowed; the higher layers that serve connections */
	struct kith_serf *serf;
};

struct kith_conn {
	struct kith_request request; /* one at a time */
	struct kith_conns *conns;
	struct kith_link in_conns, in_ready;
	struct kith_link in_stalled; /* its input may hold requests, behind a wait or unread output */

	struct kith_buf out;
	size_t out_head;         /* sent up to here */
	size_t start;            /* of the last reply or record */
	uint64_t out_total;      /* bytes ever sent */
	struct kith_mark *marks; /* owned; first in, first out */
	uint32_t mark_first, mark_count, mark_room;
	bool is_writing, is_closed;
	bool is_choked;          /* output waits: no next request */
	bool has_asked_to_leave; /* and was answered */
	bool is_reserve;         /* it may not watch, so that short calls always find a place */

	struct kith_sub subs[KITH_RPC_STREAMS_MAX + 1];
	uint32_t sub_count, last_sub_id;
	struct kith_watcher *watcher; /* owned, or NULL; see api/calls/watch.h */
};

/* Returns the connection after `c`, or NULL. Start with NULL. */
struct kith_conn *kith_conn_next(const struct kith_conns *conns, const struct kith_conn *c);
void kith_conn_fini(struct kith_conn *c);
/* Something changed that the host must look at. */
void kith_conn_is_ready(struct kith_conn *c);
void kith_conn_shut(struct kith_conn *c);
/* Ends the client's subscriptions and withdraws the services of its session. */
void kith_conn_end_session(struct kith_conn *c);

/* Begins a reply or a record at the end of the output, with its head {"Error","Seq"}. */
void kith_conn_begin(struct kith_conn *c, struct kith_writer *w, uint64_t seq, const char *error);
/* Ends it: `sub` is NULL for a reply. What found no room is taken back; without a reply the client
 * would wait for ever, so the connection is closed; a record is lost. */
void kith_conn_end(struct kith_conn *c, struct kith_sub *sub);
/* So many bytes of the output are sent. */
void kith_conn_consume(struct kith_conn *c, size_t len);

/* The subscription with this seq and kind, or NULL. */
struct kith_sub *kith_conn_sub(struct kith_conn *c, uint64_t seq, bool is_monitor);
/* NULL: too many. */
struct kith_sub *kith_conn_subscribe(struct kith_conn *c, uint64_t seq, bool is_monitor,
				     uint32_t mask);
/* Every subscription with this seq. */
void kith_conn_unsubscribe(struct kith_conn *c, uint64_t seq);
/* Whether one more record fits its queue; a lost one is counted, the first one logged. */
bool kith_conn_may_queue(struct kith_conn *c, struct kith_sub *sub);

#endif
