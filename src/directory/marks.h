/* SPDX-License-Identifier: ISC */
/*
 * directory/marks.h: one query's marks on the items of a sorted set (ranked.h).
 *
 * All queries share a numbering of the items, and each has three bits for each number: the item is
 * skipped, the item is kept, and its whole subtree is skipped. A change only takes the item's
 * number away, whatever the count of queries. A query clears its bits for the changed items when it
 * next runs, which costs O(log n) for each of them.
 */
#ifndef KITH_DIRECTORY_MARKS_H
#define KITH_DIRECTORY_MARKS_H

#include "directory/ranked.h"

#include <kith/types.h>

struct kith_directory;

/* Of one set. It starts as zeros. */
struct kith_numbering {
	struct kith_number *all; /* owned; no item has the number 0 */
	uint32_t room, highest, first_free;
	uint64_t version; /* rises whenever changed items get numbers */
};

/* Of one query in one set. It starts as zeros. */
struct kith_marks {
	struct kith_mark_block *blocks; /* owned */
	uint32_t room;
	uint64_t version; /* of the numbering */
};

enum { KITH_MARK_SKIPPED = 1, KITH_MARK_KEPT = 2 };

/* Returns the marks for an item that has none: at least one. */
typedef unsigned kith_marks_judge(const void *ctx, struct kith_ranked *item);

/* Removes the marks of all items that have changed. Returns false without memory. */
[[nodiscard]] bool kith_marks_update(struct kith_directory *d, struct kith_marks *m,
				     struct kith_numbering *n, struct kith_ranked *set);
/* Returns the first rank from `rank` on whose item is not skipped, or `end`. It judges the unmarked
 * items on its way. Update the marks first. */
uint32_t kith_marks_next(struct kith_marks *m, struct kith_ranked *set, uint32_t rank, uint32_t end,
			 kith_marks_judge *judge, const void *ctx);
/* This needs no update. */
bool kith_marks_keep(const struct kith_marks *m, const struct kith_numbering *n,
		     const struct kith_ranked *item);
size_t kith_marks_bytes(const struct kith_marks *m);

/* Call it before an item leaves its set, or with kith_ranked_touch() when it changes. */
void kith_numbering_forget(struct kith_numbering *n, struct kith_ranked *item);
/* No marks may remain. */
void kith_numbering_clear(struct kith_directory *d, struct kith_numbering *n,
			  struct kith_ranked *set);

#endif
