/* SPDX-License-Identifier: ISC */
/*
 * host/turn.h: bounds the gossip work in one turn of an event loop.
 *
 * The bound is elapsed time, so a process that the kernel rarely runs ends its turns early. It then
 * sends its acks and serves its own program before it reads more. Unread input stays in the
 * sockets.
 */
#ifndef KITH_HOST_TURN_H
#define KITH_HOST_TURN_H

#include "host/clock.h"

/* The loop keeps it current. */
struct kith_loop_turn {
	unsigned number; /* rises by one whenever a wait ends */
	kith_us began;
};

static inline bool kith_loop_turn_is_spent(const struct kith_loop_turn *turn)
{
	return kith_clock_now() - turn->began > 50 * KITH_MS;
}

#endif
