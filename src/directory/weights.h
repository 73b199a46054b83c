/* SPDX-License-Identifier: ISC */
/*
 * directory/weights.h: an instance's weight while its health is warning, and while it warms up.
 *
 * The owner publishes the weight in effect, so every reader obeys it. A pair
 * in the meta holds both weights: kith-weights=PASSING,WARNING.
 *
 * A warm-up (kith-warm-up=30s) needs less than the weight 1. The owner rounds the weight up, and
 * states in kith-weight-percent how much of that counts. Consul's API ignores that percentage.
 */
#ifndef KITH_DIRECTORY_WEIGHTS_H
#define KITH_DIRECTORY_WEIGHTS_H

#include <kith/types.h>

#define KITH_WARM_UP_MAX_US (86400 * KITH_SECOND)
enum { KITH_WEIGHTS_TEXT_SIZE = sizeof("65535,65535") };

struct kith_weights {
	uint16_t passing, warning;
};

/* Returns `fallback` unless the meta has a valid pair. */
struct kith_weights kith_weights_of(struct kith_bytes meta, struct kith_weights fallback);
void kith_weights_print(struct kith_weights weights, char out[KITH_WEIGHTS_TEXT_SIZE]);
/* Returns the time of the warm-up; 0 if the meta has none, or an invalid one. */
kith_us kith_warm_up_us(struct kith_bytes meta);
/* Returns how much of its weight a warming instance has, 1 to 100; 0 if it is not warming up. */
uint8_t kith_weight_percent_of(struct kith_bytes meta);

#endif
