/* SPDX-License-Identifier: ISC */
#include "core/members/isolation.h"

#include "core/members/peer.h"
#include "core/runtime/state.h"

bool kith_peer_is_stopped(const struct kith_peer *p)
{
	return p->status == KITH_STATUS_FAILED && p->record->body.state == KITH_MEMBER_RESTARTING;
}

bool kith_isolation_is_recent(const struct kith_node *n)
{
	return n->peers->isolated ||
	       kith_us_elapsed(n->peers->rejoined, n->now) < KITH_FLAP_REJOINED;
}

void kith_isolation_judge(struct kith_node *n)
{
	struct kith_peers *ps = n->peers;
	const uint32_t failed = ps->by_status[KITH_STATUS_FAILED] - ps->stopped;
	const bool is = failed >= 2 && failed * 3 > failed + kith_peers_present(n);
	struct kith_event e = {.kind = is ? KITH_EVENT_ISOLATED : KITH_EVENT_REJOINED};

	if (is == ps->isolated)
		return;
	ps->isolated = is;
	if (!is)
		ps->rejoined = n->now;
	kith_out_event(n, &e);
}
