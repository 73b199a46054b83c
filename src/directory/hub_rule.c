/* SPDX-License-Identifier: ISC */
#include "directory/hub_rule.h"

#include <kith/mesh.h>

bool kith_hubs_settle(struct kith_hub_seed *seeds, size_t count, bool was_proven,
		      bool has_lagging_member)
{
	bool is_proven = was_proven;
	size_t former = 0;

	for (size_t i = 0; i < count; i++)
		is_proven |= seeds[i].is_newest && seeds[i].answers;
	for (size_t i = 0; i < count; i++) {
		if (is_proven && !was_proven)
			seeds[i].lingers = !seeds[i].is_newest && former++ < KITH_LINGERING_MAX;
		seeds[i].lingers &= seeds[i].answers && has_lagging_member;
	}
	return is_proven;
}

bool kith_hubs_have_lagging_member(const struct kith_node *n)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(n, &cursor, &m);)
		if ((m.status == KITH_STATUS_ALIVE || m.status == KITH_STATUS_SUSPECT) && !m.self &&
		    kith_node_hubs_of(n, &m.mid) != KITH_HUBS_FOLLOWED)
			return true;
	return false;
}
