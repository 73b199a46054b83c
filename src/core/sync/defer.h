/* SPDX-License-Identifier: ISC */
/*
 * core/sync/defer.h: lets a joining node fetch a large catalogue once, from its own zone if it can
 * (kith-protocol(7), Deferred synchronisations).
 *
 * 1. The node dials several members at once, and each `hello` allows the responder to defer.
 * 2. A responder with a large catalogue skips the first question, names members of the caller's
 *    zone, and hands the turn back.
 * 3. The node repeats the question on one stream. The other streams wait until that sync is over
 *    or too slow, and then bring only the records that are still missing.
 */
#ifndef KITH_CORE_DEFER_H
#define KITH_CORE_DEFER_H

#include "core/runtime/timer.h"
#include <kith/types.h>

struct kith_peer;
struct kith_stream;
struct kith_sync;

/* The caller's state of one stream. */
struct kith_deferral {
	struct kith_timer timer;
	bool is_allowed, is_waiting;
	kith_us rtt_us; /* of the first two turns */
	kith_us began_at, keepalive_at;
	kith_us due_at; /* the progress of other syncs postpones it */
};

/* The caller's state of all streams. */
struct kith_deferrals {
	bool has_fetched; /* a sync with a ready member is complete */
	bool has_dialled_zone;
	/* An established member of the own zone has answered, perhaps as busy. */
	bool is_zone_ready;
	uint32_t credited_records;
};

/* Returns the flags to add to the local `hello`. */
uint32_t kith_defer_hello_flags(struct kith_node *n, const struct kith_stream *s);
/* Defers or refuses the sync if the peer's `hello` calls for it. Returns false if that `hello` is
 * invalid, or without memory. */
[[nodiscard]] bool kith_defer_on_hello(struct kith_node *n, struct kith_stream *s);
/* Picks random live members of the caller's zone, and returns their number. */
uint32_t kith_defer_referrals(struct kith_node *n, const struct kith_stream *s,
			      struct kith_peer **out, uint32_t most);
/* Call it when the responder has ended the turn in which it deferred. */
void kith_defer_wait(struct kith_node *n, struct kith_stream *s);
/* Counts the new records in a frame of any sync. */
void kith_defer_on_progress(struct kith_node *n, uint32_t records, size_t bytes);
/* Call it before any stream is freed. y is its sync, or NULL. */
void kith_defer_on_end(struct kith_node *n, struct kith_sync *y);

#endif
