/* SPDX-License-Identifier: ISC */
#include "core/detector/marked.h"

#include "base/addr.h"
#include "core/mesh/mesh.h"
#include "core/transport/packet.h"
#include "core/trust/self.h"

enum { PINGS_AT_ONCE = 16 };

/* A reachable member has usually cleared its mark by the first ping. */
static const kith_us first_gap_us = 2 * KITH_SECOND, last_gap_us = 32 * KITH_SECOND;

static bool has_mark(const struct kith_member_fact *record)
{
	return (record->body.profile & KITH_MEMBER_BEHIND_NAT) != 0;
}

bool kith_marked_is_behind_nat(const struct kith_node *n, const struct kith_peer *p)
{
	return has_mark(p->record) && !p->is_self &&
	       !(kith_mesh_is_partial(n) ? kith_mesh_has_reached(n, p)
					 : p->has_answered_at_address);
}

bool kith_marked_is_hidden(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_marked_is_behind_nat(n, p) && !kith_mesh_is_partial(n);
}

static bool keeps_addresses(const struct kith_peer *p, const struct kith_member_body *next)
{
	for (uint8_t i = 0; i < p->record->body.addr_count; i++)
		if (!kith_addr_is_among(&p->record->body.addrs[i], next->addrs, next->addr_count))
			return false;
	return true;
}

void kith_marked_on_record(struct kith_node *n, struct kith_peer *p,
			   const struct kith_member_fact *record)
{
	const bool is_elsewhere = p->record == NULL || !keeps_addresses(p, &record->body);

	if (is_elsewhere)
		p->has_answered_at_address = false;
	if (!has_mark(record) || kith_mesh_is_partial(n) ||
	    !(is_elsewhere || !has_mark(p->record) || record->epoch != p->record->epoch))
		return;
	n->marked->gap_us = first_gap_us;
	kith_timer_set_earlier(n, &n->marked->timer, n->now + kith_timer_jittered(n, first_gap_us));
}

void kith_marked_on_answer(struct kith_node *n, struct kith_peer *p)
{
	const bool was_hidden = kith_marked_is_hidden(n, p);

	p->has_answered_at_address = true;
	if (!was_hidden)
		return;
	p->is_kept = false;
	kith_peer_changed(n, p);
}

void kith_marked_on_timer(struct kith_node *n, void *)
{
	struct kith_marked *m = n->marked;
	uint32_t pings = 0;

	for (uint32_t i = 0; i < n->peers->count && pings < PINGS_AT_ONCE && !n->own->is_over;
	     i++) {
		struct kith_peer *p = kith_ring_at(n, m->cursor++ % n->peers->count);

		if (kith_marked_is_hidden(n, p) && kith_peer_is_up(p)) {
			kith_packet_send_ping(n, p);
			pings++;
		}
	}
	if (pings > 0 && m->gap_us < last_gap_us) {
		m->gap_us *= 2;
		kith_timer_set(n, &m->timer, n->now + kith_timer_jittered(n, m->gap_us));
	}
}
