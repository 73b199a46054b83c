/* SPDX-License-Identifier: ISC */
/* The history: history_events.c makes its entries, and history.c answers kith.history. The daemon
 * has the files. */
#ifndef KITH_QUERY_HISTORY_H
#define KITH_QUERY_HISTORY_H

#include "query/codec/history_line.h"
#include "query/front/rpc/rpc.h"

struct kith_offer;
struct kith_request;

/* Records an entry with the current time; never blocks. A NULL node means this host. */
void kith_history_add(struct kith_rpc *s, struct kith_history_entry e);
void kith_history_event(struct kith_rpc *s, const struct kith_event *e);
/* Records why the answers now hold or omit an instance of the directory. */
void kith_history_decision(struct kith_rpc *s, const struct kith_offer *o);

/* The handler of kith.history, and its time-out. */
void kith_history_start(struct kith_request *r);
void kith_history_step(struct kith_rpc_conn *c, struct kith_rpc_time t);
/* Copies the oldest unanswered query for the daemon. Returns false if there is none. */
bool kith_history_next_query(struct kith_rpc *s, struct kith_history_query *q);
/* Answers a query with the newest of `total` matching lines, or with `error` unless that is NULL.
 */
void kith_history_found(struct kith_rpc *s, struct kith_rpc_time t, uint64_t ticket,
			struct kith_bytes lines, uint64_t total, const char *error);

#endif
