/* SPDX-License-Identifier: ISC */
/* api/state/decisions.h: passes changes of the answers to the watchers and the history. */
#ifndef KITH_QUERY_RPC_DECISIONS_H
#define KITH_QUERY_RPC_DECISIONS_H

#include "api/state/state.h"

/* Stores a service event for watchers, with the decision about its instance. */
void kith_changes_service(struct kith_app *s, const struct kith_event *e);
/* Passes the new state of a breaker to the answers, the watchers and the daemon. Returns its
 * instance, or NULL if that is gone. */
const struct kith_offer *kith_decisions_breaker(struct kith_app *s, const struct kith_breaker *b);
/* Reports the changes that have no event of their own (directory/review.h), and the breakers'
 * trials. */
void kith_decisions_tick(struct kith_app *s);
kith_us kith_decisions_deadline(const struct kith_app *s);

#endif
