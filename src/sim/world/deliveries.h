/* SPDX-License-Identifier: ISC */
/*
 * sim/world/deliveries.h: the checker's rules for user events.
 *
 * It records each event that an origin sends, and compares each delivery with that record.
 * Like the rest of the checker, it uses only the public headers.
 */
#ifndef KITH_SIM_DELIVERIES_H
#define KITH_SIM_DELIVERIES_H

#include "sim/world/checker.h"

#include <kith/broadcast.h>

/* Without faults, a host fetches the events of any other within this time. */
#define DELIVERIES_REPAIR_US (60 * KITH_SECOND)

struct deliveries;

/* Ends the program without memory. */
struct deliveries *deliveries_new(uint32_t hosts, checker_fail_fn *fail, void *ctx);
void deliveries_free(struct deliveries *d);

/* A process starts, with no events. */
void deliveries_begin(struct deliveries *d, uint32_t host);
/* It has stored an epoch, at this time of its monotonic clock. The first makes it a member. */
void deliveries_durable(struct deliveries *d, uint32_t host, kith_us clock_us);
/* The host's wall clock is wrong. Until its next start, its events may expire early. */
void deliveries_clock_off(struct deliveries *d, uint32_t host);
/* `now` is the time of the run. */
void deliveries_sent(struct deliveries *d, uint32_t origin, const struct kith_broadcast *e,
		     kith_us now);
void deliveries_delivered(struct deliveries *d, uint32_t host, uint32_t origin,
			  const struct kith_broadcast *e, kith_us now);
/* Returns whether `host` has come as far in the origin's events as `peer`. If not, that is a
 * violation once calm_us, the time without faults, reaches DELIVERIES_REPAIR_US. */
bool deliveries_caught_up(const struct deliveries *d, uint32_t host, uint32_t peer, uint32_t origin,
			  kith_us calm_us);
/* Returns the most memory that a node may use for the events sent so far. */
size_t deliveries_heap_bytes(const struct deliveries *d);

#endif
