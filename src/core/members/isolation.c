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

void kith_isolation_count_out(struct kith_node *n, const struct kith_peer *p)
{
	n->peers->stopped -= kith_peer_is_stopped(p);
	n->peers->long_failed -= p->is_long_failed;
}

void kith_isolation_count_in(struct kith_node *n, struct kith_peer *p)
{
	p->is_long_failed = kith_peer_has_verdict(p) && n->now - p->since >= KITH_FAILURE_RECENT;
	n->peers->stopped += kith_peer_is_stopped(p);
	n->peers->long_failed += p->is_long_failed;
}

void kith_isolation_sweep(struct kith_node *n)
{
	for (uint32_t at = kith_ring_seek_failed(n, 0); at < n->peers->count;
	     at = kith_ring_seek_failed(n, at + 1)) {
		kith_isolation_count_out(n, kith_ring_at(n, at));
		kith_isolation_count_in(n, kith_ring_at(n, at));
	}
	kith_isolation_judge(n);
}

void kith_isolation_judge(struct kith_node *n)
{
	struct kith_peers *ps = n->peers;
	const uint32_t failed = ps->by_status[KITH_STATUS_FAILED] - ps->stopped -
				(kith_peers_present(n) > 1 ? ps->long_failed : 0);
	const bool is = failed >= 2 && failed * 3 > failed + kith_peers_present(n);
	struct kith_event e = {.kind = is ? KITH_EVENT_ISOLATED : KITH_EVENT_REJOINED};

	if (is == ps->isolated)
		return;
	ps->isolated = is;
	if (!is)
		ps->rejoined = n->now;
	kith_out_event(n, &e);
}
