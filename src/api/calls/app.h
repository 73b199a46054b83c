/* SPDX-License-Identifier: ISC */
/*
 * api/calls/app.h: the daemon's side of the application. The front ends borrow the same struct
 * kith_app.
 *
 * kith_app_tick() may give commands to the node, so drain kith_node_next() after it.
 * kith_app_event() never does.
 */
#ifndef KITH_QUERY_CALLS_APP_H
#define KITH_QUERY_CALLS_APP_H

#include "api/state/state.h"

/* Returns KITH_EINVAL if node, directory, leave, cluster or version is missing. */
[[nodiscard]] int kith_app_init(struct kith_app *s, const struct kith_rpc_host *host,
				struct kith_rpc_time t);
/* Free the front ends first. A zeroed struct is fine. */
void kith_app_fini(struct kith_app *s);
/* Takes every event of the node, in order. */
void kith_app_event(struct kith_app *s, struct kith_rpc_time t, const struct kith_event *e);
/* Call it in each turn of the loop, before the front ends' ticks, and at the deadline at the
 * latest. */
void kith_app_tick(struct kith_app *s, struct kith_rpc_time t);
kith_us kith_app_deadline(const struct kith_app *s);
/* Takes a changed result of kith_node_readiness(). Becoming ready wakes all watchers. */
void kith_app_set_readiness(struct kith_app *s, struct kith_rpc_time t, const char *cause);
/* Returns false while an answer waits for the disk. */
bool kith_app_is_idle(const struct kith_app *s);

/* Answers host.resolve with `count` addresses and their ports, or with 0 and a reason. Ignores the
 * ticket of a client that has gone. */
void kith_join_resolved(struct kith_app *s, uint64_t ticket, const struct kith_addr *addrs,
			size_t count, const char *why);
/* Copies the oldest unanswered query of the history. Returns false if there is none. */
bool kith_history_next_query(struct kith_app *s, struct kith_history_query *q);
/* Answers a query with the newest of `total` matching lines, or with `error` unless that is NULL. */
void kith_history_found(struct kith_app *s, struct kith_rpc_time t, uint64_t ticket,
			struct kith_bytes lines, uint64_t total, struct kith_history_reach reach,
			const char *error);

#endif
