/* SPDX-License-Identifier: ISC */
/* host/forget.h: applies the `kith forget --everywhere` and the force-leave of other hosts. */
#ifndef KITH_HOST_FORGET_H
#define KITH_HOST_FORGET_H

#include <kith/broadcast.h>
#include <kith/kith.h>

/* All zero is the initial state. */
struct kith_forget_cursor {
	uint64_t seen_index;  /* of the last user event that was read */
	uint64_t early_index; /* of the first event whose member was still live; 0: none */
	bool has_new_failure; /* the caller sets it when a member fails or leaves */
};

/* Gets each such event in its order, and perhaps again. `m` is the member that the node is about to
 * forget because of it, or NULL. */
typedef void kith_forgetting_f(void *ctx, const struct kith_broadcast *e,
			       const struct kith_member *m);

/* Reads the new user events. Returns whether the node has forgotten a member. `on_forgetting` may
 * be NULL. */
bool kith_forget_apply(struct kith_forget_cursor *c, struct kith_node *node, kith_us now,
		       kith_forgetting_f *on_forgetting, void *ctx);

#endif
