/* SPDX-License-Identifier: ISC */
/*
 * Decides whether only the snapshot claims that a member is up.
 *
 * After a power cut, each host lists all others from its snapshot, so a sync between two of them
 * proves nothing about a third. A member that has kept running is a witness for the whole view.
 */
#include "base/time.h"
#include "core/mesh/mesh.h"
#include "core/node/node.h"

/* Without a witness, a restarted sync peer has found the dead members once it has run this long.
 * The wait is shorter for a member behind a hub, which never answers this node itself. */
static const kith_us judged_us = 120 * KITH_SECOND, judged_by_hub_us = 20 * KITH_SECOND;

static bool is_heard(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_talk *talk = kith_talk_of(n, p);

	return talk != NULL && talk->heard != KITH_NEVER;
}

bool kith_node_is_unproven(const struct kith_node *n, const struct kith_mid *mid)
{
	const struct kith_partners *s = n->partners;
	const struct kith_peer *p;

	if (mid == NULL)
		return n->kept->newest != 0 && !s->has_witness &&
		       n->now < kith_us_add(s->partner_ran_since, judged_us);
	p = kith_peer_find(n, mid);
	if (p == NULL || !p->is_recalled || !kith_peer_is_present(p))
		return false;
	if (p->is_unconfirmed)
		return true;
	if (s->has_witness || p->is_reached || is_heard(n, p))
		return false;
	return n->now < kith_us_add(s->partner_ran_since,
				    kith_mesh_reach(n, p) == KITH_REACH_RELAYED ? judged_by_hub_us
										: judged_us);
}
