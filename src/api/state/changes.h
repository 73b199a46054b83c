/* SPDX-License-Identifier: ISC */
/* api/state/changes.h: what happened to members and services lately. Each event moves the index, and
 * stays in a ring of KITH_RPC_CHANGED_KEPT. Each kind has its own ring, so that the churn of
 * services cannot displace the failure of a member. */
#ifndef KITH_QUERY_CHANGES_H
#define KITH_QUERY_CHANGES_H

#include "api/state/state.h"
#include "codec/expr.h"

/* "added", "changed", "removed" */
const char *kith_changed_word(enum kith_service_change change);
/* Moves the index, which it returns: who waits looks again. */
uint64_t kith_changes_news(struct kith_app *s, enum kith_changed_kind kind);
/* The same, and keeps the event. */
void kith_changes_event(struct kith_app *s, const struct kith_event *e, enum kith_changed_kind kind);
/* The same for a service, with the decision about it unless `o` is NULL. `breaker` is the state of its
 * circuit breaker: a static text, or NULL. */
void kith_changes_decided(struct kith_app *s, const struct kith_event *e, const struct kith_offer *o,
			  const char *breaker);
/* Replaces the failover lists, which are borrowed until the next call. host.reload may call it. */
void kith_changes_failovers(struct kith_app *s, const struct kith_failover *lists, uint32_t count);
/* Returns the next stored change of one of the kinds that passes the filter, or NULL. */
const struct kith_changed *kith_changes_next(const struct kith_app *s, uint64_t from, unsigned kinds,
					     const struct kith_expr *filter);
/* Returns whether a change of one of the kinds after `from` is no longer stored. */
bool kith_changes_are_lost(const struct kith_app *s, uint64_t from, unsigned kinds);
/* Returns the index of the newest stored change, or 0. */
uint64_t kith_changes_newest(const struct kith_app *s);
const char *kith_changes_kind_word(enum kith_changed_kind kind);
/* The bit of a kind in a set of them; 0: the word is none. */
unsigned kith_changes_kind(struct kith_bytes word);
/* The index of a change since `from` of one of these kinds that passes the filter, or that was lost and may
 * have; `from` or less: there is none. The filter, of kith_filter_changes, may be NULL. */
uint64_t kith_changes_since(const struct kith_app *s, uint64_t from, unsigned kinds,
			    const struct kith_expr *filter);
/* Wakes the waiting clients for changes that have no event: of the local node, and of quarantined
 * members. */
void kith_changes_tick(struct kith_app *s);

#endif
