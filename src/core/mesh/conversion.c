/* SPDX-License-Identifier: ISC */
/*
 * Signed hubs turn a running full mesh into a partial one; core/local/hubs.c decides when.
 *
 * A full mesh has no links, so the conversion creates them from what the node knows of each member.
 * Nearly all start as DIRECT. Greetings would cost n * n introductions, and would empty the answers
 * meanwhile. A wrong guess ends like any lost path, after a few probes.
 */
#include "core/mesh/state.h"

#include "base/mem.h"
#include "core/members/zone.h"
#include "core/trust/self.h"

void kith_mesh_allow_conversion(struct kith_node *n, bool is_allowed)
{
	n->mesh->allows_conversion = is_allowed;
}

bool kith_mesh_may_convert(const struct kith_node *n)
{
	return n->mesh->allows_conversion && !n->mesh->is_partial;
}

void kith_mesh_keep_groups(struct kith_node *n, bool keeps_groups)
{
	n->mesh->keeps_groups = keeps_groups;
	if (n->peers->count > 0)
		kith_zone_regroup(n);
}

/* A group relies on its members to pass news on, and laptops in their homes cannot. So a node that
 * lacks a path to most of its zone turns to the hubs, as in any partial mesh. */
void kith_mesh_judge_zone(struct kith_node *n)
{
	struct kith_mesh_state *m = n->mesh;
	uint32_t others = 0, unreachable = 0;

	for (uint32_t i = 0; m->keeps_groups && i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		if (p->is_self || p->zone != n->zones->own || !kith_peer_is_up(p))
			continue;
		others++;
		unreachable += !kith_mesh_is_reachable(n, p) && !kith_mesh_is_pending(n, p);
	}
	if (m->is_zone_scattered == (2 * unreachable > others))
		return;
	m->is_zone_scattered = !m->is_zone_scattered;
	kith_zone_regroup(n);
}

static bool is_behind_nat(const struct kith_member_body *body)
{
	return (body->profile & KITH_MEMBER_BEHIND_NAT) != 0;
}

/* A host behind NAT that lacks the mark is suspected again and again, and refutes each time. */
static bool was_suspected(const struct kith_peer *p)
{
	return p->ledger != NULL && (kith_peer_case(p) != NULL || p->ledger->dispute.times > 0);
}

/* Before its start, the node has only the members of a snapshot. */
static bool is_presumed_reachable(const struct kith_node *n, const struct kith_peer *p)
{
	if (n->own->peer == NULL || is_behind_nat(&n->own->body) || is_behind_nat(&p->record->body))
		return false;
	if (kith_silence_is_relay_only(p))
		return false;
	return p->is_reached ||
	       (kith_peer_is_present(p) && !p->is_unconfirmed && !was_suspected(p));
}

static bool reserve_links(struct kith_node *n)
{
	struct kith_mesh_state *m = n->mesh;
	void *links = m->links;
	uint32_t slots = 1;

	for (uint32_t i = 0; i < n->peers->count; i++)
		if (kith_ring_at(n, i)->slot >= slots)
			slots = kith_ring_at(n, i)->slot + 1;
	if (!kith_mem_grow(&n->alloc, &links, &m->link_room, slots, sizeof(*m->links)))
		return false;
	m->links = links;
	return true;
}

static void open_link(struct kith_node *n, struct kith_peer *p)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);

	l->is_hub = n->peer_hooks->is_seed(n, p->record);
	if (is_presumed_reachable(n, p)) {
		l->source_at = n->now;
		/* A member that turns out to send through NAT is then verified at once. */
		l->greeted_at = n->now - KITH_MESH_KEEPALIVE_US;
		kith_mesh_apply(n, p, KITH_ON_CONVERSION);
	} else {
		kith_mesh_part(n, p);
	}
	/* The answer of a hub is its proof. */
	if (l->is_hub || !kith_mesh_is_reachable(n, p))
		kith_mesh_greet_anew(n, p);
}

bool kith_mesh_convert(struct kith_node *n)
{
	if (!reserve_links(n))
		return false;
	n->mesh->is_partial = true;
	for (uint32_t i = 0; i < n->peers->count; i++)
		kith_mesh_init_link(n, kith_ring_at(n, i));
	for (uint32_t i = 0; i < n->peers->count; i++)
		open_link(n, kith_ring_at(n, i));
	if (n->own->peer != NULL)
		kith_mesh_start(n);
	return true;
}
