/* SPDX-License-Identifier: ISC */
/*
 * directory/tally.h: the distinct names of some instances, each with its distinct tags.
 *
 * A tally is a sorted set of names, in the directory's order. Tags are in the order of their bytes.
 */
#ifndef KITH_DIRECTORY_TALLY_H
#define KITH_DIRECTORY_TALLY_H

#include "directory/ranked.h"

#include <kith/kith.h>

/* A name or a tag. */
struct kith_tally_row {
	struct kith_ranked link;
	struct kith_ranked *tags; /* owned; of a name */
	struct kith_bytes text;	  /* follows this struct */
	uint32_t uses;
};

/* Returns 1 if a name or tag is new, and otherwise 0. After KITH_ENOMEM, free the tally. */
[[nodiscard]] int kith_tally_add(struct kith_ranked **tally, const struct kith_alloc *alloc,
				 const struct kith_service *s);
/* Takes back an added instance. Returns whether a name or tag has gone. */
bool kith_tally_remove(struct kith_ranked **tally, const struct kith_alloc *alloc,
		       const struct kith_service *s);
void kith_tally_free(struct kith_ranked **tally, const struct kith_alloc *alloc);
size_t kith_tally_bytes(struct kith_ranked *tally);
/* Returns a name of a tally, or a tag of a name. */
const struct kith_tally_row *kith_tally_at(struct kith_ranked *set, uint32_t rank);

#endif
