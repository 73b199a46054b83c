/* SPDX-License-Identifier: ISC */
/*
 * directory/weights.h: an instance's weight while its health is warning, and while it warms up.
 *
 * The owner publishes the weight in effect, so every reader obeys it. A pair
 * in the meta holds both weights: kith-weights=PASSING,WARNING.
 *
 * A warm-up (kith-warm-up=30s) needs less than the weight 1. The owner rounds the weight up, and
 * states in kith-weight-percent how much of that counts. Consul's API ignores that percentage.
 * The weight after the warm-up is in kith-full-weight, unless it is the published one.
 *
 * With kith-share=5%, the owner derives the weight (registry/share.h), and states its
 * fraction in the same way. Such an instance is warming up only while it has kith-full-weight.
 */
#ifndef KITH_DIRECTORY_WEIGHTS_H
#define KITH_DIRECTORY_WEIGHTS_H

#include <kith/types.h>

#define KITH_WARM_UP_MAX_US (86400 * KITH_SECOND)
#define KITH_SHARE_RULE "must be a whole percentage from 1% to 99%"
#define KITH_SHARE_EXTERNAL "cannot apply to an external service; give it a weight"
enum { KITH_SHARE_PERCENT_MAX = 99, KITH_SHARE_TEXT_SIZE = sizeof("255%") };
enum { KITH_WEIGHTS_TEXT_SIZE = sizeof("65535,65535") };

struct kith_weights {
	uint16_t passing, warning;
};

/* Returns `fallback` unless the meta has a valid pair. */
struct kith_weights kith_weights_of(struct kith_bytes meta, struct kith_weights fallback);
void kith_weights_print(struct kith_weights weights, char out[KITH_WEIGHTS_TEXT_SIZE]);
/* Returns the time of the warm-up; 0 if the meta has none, or an invalid one. */
kith_us kith_warm_up_us(struct kith_bytes meta);
/* Reads a share such as 5%, where the sign is optional. Returns 0 unless it is from 1 to 99. */
uint8_t kith_share_parse(struct kith_bytes text);
/* Returns the instance's share in percent, or 0 if it has none. */
uint8_t kith_share_of(struct kith_bytes meta);
/* Returns the weight that a warming instance is rising to; 0 if it is not warming up. */
uint16_t kith_full_weight_of(struct kith_bytes meta, uint16_t weight);
/* Returns how much of its weight the instance has, 1 to 100; 0 if it states no fraction. */
uint8_t kith_weight_percent_of(struct kith_bytes meta);

#endif
