/* SPDX-License-Identifier: ISC */
/* api/state/hubs.h: sorts the members by their reports about the signed list of hubs. */
#ifndef KITH_QUERY_STATE_HUBS_H
#define KITH_QUERY_STATE_HUBS_H

#include <kith/kith.h>

enum kith_hubs_group {
	KITH_HUBS_GROUP_FOLLOWING,
	KITH_HUBS_GROUP_WAITING, /* running, with an older list or without an answer from its hubs */
	KITH_HUBS_GROUP_ABSENT,	 /* the same, but not running */
	KITH_HUBS_GROUP_UNABLE,	 /* running, without any list */
	KITH_HUBS_GROUP_COUNT	 /* also the group of a member that has left */
};

enum kith_hubs_group kith_hubs_group_of(const struct kith_node *node, const struct kith_member *m);

#endif
