/* SPDX-License-Identifier: ISC */
/* The hosts behind NAT in a full mesh. They are notes, because one stray container is no fault of the
 * cluster, and a new host's test of its address may still be under way. */
#include "base/addr.h"
#include "query/state/problems.h"
#include "query/state/reach.h"

#include <stdio.h>

static const char cure[] = "unless its gossip port can be forwarded to it, " KITH_MESH_CURE;

static void members_behind_nat(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	char addr[KITH_ADDR_TEXT_MAX], rest[32] = "";
	struct kith_member m, first;
	uint32_t count = 0;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		if (m.status != KITH_STATUS_LEFT && kith_node_is_behind_nat(node, &m.mid) &&
		    count++ == 0)
			first = m;
	if (count == 0)
		return;
	if (count > 1)
		snprintf(rest, sizeof(rest), "; and %u more", count - 1);
	kith_problem(s, KITH_PROBLEM(MEMBER_BEHIND_NAT, .hint = cure),
		     "%s is behind NAT and has never answered at %s, so the answers omit it%s",
		     first.name, kith_addr_print(&first.addrs[0], addr, sizeof(addr)), rest);
}

void kith_problems_of_nat(struct kith_condition *s)
{
	char addr[KITH_ADDR_TEXT_MAX];

	if (kith_node_mesh(s->app->host.node) == KITH_MESH_PARTIAL)
		return;
	if (kith_node_is_behind_nat(s->app->host.node, NULL))
		kith_problem(s, KITH_PROBLEM(BEHIND_NAT, .hint = cure),
			     "this host is behind NAT, and a seed has not reached it at %s",
			     kith_addr_print(&s->self.addrs[0], addr, sizeof(addr)));
	members_behind_nat(s);
}
