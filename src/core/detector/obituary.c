/* SPDX-License-Identifier: ISC */
#include "core/detector/obituary.h"

#include "core/members/evidence.h"
#include "core/members/isolation.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/transport/packet.h"

static void add_suspicions(struct kith_packet *pk, const struct kith_peer *about)
{
	const struct kith_case *c = kith_peer_case(about);
	int i;

	for (i = 0; c != NULL && i < c->held_count; i++)
		if (!c->held[i].is_cleared)
			kith_packet_add_record(pk, c->held[i].record->raw);
}

/* When a partition ends, a probe of each member costs less than a new record from each. */
void kith_obituary_carry(const struct kith_node *n, struct kith_packet *pk)
{
	if (kith_peer_is_up(pk->to) || !KITH_USES(n, VERDICTS) ||
	    !(kith_mass_failure_is_recent(n) || pk->to->is_long_failed))
		add_suspicions(pk, pk->to);
}

void kith_obituary_tell(struct kith_node *n, struct kith_peer *to, const struct kith_peer *about)
{
	struct kith_packet pk;

	if (about->status != KITH_STATUS_FAILED || KITH_USES(n, VERDICTS) ||
	    kith_peer_case(about) == NULL || !kith_charge(n, to, KITH_CHARGE_OBITUARY) ||
	    !kith_packet_begin(n, &pk, to))
		return;
	add_suspicions(&pk, about);
	kith_packet_send(n, &pk);
}
