/* SPDX-License-Identifier: ISC */
/*
 * directory/admitted.h: the names that an authority has given to a member.
 *
 * A name stays here after its member is forgotten, because a handler may still trust that name.
 * Hosts of tickets and pools add nothing, so they cannot fill the set.
 */
#ifndef KITH_DIRECTORY_ADMITTED_H
#define KITH_DIRECTORY_ADMITTED_H

#include "directory/ranked.h"
#include <kith/kith.h>

enum { KITH_ADMITTED_MAX = 65536 }; /* about 5 MB */

struct kith_admitted_name {
	struct kith_ranked link;
	struct kith_mid mid; /* the last member that was admitted under the name */
	char name[];
};

/* Starts as all zeros. */
struct kith_admitted {
	struct kith_ranked *names; /* owned */
	uint64_t changes;
	bool is_incomplete; /* a name may be missing for lack of room or memory */
};

void kith_admitted_add(struct kith_admitted *a, const struct kith_alloc *alloc,
		       struct kith_bytes name, const struct kith_mid *mid);
/* Returns the member that was admitted under the name, or NULL. */
const struct kith_mid *kith_admitted_find(const struct kith_admitted *a, struct kith_bytes name);
/* Returns NULL after the last name. */
const struct kith_admitted_name *kith_admitted_at(const struct kith_admitted *a, uint32_t rank);
void kith_admitted_fini(struct kith_admitted *a, const struct kith_alloc *alloc);

#endif
