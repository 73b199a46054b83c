/* SPDX-License-Identifier: ISC */
/*
 * core/runtime/floor.h: what time it is at least, for a host whose clock nobody vouches for: a board
 * without a battery boots in 1970 (4-security.md §5.14). Two things tell: the newest record that was kept,
 * and the median of what members said that we synchronised with, from three on. As long as the kernel does
 * not trust our clock, kith_now_unix_ms() is never before the later of the two; a trusted one is never
 * corrected. What we tell others of our clock is what it shows, or the median would feed itself.
 *
 * Only who was chosen by us is heard, once each: a member that calls again and again, or many that do,
 * take no place from others. Of an even number the earlier one of the middle two counts, so half of them
 * can lie and not put us ahead. A median that was wrong goes when more are heard. Both bounds go
 * when the peers confirm the local clock (core/local/clocks.c).
 */
#ifndef KITH_CORE_FLOOR_H
#define KITH_CORE_FLOOR_H

#include "core/runtime/limits.h"
#include <kith/types.h>

struct kith_node;

/* It was unix_s when our monotonic clock showed `at`; 0: unknown. */
struct kith_floor_mark {
	uint32_t unix_s;
	kith_us at;
};

struct kith_floor_told {
	struct kith_mid mid;
	struct kith_floor_mark mark;
};

struct kith_floor {
	struct kith_floor_told told[KITH_FLOOR_CLOCKS];
	uint32_t count;
	struct kith_floor_mark median; /* of those */
	struct kith_floor_mark kept;
};

/* Unix milliseconds; 0: nothing is known. */
int64_t kith_floor_unix_ms(const struct kith_node *n);
/* A member with which we began a synchronisation told its clock. Returns whether there is a median. */
bool kith_floor_hear(struct kith_node *n, const struct kith_mid *mid, uint32_t unix_s);
/* A member's record was restored. It may be signed by a clock that was ahead: it tells nothing later than
 * written_s, when we wrote our newest entry, in unix seconds. */
void kith_floor_keep(struct kith_node *n, uint32_t expires_s, uint32_t written_s);

#endif
