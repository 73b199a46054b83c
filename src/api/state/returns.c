/* SPDX-License-Identifier: ISC */
#include "api/state/returns.h"

const struct kith_return *kith_return_of(uint32_t starts, enum kith_boot boot)
{
	static const struct kith_return ran = {
		"ran", "its kithd ran throughout, but was cut off or paused"};
	static const struct kith_return rebooted = {"rebooted", "its host rebooted"};
	static const struct kith_return restarted = {"restarted",
						     "its kithd restarted, without a reboot"};
	static const struct kith_return started = {"started",
						   "its kithd restarted, or its host rebooted"};

	if (starts == 0)
		return &ran;
	if (boot == KITH_BOOT_NEW)
		return &rebooted;
	/* An earlier start may have followed a boot. */
	return boot == KITH_BOOT_SAME && starts == 1 ? &restarted : &started;
}

const struct kith_return *kith_member_return(const struct kith_node *node,
					     const struct kith_member *m)
{
	uint32_t cursor = 0, departure_epoch = 0;
	bool is_away = false, has_returned = false;
	struct kith_why why;

	while (kith_node_why(node, &m->mid, &cursor, &why)) {
		if (why.kind != KITH_WHY_STATUS && why.kind != KITH_WHY_RESTORED)
			continue;
		if (why.to != KITH_STATUS_ALIVE && !is_away)
			departure_epoch = why.epoch;
		has_returned = why.to == KITH_STATUS_ALIVE && is_away;
		is_away = why.to != KITH_STATUS_ALIVE;
	}
	if (!has_returned || m->self)
		return NULL;
	return kith_return_of(m->epoch - departure_epoch, kith_node_boot(node, &m->mid));
}
