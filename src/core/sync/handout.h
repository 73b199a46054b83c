/* SPDX-License-Identifier: ISC */
/*
 * core/sync/handout.h: moves announced cluster keys between members.
 *
 * Each member record shows the announcement that its owner has stored. A node that is behind dials
 * such a member. That member sends its authority records, then the keys, and declines the rest of
 * the sync. A caller with a dropped key gets the same answer during the grace period.
 * In a partial mesh, a member that is ahead of all its hubs dials one and brings it the keys.
 */
#ifndef KITH_CORE_HANDOUT_H
#define KITH_CORE_HANDOUT_H

#include "core/transport/stream.h"

struct kith_peer;

struct kith_handouts {
	bool is_fetching;
	uint8_t failures;    /* fetches in a row that brought nothing */
	uint32_t deliveries; /* attempts to bring a hub the announcement delivered_number */
	uint64_t delivered_number;
	uint64_t delivery; /* the stream of the last call to a hub */
	kith_us delivery_wait_us;
	kith_us next_fetch_at, next_search_at, next_delivery_at;
};

/* Starts a fetch if p, which has just made direct contact, is ahead. */
void kith_handout_heard(struct kith_node *n, const struct kith_peer *p);
/* Decides whether a sync that this node has dialled begins with the keys. */
void kith_handout_on_open(const struct kith_node *n, struct kith_stream *s);
/* Decides whether the caller gets the keys. Returns false to close the stream. */
bool kith_handout_on_hello(const struct kith_node *n, struct kith_stream *s,
			   const struct kith_msg *hello);
/* Fills in the message that follows the authority records. Returns false if there is none. */
bool kith_handout_message(const struct kith_node *n, const struct kith_stream *s,
			  struct kith_msg *m);
bool kith_handout_on_keys(struct kith_node *n, struct kith_stream *s, const struct kith_msg *m);
void kith_handout_on_end(struct kith_node *n, const struct kith_stream *s,
			 enum kith_seed_result result);
/* Brings the number in the local member record up to date. */
void kith_handout_confirm(struct kith_node *n);

#endif
