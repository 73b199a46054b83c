/* SPDX-License-Identifier: ISC */
#include "api/state/reach.h"
#include "base/addr.h"
#include <string.h>

const char *kith_reach_word(const struct kith_node *node, const struct kith_member *m)
{
	if (kith_node_mesh(node) == KITH_MESH_FULL || m->status == KITH_STATUS_FAILED ||
	    m->status == KITH_STATUS_LEFT)
		return NULL;
	switch (kith_node_reach(node, &m->mid)) {
	case KITH_REACH_DIRECT:
		return "direct";
	case KITH_REACH_PENDING:
		return "pending";
	case KITH_REACH_INBOUND:
		return "nat";
	default:
		return kith_node_lacks_hub(node) ? "none" : "relayed";
	}
}

const char *kith_reach_fallback_word(const struct kith_node *node, const struct kith_member *m)
{
	const enum kith_fallback fallback = kith_node_fallback(node, &m->mid);

	if (fallback == KITH_FALLBACK_NONE || kith_reach_word(node, m) == NULL)
		return NULL;
	return fallback == KITH_FALLBACK_TCP ? "tcp" : "presumed";
}

const char *kith_reach_target_word(const struct kith_node *node, const struct kith_member *m)
{
	if (kith_node_mesh(node) == KITH_MESH_FULL || m->status != KITH_STATUS_FAILED)
		return kith_reach_word(node, m);
	return kith_node_reach(node, &m->mid) == KITH_REACH_DIRECT ? "direct" : "none";
}

bool kith_reach_is_other_site(const struct kith_node *node, const struct kith_member *m)
{
	return !kith_node_has_reached(node, &m->mid) && !kith_node_is_hub(node, NULL) &&
	       !kith_node_is_hub(node, &m->mid);
}

bool kith_reach_is_required(const struct kith_node *node, const struct kith_member *m)
{
	struct kith_seed seed;

	if (kith_node_mesh(node) == KITH_MESH_FULL)
		return true;
	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);)
		if (kith_addr_is_among(&seed.addr, m->addrs, m->addr_count))
			return true;
	return false;
}

bool kith_reach_is_only_hub(const struct kith_node *node, const struct kith_member *m)
{
	struct kith_member other;

	if (kith_node_mesh(node) == KITH_MESH_FULL || !kith_reach_is_required(node, m))
		return false;
	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &other);)
		if (other.status == KITH_STATUS_ALIVE && kith_reach_is_required(node, &other) &&
		    kith_node_reach(node, &other.mid) == KITH_REACH_DIRECT &&
		    memcmp(&other.mid, &m->mid, sizeof(m->mid)) != 0)
			return false;
	return true;
}
