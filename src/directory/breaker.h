/* SPDX-License-Identifier: ISC */
/*
 * directory/breaker.h: one circuit breaker for each instance that local applications report
 * on. base/breaker.h has their rules, and routing.h applies them to the answers.
 *
 * A new run is a new process, port or address, or a return from a deregistration, a drain or a
 * critical health. A repeated registration is none, nor is a change of an external service. A host
 * that was out of contact may miss a new run, and then waits for the trial.
 * The table is only in memory, so a restart of kithd closes all breakers.
 */
#ifndef KITH_DIRECTORY_BREAKER_H
#define KITH_DIRECTORY_BREAKER_H

#include "base/breaker.h"

#include <kith/kith.h>

enum { KITH_BREAKERS_MAX = 4096 }; /* under 2 MB; the longest unused closed breaker makes room */

/* Starts as zeros. */
struct kith_breakers {
	struct kith_breaker **all; /* owned; by name without regard to case, owner and id */
	uint32_t count, room;
	kith_us next_at; /* no `until` is earlier */
	uint64_t reports, failures, openings, evicted;
};

void kith_breakers_fini(struct kith_breakers *t, const struct kith_alloc *alloc);
/* Returns NULL if the instance has no breaker. */
const struct kith_breaker *kith_breakers_find(const struct kith_breakers *t,
					      const struct kith_service *s);
/* Records an outcome. Returns 1 if the state changed, 0 if not, KITH_ENOMEM, or KITH_EFULL if the
 * table is full and no breaker is closed. */
[[nodiscard]] int kith_breakers_report(struct kith_breakers *t, const struct kith_alloc *alloc,
				       kith_us now, const struct kith_service *s,
				       enum kith_reported outcome);
/* Looks at a new or changed record. If it shows a new run, the next kith_breakers_expire() closes
 * the breaker. */
void kith_breakers_follow(struct kith_breakers *t, const struct kith_service *s, bool is_added);
/* Advances one breaker whose time is over and returns it. Call it until it returns NULL. */
const struct kith_breaker *kith_breakers_expire(struct kith_breakers *t,
						const struct kith_alloc *alloc, kith_us now);
kith_us kith_breakers_deadline(const struct kith_breakers *t);

#endif
