/* SPDX-License-Identifier: ISC */
#include "directory/peers.h"
#include "directory/directory_in.h"

enum kith_peers_meaning kith_peers_meaning(const struct kith_directory *d, const char *cluster)
{
	const struct kith_bytes label = kith_bytes_of(KITH_PEERS_LABEL);
	const struct kith_name_group *zone = kith_name_group_find(d->sets.zones, label);

	if (kith_fold_compare(kith_bytes_of(cluster), label) == 0)
		return KITH_MEANS_CLUSTER;
	return zone != NULL && zone->assigned_users > 0 ? KITH_MEANS_ZONE : KITH_MEANS_PEERS;
}

/* A failed host still counts, because the others would otherwise form a cluster without it. */
bool kith_selects_peer(const struct kith_selection *s, const struct kith_offer *o)
{
	const struct kith_directory *d = s->range.directory;

	if (o->member->status == KITH_STATUS_LEFT || !kith_selection_lists(s, o))
		return false;
	return o->route.is_external || (!kith_directory_index(d, o->member).is_hidden &&
					!kith_directory_has_successor(d, &o->member->mid));
}
