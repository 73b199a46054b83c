/* SPDX-License-Identifier: ISC */
/*
 * base/rendezvous.h: which of several instances a key belongs to, so that everybody who knows the same
 * ones agrees without a word: rendezvous hashing (Thaler and Ravishankar, 1998) with weights (Schindelhauer
 * and Schomaker, 2005). When an instance goes, its keys are shared out and no other key moves.
 *
 *	kith_rendezvous_pick(kith_rendezvous_key(key), candidates, count, best, most)
 *	-> best[0] has the key, best[1] takes over when it goes, ...
 *
 * Whole numbers throughout: the same answer on every machine.
 */
#ifndef KITH_BASE_RENDEZVOUS_H
#define KITH_BASE_RENDEZVOUS_H

#include <kith/types.h>

enum { KITH_PICKED_MAX = 16 }; /* a key has one place, and a few to go to when that is gone */

struct kith_rendezvous {
	uint64_t cost;
	uint32_t place;
};

/* Keeps the `most` cheapest ones in `best`, cheapest first; of equal ones that which came first. */
void kith_rendezvous_add(struct kith_rendezvous *best, uint32_t *count, uint32_t most, uint64_t cost,
			 uint32_t place);

/* An instance has its weight's share of all keys; with weight 0 none, as long as there are others. */
struct kith_rendezvous_candidate {
	uint64_t hash; /* of kith_rendezvous_instance() */
	uint32_t place;
	uint16_t weight;
	uint8_t weight_percent; /* only this much of the weight counts; 0 means 100 */
};
uint64_t kith_rendezvous_key(struct kith_bytes key);
uint64_t kith_rendezvous_instance(const struct kith_mid *owner, struct kith_bytes id);
/* Fills `best` with up to `most` (at least 1) candidates, and returns their number. */
uint32_t kith_rendezvous_pick(uint64_t key_hash, const struct kith_rendezvous_candidate *all,
			      uint32_t count, struct kith_rendezvous *best, uint32_t most);

#endif
