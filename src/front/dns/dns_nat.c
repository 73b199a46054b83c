/* SPDX-License-Identifier: ISC */
#include "front/dns/dns_nat.h"
#include "base/addr.h"

#include <kith/mesh.h>
#include <string.h>

#define CONFIRMED_US (60 * KITH_SECOND) /* a newcomer has confirmed a reported failure by then */

/* Records carry no prefix length, so a LAN counts as a /24. */
static bool share_lan(const struct kith_addr *a, const struct kith_addr *b)
{
	return a->family == 4 && b->family == 4 && memcmp(a->ip, b->ip, 3) == 0;
}

/* A server of another site may answer only at its public address. */
static bool answers_at(const struct kith_node *node, const struct kith_member *m, uint8_t index)
{
	return kith_node_reach(node, &m->mid) == KITH_REACH_DIRECT &&
	       (kith_node_unanswered(node, &m->mid) >> index & 1) == 0;
}

/* Returns whether running members answer in the LAN of this address, and none of them shows that a
 * second site uses the same range. */
static bool is_in_own_lan(const struct kith_node *node, const struct kith_addr *addr)
{
	bool has_neighbour = false;
	struct kith_member other;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &other);) {
		for (uint8_t i = 0; other.status == KITH_STATUS_ALIVE && i < other.addr_count;
		     i++) {
			if (!share_lan(&other.addrs[i], addr))
				continue;
			if (kith_addr_same_host(&other.addrs[i], addr) ||
			    (!other.self && !answers_at(node, &other, i)))
				return false;
			has_neighbour |= !other.self;
		}
	}
	return has_neighbour;
}

/* A member that is down cannot show where it is, so its neighbours decide, unless this host has
 * pinged it in vain while it ran. A sleeper may have been anywhere, and so may a member behind NAT for a
 * host that is behind none. */
static bool may_be_down_nearby(const struct kith_directory *d, const struct kith_member *m)
{
	const struct kith_node *node = d->node;

	return (m->status == KITH_STATUS_FAILED || m->status == KITH_STATUS_RESTARTING) &&
	       (d->names.joined == KITH_NEVER || m->since - d->names.joined < CONFIRMED_US) &&
	       m->absence_mode != KITH_ABSENCE_MODE_SLEEP && kith_node_is_behind_nat(node, NULL);
}

bool kith_dns_has_only_foreign_ipv4(const struct kith_directory *d, const struct kith_member *m)
{
	const struct kith_addr *first = NULL;

	if (kith_directory_is_direct(m)) /* this spares each target of an SRV answer a search */
		return false;
	for (const struct kith_addr *a = m->addrs; a < m->addrs + m->addr_count; a++) {
		if (a->family != 4)
			continue;
		if (!kith_addr_is_private4(a))
			return false;
		first = first != NULL ? first : a;
	}
	return first != NULL && kith_node_is_behind_nat(d->node, &m->mid) &&
	       !(may_be_down_nearby(d, m) && is_in_own_lan(d->node, first));
}
