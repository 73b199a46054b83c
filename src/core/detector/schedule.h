/* SPDX-License-Identifier: ISC */
/*
 * core/detector/schedule.h: the probe schedule that all members derive from the wall clock and the
 * ring.
 *
 * A slot is one period of unix time. In it, all nodes probe at the same distance on the ring, and
 * the target's position sets the phase. Each member is thus probed at intervals of one period.
 * Wrong clocks only make that uneven.
 *
 * In even slots the target is the successor. In odd slots the distance takes every value in turn.
 */
#ifndef KITH_CORE_SCHEDULE_H
#define KITH_CORE_SCHEDULE_H

#include <kith/types.h>

struct kith_node;
struct kith_peer;

/* Returns whether the node follows the schedule: it has joined a cluster. */
bool kith_schedule_applies(const struct kith_node *n);
/* Returns the target of a slot in a cluster of one zone, or NULL if it is down. */
struct kith_peer *kith_schedule_target(const struct kith_node *n, uint32_t slot);
/* Returns the time of the slot after *slot, at most two periods from now. Corrects *slot if it
 * disagrees with the wall clock. */
kith_us kith_schedule_next(const struct kith_node *n, uint32_t *slot);

#endif
