/* SPDX-License-Identifier: ISC */
/*
 * A metered branch saves the bytes of its line; core/detector/beat.c sends what this file decides.
 *
 *	state		beats	pings of hubs and servers	it begins
 *	plain		no	as any branch			without a hub
 *	awake		yes	as any branch			at any doubt
 *	resting		yes	rare				after a ping of each hub without doubt
 *
 * The beats keep their rhythm while the branch is awake, so a hub watches only them.
 */
#include "core/mesh/state.h"

#include "core/members/trace.h"
#include "core/trust/self.h"

/* A ping tests the way back. The number is a prime, so that the pings fall on all hubs. */
enum { BEATS_PER_PING = 7 };

static const kith_us beat_us = 4 * KITH_SECOND;
static const kith_us cycle_max_us = KITH_MESH_KEEPALIVE_US - KITH_SECOND;

/* Returns the time between two beats to one hub. */
static kith_us cycle_us(uint32_t hubs)
{
	return kith_us_min(hubs * beat_us, cycle_max_us);
}

bool kith_mesh_is_metered(const struct kith_node *n, const struct kith_peer *p)
{
	return n->mesh->is_partial && (p->record->body.profile & KITH_MEMBER_METERED) != 0 &&
	       !kith_mesh_is_hub(n, p);
}

kith_us kith_mesh_deafness_us(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_mesh_is_metered(n, p) ? BEATS_PER_PING * beat_us : 0;
}

/* --- at a metered branch --------------------------------------------------------------------- */

/* Metered members that reach each other count as one site. */
static bool is_beyond_line(const struct kith_node *n, const struct kith_peer *p)
{
	return !(kith_mesh_is_metered(n, p) && kith_mesh_has_reached(n, p));
}

/* Each hub must get a beat before the pings end. */
void kith_mesh_judge_rest(struct kith_node *n)
{
	struct kith_mesh_state *m = n->mesh;

	m->is_beating = kith_mesh_is_metered(n, n->own->peer) && m->hubs > 0;
	if (!m->is_beating)
		m->awake_until = n->now + cycle_max_us + n->timing.period;
	m->is_resting = n->now >= m->awake_until;
}

bool kith_mesh_is_resting(const struct kith_node *n)
{
	return n->mesh->is_resting;
}

void kith_mesh_wake(struct kith_node *n, const char *reason)
{
	struct kith_mesh_state *m = n->mesh;

	if (m->is_resting)
		kith_trace(n, "mesh.wake", NULL, reason);
	m->is_resting = false;
	m->awake_until = kith_us_max(m->awake_until, n->now + (m->hubs + 1) * n->timing.period);
}

void kith_mesh_on_miss(struct kith_node *n, const struct kith_peer *p)
{
	kith_mesh_count_miss(n, p);
	kith_mesh_count_outer_miss(n, p);
	if (n->mesh->is_beating && kith_mesh_is_neighbour(n, p) && is_beyond_line(n, p))
		kith_mesh_wake(n, "missed ping");
}

kith_us kith_mesh_beat_gap_us(const struct kith_node *n)
{
	return n->mesh->is_beating ? cycle_us(n->mesh->hubs) / n->mesh->hubs : KITH_NEVER;
}

/* The turn follows the id of the last hub, because an index would shift with each new member. */
struct kith_peer *kith_mesh_take_beat(struct kith_node *n, bool *is_ping)
{
	struct kith_mesh_state *m = n->mesh;
	const uint32_t count = n->peers->count, last = kith_ring_seek(n, &m->beat_hub);

	for (uint32_t i = 1; m->is_beating && i <= count; i++) {
		struct kith_peer *p = kith_ring_at(n, (last + i) % count);

		if (kith_mesh_can_relay(n, p)) {
			m->beat_hub = p->record->mid;
			*is_ping = ++m->beats % BEATS_PER_PING == 0;
			return p;
		}
	}
	return NULL;
}

/* --- at both ends of the line ---------------------------------------------------------------- */

bool kith_mesh_spares(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_mesh_state *m = n->mesh;

	if (kith_mesh_is_costly(n, p))
		return true;
	if (m->is_resting)
		return is_beyond_line(n, p);
	return kith_mesh_is_metered(n, p) && !m->is_hub && m->proven_hubs > 0 &&
	       !kith_mesh_is_metered(n, n->own->peer);
}

/* Only its own probes show a node that its path to a member has failed. */
struct kith_peer *kith_mesh_next_spared(struct kith_node *n)
{
	for (uint32_t i = 0; i < n->peers->count; i++) {
		struct kith_peer *p = kith_ring_at(n, n->mesh->spared_cursor++ % n->peers->count);

		if (p->is_relied_on && kith_peer_is_up(p) && kith_mesh_is_reachable(n, p) &&
		    !kith_mesh_is_hub(n, p) && kith_mesh_spares(n, p))
			return p;
	}
	return NULL;
}

/* --- at a hub -------------------------------------------------------------------------------- */

bool kith_mesh_expects_beat(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_mesh_is_metered(n, p) && n->now < kith_mesh_link(n, p)->beats_until;
}

/* After a new source port, the other hubs cannot reach the branch until it has sent to them. */
bool kith_mesh_on_beat(struct kith_node *n, const struct kith_peer *p)
{
	const kith_us gap_us = cycle_us(n->mesh->hubs + 1);
	struct kith_mesh_link *l;
	bool has_new_source;

	if (!n->mesh->is_hub || !kith_mesh_is_metered(n, p))
		return false;
	l = kith_mesh_link(n, p);
	l->ping_due_at = n->now + gap_us + n->timing.probe_timeout;
	l->beats_until = l->ping_due_at + gap_us;
	l->has_rhythm = true;
	has_new_source = l->has_new_source;
	l->has_new_source = false;
	return !has_new_source;
}

bool kith_mesh_take_doubt(struct kith_node *n)
{
	struct kith_mesh_state *m = n->mesh;
	const bool had_doubt = m->doubts_hub;

	m->doubts_hub = false;
	for (uint32_t i = 0; i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		m->doubts_hub |= kith_mesh_can_relay(n, p) && p->status == KITH_STATUS_SUSPECT;
	}
	return m->doubts_hub && !had_doubt;
}
