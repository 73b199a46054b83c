/* SPDX-License-Identifier: ISC */
/*
 * daemon/runtime/budget.h: bounds the gossip work in one turn of the event loop.
 *
 * The bound is elapsed time, so a process that the kernel rarely runs ends its turns early. It then
 * sends its acks and answers local queries before it reads more. Unread input stays in the sockets.
 */
#ifndef KITH_DAEMON_BUDGET_H
#define KITH_DAEMON_BUDGET_H

#include <ev.h>
#include <stdbool.h>

static inline bool kith_budget_is_spent(struct ev_loop *loop)
{
	const double budget_s = 0.05;

	return ev_time() - ev_now(loop) > budget_s;
}

#endif
