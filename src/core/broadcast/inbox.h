/* SPDX-License-Identifier: ISC */
/*
 * core/broadcast/inbox.h: incoming queries.
 *
 * The host sees each query once. A repeated request gets the acknowledgement or the stored answer.
 * If the host has never read a query, the node answers the repeat as empty.
 */
#ifndef KITH_CORE_BROADCAST_INBOX_H
#define KITH_CORE_BROADCAST_INBOX_H

#include "core/broadcast/layer.h"

/* Takes an authenticated query from the origin's current epoch. */
void kith_inbox_query_in(struct kith_node *n, struct kith_peer *origin,
			 const struct kith_envelope *e);
bool kith_inbox_next(const struct kith_node *n, uint64_t after, struct kith_broadcast *out);
/* Sends a valid answer. KITH_ENOTFOUND, KITH_ESTATE. */
int kith_inbox_answer(struct kith_node *n, uint64_t index, const struct kith_query_result *answer);
/* Frees the queries with a deadline up to `until`. */
void kith_inbox_expire(struct kith_node *n, kith_us until);
/* Returns the right that the sender of a query with this name needs, or 0. */
uint8_t kith_inbox_right_for(struct kith_bytes name);

#endif
