/* SPDX-License-Identifier: ISC */
/*
 * directory/hub_rule.h: decides which hubs stay seeds after a new signed list, for the hosts and the
 * simulator.
 *
 * - The former hubs stay seeds until a hub of the new list has answered this host, so a mistyped
 *   list strands nobody.
 * - After that, a former hub lingers only while it answers and a running member lags, because
 *   that member may reach no other hub.
 */
#ifndef KITH_DIRECTORY_HUB_RULE_H
#define KITH_DIRECTORY_HUB_RULE_H

#include <kith/kith.h>

enum { KITH_LINGERING_MAX = 8 };

/* A hub of the newest list, or a former one that is still a seed. */
struct kith_hub_seed {
	bool is_newest, answers;
	bool lingers;
};

/* Returns whether the newest list is proven now, and updates `lingers`. The call that proves the list lets
 * at most KITH_LINGERING_MAX hubs linger, and no other call adds one. */
bool kith_hubs_settle(struct kith_hub_seed *seeds, size_t count, bool was_proven,
		      bool has_lagging_member);
/* Returns whether another running member has not yet confirmed the node's list. */
bool kith_hubs_have_lagging_member(const struct kith_node *n);

#endif
