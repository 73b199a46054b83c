/* SPDX-License-Identifier: ISC */
/*
 * core/detector/timeout.h: the waits of rounds and suspects. S is the timeout that
 * kith-protocol(7), States, calls T.
 *
 * A round takes its times from the path to its target (core/members/rtt.h). A suspect then has:
 *
 *	stalled      its host accepts TCP       a grace period without suspicions, then 1.5 periods
 *	unreachable  nothing answers            S/3, at least 2 periods
 *	either, while probes are unreliable     S in place of the short timeout
 *
 * - A connection that closes without a handshake, as at the proxy of a dead daemon, counts as
 *   unreachable. The grace period is bounded because a proxy may also hold such connections.
 * - A refusal ends the grace period. So does a suspicion that reports an accepted connection,
 *   because its signer has already waited.
 * - Loss can hide an accepted connection, and the member then gets S without a grace period. Under
 *   loss or overload, a stalled member can take over 15 s to fail.
 * - The timeout runs from an evidence of 2, so that a lone suspicion does not use up the time to
 *   refute.
 */
#ifndef KITH_CORE_TIMEOUT_H
#define KITH_CORE_TIMEOUT_H

#include "core/detector/rounds.h"
#include <kith/types.h>

struct kith_node;
struct kith_case;

/* Sets Td and Trel of a new round. */
void kith_timeout_begin_round(const struct kith_node *n, struct kith_round *r);
/* Raises them if the path has become slower since. */
void kith_timeout_follow_path(const struct kith_node *n, struct kith_round *r);
/* These return the next step of a round, and when it is due. */
const struct kith_round_step *kith_timeout_step(const struct kith_node *n,
						const struct kith_round *r);
kith_us kith_timeout_step_at(const struct kith_node *n, const struct kith_round *r);
/* Returns the wait from a failed round to the next. is_first: probes are prompt, and nothing else
 * was known against the member. */
kith_us kith_timeout_reprobe_us(bool is_refused, bool is_first);
/* Returns the wait between two probes of a member that is silent or restarting. */
kith_us kith_timeout_reach_us(const struct kith_node *n, const struct kith_peer *p);
/* Returns this node's wait before a probe of p that all members send; at most a period. */
kith_us kith_timeout_spread_us(const struct kith_node *n, const struct kith_peer *p);
/* Returns when a node with too few suspicions probes their target itself. */
kith_us kith_timeout_turn_at(const struct kith_node *n, const struct kith_case *c);
/* Returns how long that node waits instead, for a noisy or stalled member. */
kith_us kith_timeout_hearsay_us(struct kith_node *n, const struct kith_peer *p);

/* Returns S, the base of the suspicion timeout. */
kith_us kith_timeout_base_us(const struct kith_node *n);
/* Returns 1000 log10 v, and 0 for v = 0, without floating point. */
uint32_t kith_timeout_log10_milli(uint32_t v);
/* Returns whether silence of p is strong evidence: local health is good, and answers are prompt. */
bool kith_timeout_is_reliable(const struct kith_node *n, const struct kith_peer *p);
/* Returns the end of the member's grace period, or KITH_NEVER if it is not stalled. */
kith_us kith_timeout_grace_end(const struct kith_node *n, const struct kith_case *c);
/* Returns whether the member is stalled and its grace period still runs. c may be NULL. */
bool kith_timeout_in_grace(const struct kith_node *n, const struct kith_case *c);
/* Returns when the member may be declared failed, or KITH_NEVER if the evidence is too weak. */
kith_us kith_timeout_due(const struct kith_node *n, const struct kith_case *c);
/* Returns when an express round must start that is to end at `due`. */
kith_us kith_timeout_express_at(const struct kith_node *n, kith_us due);
/* Returns when the final probe for a failure at `due` must start, or KITH_NEVER if the last express
 * round serves. */
kith_us kith_timeout_final_at(const struct kith_node *n, const struct kith_case *c, kith_us due);

#endif
