/* SPDX-License-Identifier: ISC */
/*
 * core/local/health.h: local health (Lifeguard §IV-A). Probe timeouts are multiplied by the score
 * + 1.
 *
 * The score falls with each successful round. It rises after a refutation, a pause of this process,
 * or a failed round of a near member that brought neither a refusal nor a nack.
 */
#ifndef KITH_CORE_HEALTH_H
#define KITH_CORE_HEALTH_H

#include <stdint.h>

struct kith_node;

struct kith_local_health {
	uint8_t score; /* from 0, healthy, to KITH_HEALTH_MAX */
	bool was_poor; /* and all answers since were slow */
};

/* Adds `by` to the score, within its range. */
void kith_health_adjust(struct kith_node *n, int by);
/* Records a successful round. is_slow: the answer was late, or not to the first ping. */
void kith_health_answered(struct kith_node *n, bool is_slow);
/* Returns whether the local node is more likely at fault than a member that does not answer it. */
bool kith_health_is_poor(const struct kith_node *n);

#endif
