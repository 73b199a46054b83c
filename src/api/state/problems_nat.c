/* SPDX-License-Identifier: ISC */
/* The hosts behind NAT. They are notes, because one stray container is no fault of the cluster, and
 * a new host's test of its address may still be under way. */
#include "api/state/problems.h"
#include "api/state/reach.h"
#include "base/addr.h"

#include <stdio.h>

static const char cure[] = "unless its gossip port can be forwarded to it, " KITH_MESH_CURE;

static void members_behind_nat(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	char addr[KITH_ADDR_TEXT_MAX], rest[32] = "";
	const uint32_t count = s->behind_nat;
	struct kith_member first;

	if (count == 0 || kith_node_member(node, &s->first_behind_nat, &first) != 0)
		return;
	if (count > 1)
		snprintf(rest, sizeof(rest), "; and %u more", count - 1);
	kith_problem(s, KITH_PROBLEM(MEMBER_BEHIND_NAT, .hint = cure),
		     "%s is behind NAT and has never answered at %s, so the answers omit it%s",
		     first.name, kith_addr_print(&first.addrs[0], addr, sizeof(addr)), rest);
}

/* In a partial mesh, NAT matters only to a host's services, and a laptop's are not meant for others. */
static void closed_server(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	struct kith_addr outer = s->feedback.seen_at;
	char addr[KITH_ADDR_TEXT_MAX];

	if (!kith_node_is_behind_nat(node, NULL) || outer.family == 0 ||
	    s->self.absence_mode == KITH_ABSENCE_MODE_SLEEP ||
	    kith_node_services_of(node, &s->self.mid, &(uint32_t){0}, &(struct kith_service){}) <=
		    0)
		return;
	outer.port = s->self.addrs[0].port;
	kith_problem(
		s,
		KITH_PROBLEM(BEHIND_NAT,
			     .hint = "if other sites need its services, open or forward that port "
				     "for TCP and UDP, and run kith reload"),
		"this host is behind NAT, and no hub has reached it at %s",
		kith_addr_print(&outer, addr, sizeof(addr)));
}

void kith_problems_of_nat(struct kith_condition *s)
{
	char addr[KITH_ADDR_TEXT_MAX];

	if (kith_node_mesh(s->app->host.node) == KITH_MESH_PARTIAL) {
		closed_server(s);
		return;
	}
	if (kith_node_is_behind_nat(s->app->host.node, NULL))
		kith_problem(s, KITH_PROBLEM(BEHIND_NAT, .hint = cure),
			     "this host is behind NAT, and a seed has not reached it at %s",
			     kith_addr_print(&s->self.addrs[0], addr, sizeof(addr)));
	members_behind_nat(s);
}
