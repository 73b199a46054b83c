/* SPDX-License-Identifier: ISC */
/* daemon/network_problems.h: logs when a network problem of kith status, or member_too_old, begins
 * and ends. The node has no event for these, because they are conclusions from several observations.
 * It also tests a blocked TCP port again. */
#ifndef KITH_DAEMON_NETWORK_PROBLEMS_H
#define KITH_DAEMON_NETWORK_PROBLEMS_H

#include "api/state/state.h"
#include "daemon/runtime/log.h"

enum { KITH_NETWORK_PROBLEMS_CODES = 16 }; /* more than the poll can find */

struct kith_network_problems {
	struct {
		const char *code; /* static; NULL: the entry is free */
		kith_us seen_at;
	} open[KITH_NETWORK_PROBLEMS_CODES];
	kith_us poll_at, ping_at, versions_at;
	uint32_t alive;		/* members at the last look at their versions */
	struct kith_mid pinged; /* last */
	uint32_t cursor;	/* of kith_node_symptoms(): the next member to ping */
};

/* Call it in each turn. It polls at most once a second, and never wakes the daemon. */
void kith_network_problems_turn(struct kith_network_problems *l, struct kith_log *log,
				struct kith_app *app);

#endif
