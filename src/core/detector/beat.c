/* SPDX-License-Identifier: ISC */
#include "core/detector/beat.h"

#include "base/cur.h"
#include "core/detector/period.h"
#include "core/detector/probe.h"
#include "core/detector/rounds.h"
#include "core/members/tomb.h"
#include "core/mesh/mesh.h"
#include "core/transport/packet.h"
#include "core/trust/self.h"

enum { WAKE_UP = 0 }; /* no digest has this value */

/* --- digests --------------------------------------------------------------------------------- */

/* A digest covers all that an ack compares: the records, the verdicts and the events. */
static uint32_t combine(const struct kith_node *n, const uint8_t root[8], uint32_t tombs_digest)
{
	const uint32_t verdicts = n->peers->failed_digest + tombs_digest;

	return (kith_get_u32(root) + verdicts + n->peer_hooks->event_digest(n)) | 1;
}

static uint32_t full_digest(struct kith_node *n)
{
	uint8_t root[8];

	kith_peers_make_root(n, root);
	return combine(n, root, n->tombs->failed_digest);
}

/* Omits the tombstones, as a member does that has never listed their owners. */
static uint32_t bare_digest(const struct kith_node *n)
{
	uint8_t root[8];

	kith_peers_bare_root(n, root);
	return combine(n, root, 0);
}

/* A branch sends its full digest and a hub its bare one, so no tombstone keeps a branch awake. */
static bool agrees(struct kith_node *n, uint32_t digest)
{
	return digest == full_digest(n) || digest == bare_digest(n);
}

static bool add_beat(struct kith_packet *pk, uint32_t digest)
{
	return kith_packet_add(pk, &(struct kith_msg){.kind = KITH_MSG_BEAT, .k = digest});
}

static void send_beat(struct kith_node *n, struct kith_peer *to, uint32_t digest)
{
	struct kith_packet pk;

	if (kith_packet_begin_for(n, &pk, to, KITH_TRAFFIC_VITAL) && add_beat(&pk, digest)) {
		pk.is_one_way = true;
		kith_packet_send(n, &pk);
	}
}

/* --- at a branch ----------------------------------------------------------------------------- */

void kith_beat_add(struct kith_node *n, struct kith_packet *pk)
{
	(void)add_beat(pk, full_digest(n));
}

void kith_beat_on_timer(struct kith_node *n, void *)
{
	bool is_ping = false;
	struct kith_peer *hub = kith_mesh_take_beat(n, &is_ping);

	if (hub == NULL)
		return;
	kith_timer_set(n, &n->period->beat, n->now + kith_mesh_beat_gap_us(n));
	if (!is_ping || kith_rounds_of(n, hub, KITH_ROUND_PERIOD) != NULL ||
	    !kith_probe_begin(n, hub, KITH_CAUSE_BEAT))
		send_beat(n, hub, full_digest(n));
}

/* The acks of the hubs will show what differs, and start its repair. */
static void on_notice(struct kith_node *n, uint32_t digest)
{
	if (!agrees(n, digest))
		kith_mesh_wake(n, digest == WAKE_UP ? "request of a hub" : "other digest");
}

/* --- at a hub -------------------------------------------------------------------------------- */

/* A resting branch would learn of news only at its next beat. A suspected hub may no longer serve
 * its share of the branches, so the other hubs wake all of them. */
static void notify_branches(struct kith_node *n)
{
	const uint32_t digest = bare_digest(n);
	const bool has_doubt = kith_mesh_take_doubt(n);

	if (!has_doubt && digest == n->period->notified_digest)
		return;
	n->period->notified_digest = digest;
	for (uint32_t i = 0; i < n->peers->count; i++) {
		struct kith_peer *p = kith_ring_at(n, i);

		if (kith_mesh_expects_beat(n, p) && (has_doubt || kith_mesh_serves(n, p)))
			send_beat(n, p, has_doubt ? WAKE_UP : digest);
	}
}

static void answer_beat(struct kith_node *n, struct kith_peer *from, uint32_t digest)
{
	if (!kith_mesh_on_beat(n, from))
		send_beat(n, from, WAKE_UP);
	else if (!agrees(n, digest))
		send_beat(n, from, bare_digest(n));
}

/* Nobody answers WAKE_UP, so two members that disagree about their roles exchange no more. */
void kith_beat_in(struct kith_node *n, struct kith_peer *from, uint32_t digest)
{
	if (!kith_own_is_started(n) || n->own->is_over)
		return;
	if (kith_mesh_is_metered(n, n->own->peer) && kith_mesh_is_hub(n, from))
		on_notice(n, digest);
	else if (digest != WAKE_UP)
		answer_beat(n, from, digest);
}

void kith_beat_on_period(struct kith_node *n)
{
	if (kith_mesh_self_is_hub(n))
		notify_branches(n);
	else if (kith_mesh_beat_gap_us(n) != KITH_NEVER && !kith_timer_is_set(&n->period->beat))
		kith_timer_set(n, &n->period->beat, n->now);
}
