/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/outbox.h: the queries of the local node.
 *
 * A query goes to each target separately, and again until that target has answered. The pace of
 * the requests also paces the answers.
 *
 * The origin signs a copy for each target, so that no member can redirect a query.
 */
#ifndef KITH_CORE_BROADCAST_OUTBOX_H
#define KITH_CORE_BROADCAST_OUTBOX_H

#include "core/broadcast/layer.h"

/* Starts a valid query. KITH_EFULL, KITH_ENOMEM. */
int kith_outbox_start(struct kith_node *n, const struct kith_query *query, uint32_t *token);
/* Sends the requests that are due. `ask_self` receives those for the local node. */
void kith_outbox_send(struct kith_node *n, void (*ask_self)(struct kith_node *, struct kith_peer *,
							    const struct kith_envelope *));
/* Takes an authenticated answer. `is_direct` is false if a relay delivered it. */
void kith_outbox_answer_in(struct kith_node *n, const struct kith_peer *origin,
			   const struct kith_envelope *e, bool is_direct);
bool kith_outbox_next(struct kith_node *n, uint32_t token, struct kith_query_result *out);
/* Counts all results that have become readable, the ends of queries included. */
uint64_t kith_outbox_results(const struct kith_node *n);
void kith_outbox_fini(struct kith_node *n);

#endif
