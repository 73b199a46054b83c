/* SPDX-License-Identifier: ISC */
/*
 * core/node/leave.h: going away politely: the last record of an epoch says "left", or "restarting" and
 * for how long. It goes into gossip and is put to members until three have said that they got it.
 * The node is done when it has also handed over its user events (core/broadcast/handoff.h).
 */
#ifndef KITH_CORE_LEAVE_H
#define KITH_CORE_LEAVE_H

#include "core/runtime/limits.h"
#include "core/runtime/timer.h"

struct kith_peer;

struct kith_leave {
	bool is_leaving, has_started, is_confirmed, is_done;
	uint32_t id; /* of the put */
	struct kith_mid got[KITH_LEAVE_CONFIRMS];
	uint32_t got_count;
	kith_us next_put, until;
	struct kith_timer timer;
};

[[nodiscard]] bool kith_leave_init(struct kith_node *n);
void kith_leave_fini(struct kith_node *n);
/* The own record already says so; now it is put to others. */
void kith_leave_begin(struct kith_node *n);
void kith_leave_on_got(struct kith_node *n, const struct kith_peer *from, uint32_t id);

#endif
