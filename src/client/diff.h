/* SPDX-License-Identifier: ISC */
/*
 * client/diff.h: turns successive member lists into events.
 *
 * Lists are compared, not replayed from kithd's change log, because that log is bounded and starts
 * empty after a restart. A slow reader skips intermediate states, but never misses the final one.
 */
#ifndef KITH_CLIENT_DIFF_H
#define KITH_CLIENT_DIFF_H

#include "client/copy.h"

struct kith_member_set {
	struct kith_copy *copy;		  /* keeps the texts */
	struct kith_client_member *by_id; /* owned */
	size_t count;
};

/* Starts as zeros. */
struct kith_member_diff {
	struct kith_member_set before, after;
	size_t before_at, after_at;
	struct kith_client_event event;
};

/* Moves on to the next list. All earlier events must have been read. Returns false without memory. */
[[nodiscard]] bool kith_member_diff_advance(struct kith_member_diff *d, struct kith_copy *members);
/* Returns the next difference, or NULL. */
const struct kith_client_event *kith_member_diff_next(struct kith_member_diff *d);
void kith_member_diff_free(struct kith_member_diff *d);

#endif
