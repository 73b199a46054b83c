/* SPDX-License-Identifier: ISC */
/*
 * directory/ranked.h: a sorted set with access by key and by rank, each in O(log n).
 *
 * It is a weight-balanced tree whose links are embedded in the items, so no call allocates.
 * A set is a pointer to its root; NULL is the empty set.
 */
#ifndef KITH_DIRECTORY_RANKED_H
#define KITH_DIRECTORY_RANKED_H

#include <stdint.h>

enum { KITH_RANKED_NUMBER_MAX = INT32_MAX };

struct kith_ranked {
	struct kith_ranked *child[2];
	uint32_t count; /* of this subtree */
	/* These serve marks.h. A new item has the number 0. Each change within this subtree sets
	 * the flag, which the set itself never clears. */
	uint32_t number : 31, has_changed : 1;
};

/* Compares a key with an item, like strcmp(). */
typedef int kith_ranked_order(const void *key, struct kith_ranked *item);

/* Adds an item under a key that no other item has. */
void kith_ranked_add(struct kith_ranked **set, kith_ranked_order *order, const void *key,
		     struct kith_ranked *item);
/* Removes the item with this key, which must exist. */
void kith_ranked_remove(struct kith_ranked **set, kith_ranked_order *order, const void *key);
/* Returns the first item that equals the key, or NULL. */
struct kith_ranked *kith_ranked_find(struct kith_ranked *set, kith_ranked_order *order,
				     const void *key);
/* Returns the number of items below the key. */
uint32_t kith_ranked_below(struct kith_ranked *set, kith_ranked_order *order, const void *key);
/* Returns the item that has `rank` items before it. The rank must be below the count. */
struct kith_ranked *kith_ranked_at(struct kith_ranked *set, uint32_t rank);
uint32_t kith_ranked_count(const struct kith_ranked *set);
/* Sets `has_changed` from the root to the item with this key, which must exist. */
void kith_ranked_touch(struct kith_ranked *set, kith_ranked_order *order, const void *key);

#endif
