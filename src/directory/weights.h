/* SPDX-License-Identifier: ISC */
/*
 * directory/weights.h: an instance's separate weight while its health is warning.
 *
 * The owner publishes the weight in effect, so every reader obeys it. A pair
 * in the meta holds both weights: kith-weights=PASSING,WARNING.
 */
#ifndef KITH_DIRECTORY_WEIGHTS_H
#define KITH_DIRECTORY_WEIGHTS_H

#include <kith/types.h>

enum { KITH_WEIGHTS_TEXT_SIZE = sizeof("65535,65535") };

struct kith_weights {
	uint16_t passing, warning;
};

/* Returns `fallback` unless the meta has a valid pair. */
struct kith_weights kith_weights_of(struct kith_bytes meta, struct kith_weights fallback);
void kith_weights_print(struct kith_weights weights, char out[KITH_WEIGHTS_TEXT_SIZE]);

#endif
