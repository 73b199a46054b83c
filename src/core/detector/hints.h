/* SPDX-License-Identifier: ISC */
/*
 * core/detector/hints.h: members to probe because a peer disagrees about them.
 *
 * A hint only selects a member; the probe decides. Each batch of hints may waste KITH_HINT_PROBES
 * probes of each kind, and every probe that changes the node's mind pays for as many more. A mass
 * failure thus takes a logarithmic number of steps, and a liar gains little.
 */
#ifndef KITH_CORE_HINTS_H
#define KITH_CORE_HINTS_H

#include "core/runtime/timer.h"
#include <kith/types.h>

struct kith_peer;

enum kith_hint_kind {
	KITH_HINT_DOWN, /* the member is up here, and failed or unknown at the peer */
	KITH_HINT_UP,	/* it is failed here, and up at the peer */
	KITH_HINT_KINDS
};

struct kith_hint {
	struct kith_mid member;
	struct kith_mid witness;
	bool has_witness;
};

struct kith_hints {
	struct kith_hint_queue {
		struct kith_hint *list; /* owned; NULL while nothing waits */
		uint32_t count, room;
		uint32_t credit; /* probes that may start */
		kith_us earned_at;
		kith_us stale_at; /* the hints are discarded then, unless probes confirm some */
	} queues[KITH_HINT_KINDS];
	kith_us hurry_until; /* many verdicts are changing */
	kith_us trip_us;     /* the round trip to the member that was asked last */
	struct kith_timer timer;
};

[[nodiscard]] bool kith_hints_init(struct kith_node *n);
void kith_hints_fini(struct kith_node *n);
/* Starts a batch, and discards the rest of the last one. */
void kith_hints_begin(struct kith_node *n, kith_us trip_us);
/* Returns whether hints of the last batch still wait. */
bool kith_hints_are_waiting(const struct kith_node *n);
/* Queues a probe of p, which is up or failed. `witness` has declared it failed, or is NULL. Drops
 * the hint at KITH_HINTS_WAITING, or without memory. */
void kith_hints_add(struct kith_node *n, const struct kith_peer *p, const struct kith_mid *witness);
/* A member that was up has just missed its first round, or a failed one has answered. */
void kith_hints_earn(struct kith_node *n, enum kith_hint_kind kind);
/* Removes a random hint for which there is credit. Returns false if there is none. The caller
 * lowers the credit if it starts a probe. */
bool kith_hints_take(struct kith_node *n, enum kith_hint_kind kind, struct kith_hint *hint);

#endif
