/* SPDX-License-Identifier: ISC */
#include "support/crowd_silence.h"

#include "core/node/node.h"

void crowd_silence(struct kith_node *n)
{
	const struct kith_service_entries *os = kith_catalogue_of(n, n->own->peer);
	uint32_t i;

	n->gossip->relayed.full_at = KITH_NEVER / 2;
	n->timing.gossip_tick = 3600 * KITH_SECOND;
	kith_rumor_drop(n, &n->own->peer->rumor, &n->own->peer->record->fact);
	for (i = 0; os != NULL && i < os->count; i++)
		kith_rumor_drop(n, &os->table[i].rumor, &os->table[i].record->fact);
}
