/* SPDX-License-Identifier: ISC */
/* agent/forget.h: applies `kith forget --everywhere`, or newcomers would learn the member here. */
#ifndef KITH_AGENT_FORGET_H
#define KITH_AGENT_FORGET_H

#include <kith/kith.h>

/* All zero is the initial state. */
struct kith_agent_forget {
	uint64_t seen_index;  /* of the last user event that was read */
	uint64_t early_index; /* of the first event whose member was still live; 0: none */
	bool has_new_failure; /* the caller sets it when a member fails or leaves */
};

/* Returns whether the node has forgotten a member, and so has new output. */
bool kith_agent_forget_tick(struct kith_agent_forget *f, struct kith_node *node, kith_us now);

#endif
