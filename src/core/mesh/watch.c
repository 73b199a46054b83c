/* SPDX-License-Identifier: ISC */
/*
 * The hubs watch the branches, so that no other member has to probe through a hub.
 *
 *	branch: pings the hubs in turn -> hub: probes it when a ping is late -> votes.c
 */
#include "core/mesh/state.h"

#include "core/members/evidence.h"
#include "core/members/talk.h"
#include "core/members/zone.h"
#include "core/trust/self.h"

enum { DIFFERING_ACKS = 8, DIFFERING_RELAYED_PERIODS = 4 };

/* --- the probes of each period --------------------------------------------------------------- */

/* A hub also probes the live members that are not its neighbours. Otherwise only the predecessor of
 * such a member would probe it, and that host may have forgotten it. */
static struct kith_peer *find_unheard(const struct kith_node *n)
{
	for (uint32_t i = 0; i < n->peers->count; i++) {
		struct kith_peer *p = kith_ring_at(n, (n->mesh->turn / 4 + i) % n->peers->count);

		if (kith_peer_is_up(p) && kith_mesh_reach(n, p) == KITH_REACH_RELAYED)
			return p;
	}
	return NULL;
}

/* Returns the time in which a branch with the hub's own period pings all hubs. */
static kith_us hub_cycle_us(const struct kith_node *n)
{
	return (n->mesh->hubs + 1) * n->timing.period;
}

/* A lone hub needs the acks, which show it the clocks of others and restore its local health. If
 * half of the members are hubs, their probes are so frequent that they find a death first. */
static bool may_omit_probes(const struct kith_node *n)
{
	return n->mesh->hubs > 0 && 2 * (n->mesh->hubs + 1) < n->mesh->neighbours_up;
}

/* Returns whether the pings of p replace this hub's regular probes. Probes find the death of a
 * branch with another period earlier, and test the path to a member that answers can name. */
static bool is_watched_closely(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mesh_link *l = kith_mesh_link(n, p);

	if (kith_mesh_expects_beat(n, p))
		return true;
	return may_omit_probes(n) && l->ping_due_at != KITH_NEVER &&
	       kith_mesh_reach(n, p) == KITH_REACH_INBOUND && l->has_rhythm &&
	       l->ping_gap_us > hub_cycle_us(n) - n->timing.period / 2 &&
	       l->ping_gap_us < hub_cycle_us(n) + n->timing.period / 2;
}

/* Without a round trip, a hub would time out too early on a distant branch. */
static bool is_measured(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_talk *talk = kith_talk_of(n, p);

	return talk != NULL && talk->rtt_us >= 0;
}

/* A further ping to a hub would disturb the rhythm that the hub expects. */
static bool has_own_turn(const struct kith_node *n, const struct kith_peer *p)
{
	if (n->mesh->is_hub)
		return is_watched_closely(n, p) && is_measured(n, p);
	return n->mesh->is_branch && kith_mesh_can_relay(n, p);
}

/* Returns the neighbours in turn. */
static struct kith_peer *next_neighbour(struct kith_node *n)
{
	for (uint32_t i = 0; i < n->peers->count; i++) {
		struct kith_peer *p =
			kith_ring_at(n, n->mesh->neighbour_cursor++ % n->peers->count);

		if (!p->is_self && kith_peer_is_up(p) && kith_mesh_is_neighbour(n, p) &&
		    !has_own_turn(n, p) && !kith_mesh_spares(n, p))
			return p;
	}
	return NULL;
}

void kith_mesh_on_root(struct kith_node *n, const struct kith_peer *p, bool differs)
{
	uint8_t *acks = &n->mesh->differing_acks;

	if (kith_mesh_is_hub(n, p))
		*acks = differs ? *acks + (*acks < DIFFERING_ACKS) : 0;
}

/* Two turns in four go through a hub while the hubs have another view, because they may have
 * forgotten a dead member. */
static bool is_relayed_turn(const struct kith_mesh_state *m)
{
	return m->differing_acks == DIFFERING_ACKS && m->turn % DIFFERING_RELAYED_PERIODS < 2;
}

static struct kith_peer *rare_target(struct kith_node *n)
{
	if (n->mesh->is_hub)
		return n->mesh->turn % 4 == 1 ? find_unheard(n) : NULL;
	return n->mesh->is_partial && n->mesh->turn % KITH_MESH_RARE_PERIODS == 2
		       ? kith_mesh_next_spared(n)
		       : NULL;
}

/* A node probes a neighbour instead of a member that it leaves to the hubs. */
struct kith_peer *kith_mesh_probe_target(struct kith_node *n, struct kith_peer *p)
{
	struct kith_peer *rare = rare_target(n);

	if (rare != NULL)
		return rare;
	if (p == NULL)
		return NULL;
	if (has_own_turn(n, p) || ((kith_mesh_leaves_to_hubs(n, p) || kith_mesh_spares(n, p)) &&
				   !is_relayed_turn(n->mesh)))
		return next_neighbour(n);
	return p;
}

/* The hubs report the return of a member that no direct ping has ever reached. A resting branch
 * leaves all members beyond its line to them. */
bool kith_mesh_pings_failed(const struct kith_node *n, const struct kith_peer *p)
{
	if (n->mesh->is_resting && kith_mesh_spares(n, p))
		return false;
	return !kith_mesh_leaves_to_hubs(n, p) || kith_mesh_has_reached(n, p);
}

