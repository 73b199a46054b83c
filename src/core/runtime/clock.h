/* SPDX-License-Identifier: ISC */
/*
 * core/runtime/clock.h: wall-clock time, derived from the last reading that the host supplied.
 */
#ifndef KITH_CORE_CLOCK_H
#define KITH_CORE_CLOCK_H

#include <stdint.h>

struct kith_node;

/* The host's wall clock. The node sends it to peers and compares it with theirs. */
int64_t kith_wall_unix_ms(const struct kith_node *n);
uint32_t kith_wall_unix_s(const struct kith_node *n);
/* The time for signing and expiring records. It is the wall clock, raised to the lower bound of
 * core/runtime/floor.h while the kernel does not trust the clock. */
int64_t kith_now_unix_ms(const struct kith_node *n);
uint32_t kith_now_unix_s(const struct kith_node *n);

#endif
