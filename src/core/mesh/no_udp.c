/* SPDX-License-Identifier: ISC */
/*
 * A member behind NAT without UDP reaches only its hubs, over TCP (core/transport/fallback.h).
 *
 *	two missed pings of hubs -> it doubts UDP -> an ack over TCP -> it lacks UDP
 *	an ack by UDP ends both
 *
 * Its greetings of other members then prove nothing, and their gossip port may be closed to it while
 * their services are open. So its answers presume that a public address without the NAT mark works,
 * and the tests of ports decide. The link stays RELAYED: the node neither dials nor probes such a
 * member. The hubs watch it, and while they are down, only those tests do.
 */
#include "core/mesh/state.h"

#include "base/addr.h"
#include "core/mesh/added.h"
#include "core/trust/self.h"

enum { DOUBT_MISSES = 2, OUTER_MISSES = 3, PRESUMING_PERIODS = 8 };

bool kith_mesh_uses_tcp(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->is_partial && kith_mesh_link(n, p)->is_source_tcp &&
	       kith_mesh_is_neighbour(n, p);
}

bool kith_mesh_is_tcp_source(const struct kith_node *n, const struct kith_peer *p,
			     const struct kith_addr *addr)
{
	return kith_mesh_uses_tcp(n, p) && kith_mesh_is_translated(n, p) &&
	       kith_addr_eq(&kith_mesh_link(n, p)->source, addr);
}

bool kith_mesh_is_marked(const struct kith_peer *p)
{
	return (p->record->body.profile & KITH_MEMBER_BEHIND_NAT) != 0;
}

/* A seed behind NAT is in this node's own site, so its answers say nothing about the line. */
static bool is_outer_hub(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_mesh_is_hub(n, p) && !kith_mesh_is_marked(p);
}

bool kith_mesh_misses_hubs(const struct kith_node *n)
{
	return n->mesh->hub_misses == DOUBT_MISSES && !n->mesh->is_hub;
}

/* Probes over TCP keep a server without UDP in the answers, and a fallback would end those probes. */
bool kith_mesh_doubts_udp(const struct kith_node *n)
{
	return kith_mesh_misses_hubs(n) && (n->own->body.profile & KITH_MEMBER_BEHIND_NAT) != 0;
}

bool kith_mesh_lacks_udp(const struct kith_node *n)
{
	return n->mesh->lacks_udp;
}

bool kith_mesh_expects_no_udp(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->lacks_udp && !kith_mesh_is_hub(n, p);
}

/* If a firewall at the hubs drops UDP, such a relay would hide that from the servers, which would then
 * depend on a laptop. */
bool kith_mesh_would_bridge(const struct kith_node *n, const struct kith_peer *from,
			    const struct kith_peer *to)
{
	return n->mesh->lacks_udp && kith_mesh_is_neighbour(n, to) &&
	       kith_mesh_uses_tcp(n, from) != kith_mesh_uses_tcp(n, to);
}

void kith_mesh_on_tcp_proof(struct kith_node *n, const struct kith_peer *p)
{
	if (n->mesh->is_partial)
		kith_mesh_link(n, p)->needs_tcp_probes = true;
}

/* Such a probe costs ten pings, so it is as rare as one across a metered line. */
bool kith_mesh_is_costly(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_mesh_expects_no_udp(n, p) && kith_mesh_link(n, p)->needs_tcp_probes;
}

void kith_mesh_count_miss(struct kith_node *n, const struct kith_peer *p)
{
	n->mesh->hub_misses += is_outer_hub(n, p) && n->mesh->hub_misses < DOUBT_MISSES;
}

void kith_mesh_count_outer_miss(struct kith_node *n, const struct kith_peer *p)
{
	n->mesh->outer_misses += n->mesh->is_partial && kith_mesh_is_neighbour(n, p) &&
				 !kith_mesh_is_marked(p) && n->mesh->outer_misses < OUTER_MISSES;
}

bool kith_mesh_misses_outside(const struct kith_node *n)
{
	return n->mesh->outer_misses == OUTER_MISSES &&
	       (n->own->body.profile & KITH_MEMBER_BEHIND_NAT) != 0;
}

/* --- presumed addresses ---------------------------------------------------------------------- */

void kith_mesh_note_silence(struct kith_node *n, const struct kith_peer *p)
{
	kith_mesh_link(n, p)->has_ignored_udp |= n->mesh->hub_misses == 0 && n->mesh->hubs > 0;
}

/* Returns the index of an address of p that may work without a proof, or -1. */
static int likely_address(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_member_body *body = &p->record->body, *own = &n->own->body;
	const struct kith_mesh_link *l = kith_mesh_link(n, p);

	if (p->is_self || l->is_hub || l->has_ignored_udp || kith_mesh_is_marked(p))
		return -1;
	for (int i = 0; i < body->addr_count; i++)
		for (int k = 0; k < own->addr_count; k++)
			if (body->addrs[i].family == own->addrs[k].family &&
			    kith_added_is_public(&body->addrs[i]) &&
			    kith_mesh_greets_family(n, p, body->addrs[i].family))
				return i;
	return -1;
}

int kith_mesh_presumed_address(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->presuming_periods == 0 || kith_mesh_is_reachable(n, p)
		       ? -1
		       : likely_address(n, p);
}

static void presume_for(struct kith_node *n, uint8_t periods)
{
	const bool changes = (n->mesh->presuming_periods > 0) != (periods > 0);

	n->mesh->presuming_periods = periods;
	for (uint32_t i = 0; changes && i < n->peers->count; i++)
		kith_peer_changed(n, kith_ring_at(n, i));
}

/* Only the paths that can be presumed are given up. The others keep their probes over TCP. */
static void fall_back(struct kith_node *n)
{
	presume_for(n, PRESUMING_PERIODS);
	for (uint32_t i = 0; i < n->peers->count; i++)
		if (likely_address(n, kith_ring_at(n, i)) >= 0)
			kith_mesh_apply(n, kith_ring_at(n, i), KITH_ON_SELF_MOVED);
}

void kith_mesh_on_ack(struct kith_node *n, const struct kith_peer *p, bool is_over_tcp)
{
	struct kith_mesh_state *m = n->mesh;

	if (!is_over_tcp && !kith_mesh_is_marked(p))
		m->outer_misses = 0;
	if (!is_outer_hub(n, p))
		return;
	if (!is_over_tcp)
		m->hub_misses = 0;
	if (m->lacks_udp == (is_over_tcp && kith_mesh_doubts_udp(n)))
		return;
	m->lacks_udp = !m->lacks_udp;
	if (m->lacks_udp)
		fall_back(n);
	kith_mesh_greet_all(n);
}

/* The presumption outlasts the doubt. The greetings take a while after UDP has returned, and a move
 * removes the NAT mark until a seed has seen the node again. */
void kith_mesh_review_presumption(struct kith_node *n)
{
	struct kith_mesh_state *m = n->mesh;

	if (m->lacks_udp && kith_mesh_doubts_udp(n))
		presume_for(n, PRESUMING_PERIODS);
	else if (m->presuming_periods > 0)
		presume_for(n, m->presuming_periods - 1);
	m->lacks_udp &= m->presuming_periods > 0;
}
