/* SPDX-License-Identifier: ISC */
/*
 * directory/near.h: how far each member of a directory is from this host, by where both say that
 * they lie.
 *
 * Coordinates move without a change in the directory. So a distance is read from the node on first use,
 * and cached for some seconds.
 */
#ifndef KITH_DIRECTORY_NEAR_H
#define KITH_DIRECTORY_NEAR_H

#include "directory/directory.h"

#define KITH_FAR_US UINT32_MAX /* it is not known how far */

/* Zeros: nothing is measured yet. */
struct kith_near {
	struct kith_distance *cache; /* owned; a hash table by member id */
	uint32_t room;
	uint32_t round;    /* slots of other rounds are stale */
	uint64_t changes;  /* of the snapshot that they belong to */
	uint32_t unix_s;   /* when they were measured */
};

void kith_near_fini(struct kith_near *n, const struct kith_alloc *alloc);
/* To be called after each kith_directory_update(). KITH_ENOMEM. */
[[nodiscard]] int kith_near_update(struct kith_near *n, const struct kith_directory *d, uint32_t unix_s);
/* The estimated round trip to a member of the directory, 0 to this host; or KITH_FAR_US. */
uint32_t kith_near_rtt(const struct kith_near *n, const struct kith_directory *d,
		       const struct kith_member *member);

#endif