/* --- at a branch ----------------------------------------------------------------------------- */

/* In a full mesh, the predecessor on the ring probes a member in every second period. That is not
 * enough here if the predecessor has no path, or if one outage can take the member's whole site.
 * Nor do regular probes cross a metered line. */
static bool needs_watching(const struct kith_node *n)
{
	const uint32_t count = n->peers->count, own = kith_ring_seek(n, &n->own->peer->record->mid);

	if (2 * n->mesh->neighbours_up <= kith_peers_up(n) || kith_mesh_is_metered(n, n->own->peer))
		return true;
	for (uint32_t i = 1; i < count; i++) {
		const struct kith_peer *before = kith_ring_at(n, (own + count - i) % count);

		if (kith_peer_is_up(before) && kith_zone_is_in_circle(n, before))
			return !kith_mesh_is_neighbour(n, before) ||
			       kith_mesh_is_quiet(n, before) || kith_mesh_is_metered(n, before);
	}
	return false;
}

/* Only the hubs show that UDP has gone, and among many servers their turn would come late. */
void kith_mesh_judge_branch(struct kith_node *n)
{
	struct kith_mesh_state *m = n->mesh;

	m->is_branch =
		!m->is_hub && m->hubs > 0 &&
		(n->now < m->listens_until || kith_mesh_misses_outside(n) || needs_watching(n));
}

bool kith_mesh_self_is_branch(const struct kith_node *n)
{
	return n->mesh->is_branch;
}

/* Two suspicions make any member a branch for a while, because a hub's ack brings the verdict. */
void kith_mesh_on_suspicion(struct kith_node *n, const struct kith_peer *p)
{
	if (kith_mesh_is_neighbour(n, p) && kith_mesh_spares(n, p))
		kith_mesh_wake(n, "suspicion");
	if (kith_mesh_leaves_to_hubs(n, p) && kith_peer_case(p)->held_count >= 2)
		n->mesh->listens_until = n->now + KITH_MESH_PATIENT_PERIODS * n->timing.period;
}

/* The hubs get the pings in turn, so one of them misses a dead branch within a period. */
struct kith_peer *kith_mesh_next_hub(struct kith_node *n)
{
	for (uint32_t i = 0; n->mesh->is_branch && !n->mesh->is_resting && i < n->peers->count;
	     i++) {
		struct kith_peer *p = kith_ring_at(n, n->mesh->hub_cursor++ % n->peers->count);

		if (kith_mesh_can_relay(n, p))
			return p;
	}
	return NULL;
}

/* --- at a hub -------------------------------------------------------------------------------- */

kith_us kith_mesh_least_slack_us(const struct kith_node *n)
{
	return n->timing.probe_timeout / 4;
}

/* Returns how late a ping of p may be. A regular probe would sometimes find a death before the ping
 * is missed, so a branch without those probes gets less slack. */
static kith_us slack_us(const struct kith_node *n, const struct kith_peer *p)
{
	return is_watched_closely(n, p) ? kith_mesh_least_slack_us(n) : n->timing.probe_timeout;
}

/* The last two gaps between its pings show the branch's period, which may be longer than the hub's.
 * The shorter gap counts, because the other may include an absence. No ping is due before all hubs
 * have had their turn. Another hub needs no watching, because the branches ping it. */
void kith_mesh_on_ping(struct kith_node *n, const struct kith_peer *p)
{
	const kith_us least_us = hub_cycle_us(n);
	struct kith_mesh_link *l;

	if (kith_mesh_is_hub(n, p)) /* it has missed a beat */
		kith_mesh_wake(n, "probe of a hub");
	if (!n->mesh->is_hub || kith_mesh_is_hub(n, p) || kith_mesh_expects_beat(n, p))
		return;
	l = kith_mesh_link(n, p);
	if (l->pinged_at != KITH_NEVER) {
		const kith_us gap_us = n->now - l->pinged_at;

		l->ping_due_at =
			n->now + kith_us_max(least_us, kith_us_min(gap_us, l->ping_gap_us));
		l->has_rhythm = kith_us_max(gap_us - l->ping_gap_us, l->ping_gap_us - gap_us) <
				n->timing.period / 2;
		l->ping_gap_us = gap_us;
		l->ping_due_at += slack_us(n, p);
	}
	l->pinged_at = n->now;
}

kith_us kith_mesh_watch_at(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mesh_link *l = kith_mesh_link(n, p);
	const struct kith_case *c = kith_peer_case(p);

	if (p->status != KITH_STATUS_ALIVE || !kith_mesh_is_neighbour(n, p) ||
	    (c != NULL && c->own_rounds > 0))
		return KITH_NEVER;
	if (kith_mesh_reach(n, p) == KITH_REACH_INBOUND && kith_mesh_keeps_flow(n, p))
		return kith_us_min(l->ping_due_at, l->source_at + KITH_MESH_KEEPALIVE_US);
	return l->ping_due_at;
}

/* A late ping costs one probe, because its sender may no longer be a branch. */
void kith_mesh_on_watched(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_mesh_link *l = kith_mesh_link(n, p);

	if (l->ping_due_at <= n->now)
		l->ping_due_at = kith_mesh_expects_beat(n, p) ? l->beats_until : KITH_NEVER;
}

/* A hub is a witness for every suspect that it cannot dial, because its observers may be branches. */
bool kith_mesh_observes(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->is_hub && !kith_mesh_is_reachable(n, p);
}
