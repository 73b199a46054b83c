/* SPDX-License-Identifier: ISC */
/* query/front/rpc/decisions.h: passes changes of the answers to the watchers and the history. */
#ifndef KITH_QUERY_RPC_DECISIONS_H
#define KITH_QUERY_RPC_DECISIONS_H

#include "query/front/rpc/server.h"

/* Stores a service event for watchers, with the decision about its instance. */
void kith_changes_service(struct kith_rpc *s, const struct kith_event *e);
/* Reports the new state of a breaker. `o` is its instance, or NULL if that is gone. */
void kith_decisions_breaker(struct kith_rpc *s, const struct kith_breaker *b,
			    const struct kith_offer *o);
/* Reports the changes that have no event of their own (query/services/review.h). */
void kith_decisions_tick(struct kith_rpc *s);
kith_us kith_decisions_deadline(const struct kith_rpc *s);

#endif
