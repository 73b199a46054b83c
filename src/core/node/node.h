/* SPDX-License-Identifier: ISC */
/*
 * core/node/node.h: the node: every part of the core, side by side, and the door through which all
 * inputs come (node.c). An input sets `now`, is handed to the part that it concerns, and leaves
 * its consequences in the output queue:
 *
 *	datagram -> receive (open) -> message (dispatch) +-> probe, ping, relay  acks, relays
 *	stream   -> stream (handshake, frames) ----------+-> store          records -> peer, suspect
 *	tick     -> timer -> probe, suspect, gossip, ...  -> sync, join     ranges, seeds
 *	everything that leaves: packet or stream -> out
 *
 * Parts reach each other through this structure and the functions of their headers only. Nothing
 * here reads a clock, a socket, a file or the system's randomness.
 */
#ifndef KITH_CORE_NODE_H
#define KITH_CORE_NODE_H

#include "base/rng.h"
#include "core/detector/dispute.h"
#include "core/detector/period.h"
#include "core/detector/ping.h"
#include "core/detector/probe.h"
#include "core/detector/relay.h"
#include "core/detector/rules.h"
#include "core/detector/suspect.h"
#include "core/ingest/expel.h"
#include "core/local/clocks.h"
#include "core/local/health.h"
#include "core/local/join.h"
#include "core/local/offer.h"
#include "core/local/own.h"
#include "core/local/partner.h"
#include "core/local/rotate.h"
#include "core/members/coord.h"
#include "core/members/evidence.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/rtt.h"
#include "core/members/talk.h"
#include "core/members/tomb.h"
#include "core/members/trace.h"
#include "core/node/kept.h"
#include "core/node/leave.h"
#include "core/node/receive.h"
#include "core/runtime/clock.h"
#include "core/runtime/features.h"
#include "core/runtime/floor.h"
#include "core/runtime/out.h"
#include "core/runtime/stranger.h"
#include "core/runtime/timer.h"
#include "core/services/catalogue.h"
#include "core/sync/feedback.h"
#include "core/sync/sync.h"
#include "core/transport/gossip.h"
#include "core/transport/packet.h"
#include "core/transport/stream.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "core/trust/words.h"
#include "seal/identity.h"
#include <kith/kith.h>

struct kith_node {
	struct kith_alloc alloc;
	struct kith_pool *pool; /* borrowed; facts shared with other nodes; NULL: none are */
	/* Configuration, copied. */
	struct kith_timing timing;
	enum kith_profile profile;
	kith_us reap_after;
	uint32_t max_members;
	bool trace;
	uint32_t disabled; /* bits of enum kith_feature; 0 outside the simulator */
	struct kith_cid cid;
	struct kith_gate gates[KITH_CLUSTER_KEYS_MAX];
	uint8_t gate_count;

	/* Time: the last input's, and the wall clock as told last. */
	kith_us now;
	kith_us clock_at;
	int64_t clock_unix_ms;
	bool is_clock_trusted; /* by the kernel */
	struct kith_clocks clocks;
	struct kith_floor floor;

	struct kith_rng rng;
	struct kith_secret secret;
	struct kith_stats stats;
	struct kith_histogram probe_rtt; /* of direct answers */
	struct kith_heap timers;
	uint32_t timer_count;

	const struct kith_peer_hooks *peer_hooks;
	const struct kith_stream_hooks *stream_hooks;

	struct kith_outq out;
	struct kith_own own;
	struct kith_rotation rotation;
	struct kith_local_health health;
	struct kith_peers peers;
	struct kith_zones zones;
	struct kith_talks talks;
	struct kith_ledgers ledgers;
	struct kith_tombs tombs;
	struct kith_words words;
	struct kith_trust trust;
	struct kith_expulsions expulsions;
	struct kith_catalogue catalogue;
	struct kith_local_services offers; /* ours */
	struct kith_packets packets;
	struct kith_gossip gossip;
	struct kith_probes probes;
	struct kith_period period;
	struct kith_coordinate coord; /* ours */
	struct kith_relays relays;
	struct kith_pings pings;
	struct kith_suspects suspects;
	const struct kith_rules *rules;
	struct kith_stream_table streams;
	struct kith_strangers strangers;
	struct kith_feedback_state feedback;
	struct kith_syncs syncs;
	struct kith_join_state join;
	struct kith_partners partners;
	struct kith_leave leave;
	struct kith_kept kept;
};

#define KITH_COUNT(n, name) ((n)->stats.name++)
#define KITH_DROP(n, reason) ((n)->stats.drops.reason++)

#endif
