/* SPDX-License-Identifier: ISC */
/*
 * core/detector/timeout.h: how long a silent member has to answer (kith-protocol(7), Timeouts).
 *
 *	stalled      its host accepts TCP       a grace period without suspicions, then 1.5 periods
 *	unreachable  nothing answers            S/3, at least 2 periods
 *	either, while probes are unreliable     S in place of the short timeout
 */
#ifndef KITH_CORE_TIMEOUT_H
#define KITH_CORE_TIMEOUT_H

#include <kith/types.h>
#include <stdbool.h>

struct kith_node;
struct kith_case;

/* Returns the end of the member's grace period, or KITH_NEVER if it is not stalled. */
kith_us kith_timeout_grace_end(const struct kith_node *n, const struct kith_case *c);
/* Returns whether the member is stalled and its grace period still runs. c may be NULL. */
bool kith_timeout_in_grace(const struct kith_node *n, const struct kith_case *c);
/* Returns whether the evidence is clear enough for a timeout below S. */
bool kith_timeout_is_short(const struct kith_node *n, const struct kith_case *c);
/* Returns when the timeout of a suspect ends. */
kith_us kith_timeout_due(const struct kith_node *n, const struct kith_case *c);

#endif
