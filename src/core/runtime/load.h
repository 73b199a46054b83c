/* SPDX-License-Identifier: ISC */
/*
 * core/runtime/load.h: detects that the node gets too little processor time.
 *
 * The node is overloaded while its timers keep running late. It then sheds the work that could make
 * other members late too.
 *
 * Without that, hosts keep each other overloaded: the busiest member answers late and is suspected,
 * and the probes of all others then make it later still. An overloaded node therefore lengthens its
 * rounds, gossips less and delays its syncs. A lateness of Td or more is severe.
 */
#ifndef KITH_CORE_LOAD_H
#define KITH_CORE_LOAD_H

#include "core/runtime/bucket.h"

struct kith_node;

struct kith_load {
	kith_us late_at; /* the last late input, or 0 */
	kith_us lag_us;
	kith_us overloaded_until, severe_until, mass_join_until;
	struct kith_bucket gossip, joins;
};

/* Records that the current input came late_us after the earliest timer was due. */
void kith_load_sample(struct kith_node *n, kith_us late_us);
/* Returns the recent lateness of timers, or 0 unless the node is overloaded. */
kith_us kith_load_lag_us(const struct kith_node *n);
/* Returns whether the lag is so long that a member's silence proves little. */
bool kith_load_is_severe(const struct kith_node *n);
/* Returns the extra time for a stalled or unconfirmed suspect; 0 unless the overload is severe. */
kith_us kith_load_allowance_us(const struct kith_node *n);
/* Returns whether the node may send one more round of gossip datagrams, and counts the round. */
bool kith_load_may_gossip(struct kith_node *n);
void kith_load_count_join(struct kith_node *n);
/* Returns whether members join so fast that syncs spread them more cheaply than gossip. */
bool kith_load_is_mass_join(const struct kith_node *n);

#endif
