/* SPDX-License-Identifier: ISC */
/*
 * query/front/rpc/changes.h: the row kith.changes: what happened to members and services since an
 * index, and the wait for the next thing that happens (a long poll).
 *
 * Each event moves the server's index and is kept in a ring of KITH_RPC_CHANGED_KEPT. A request that
 * finds nothing newer than its index of the kinds that it wants stays pending; what comes within one
 * turn of the host's loop is answered together, at the next tick.
 */
#ifndef KITH_QUERY_CHANGES_H
#define KITH_QUERY_CHANGES_H

#include "query/codec/expr.h"
#include "query/front/rpc/table.h"

/* "added", "changed", "removed" */
const char *kith_changed_word(enum kith_service_change change);
/* Moves the index, which it returns: who waits looks again. */
uint64_t kith_changes_news(struct kith_rpc *s, enum kith_changed_kind kind);
/* The same, and keeps the event. */
void kith_changes_event(struct kith_rpc *s, const struct kith_event *e, enum kith_changed_kind kind);
/* The same for a service, with the decision about it unless `o` is NULL. `breaker` is the state of its
 * circuit breaker: a static text, or NULL. */
void kith_changes_decided(struct kith_rpc *s, const struct kith_event *e, const struct kith_offer *o,
			  const char *breaker);
/* Answers a pending request when there is news or its time is over. */
void kith_changes_step(struct kith_rpc_conn *c, struct kith_rpc_time t);
/* The bit of a kind in a set of them; 0: the word is none. */
unsigned kith_changes_kind(struct kith_bytes word);
/* The index of a change since `from` of one of these kinds that passes the filter, or that was lost and may
 * have; `from` or less: there is none. The filter, of kith_filter_changes, may be NULL. */
uint64_t kith_changes_since(const struct kith_rpc *s, uint64_t from, unsigned kinds,
			    const struct kith_expr *filter);
/* Wakes the waiting clients for changes that have no event: of the local node, and of quarantined
 * members. */
void kith_changes_tick(struct kith_rpc *s);
void kith_changes_fini(struct kith_rpc *s);

#endif
