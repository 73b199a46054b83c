/* SPDX-License-Identifier: ISC */
/*
 * core/node/node.h: every part of the core, for the top layer, src/lib and tests.
 *
 * An input (node.c) sets `now`, goes to the part that handles it, and leaves its results in the
 * output queue:
 *
 *	datagram -> receive (open) -> message (dispatch) +-> probe, ping, relay  acks, relays
 *	stream   -> stream (handshake, frames) ----------+-> store          records -> peer, suspect
 *	tick     -> timer -> probe, suspect, gossip, ...  -> sync, join     ranges, seeds
 *	everything that leaves: packet or stream -> out
 *
 * Parts reach each other through struct kith_node and the functions of their headers only. Nothing
 * here reads a clock, a socket, a file or the system's randomness.
 */
#ifndef KITH_CORE_NODE_H
#define KITH_CORE_NODE_H

#include "core/broadcast/broadcast.h"
#include "core/detector/dispute.h"
#include "core/detector/gone.h"
#include "core/detector/greet.h"
#include "core/detector/hints.h"
#include "core/detector/idle.h"
#include "core/detector/marked.h"
#include "core/detector/obituary.h"
#include "core/detector/period.h"
#include "core/detector/ping.h"
#include "core/detector/probe.h"
#include "core/detector/queue.h"
#include "core/detector/reach.h"
#include "core/detector/relay.h"
#include "core/detector/rules.h"
#include "core/detector/search.h"
#include "core/detector/suspect.h"
#include "core/detector/timeout.h"
#include "core/detector/verdicts.h"
#include "core/ingest/expel.h"
#include "core/local/clocks.h"
#include "core/local/health.h"
#include "core/local/hubs.h"
#include "core/local/join.h"
#include "core/local/nat.h"
#include "core/local/offer.h"
#include "core/local/own.h"
#include "core/local/partner.h"
#include "core/local/rotate.h"
#include "core/local/udp_test.h"
#include "core/members/coord.h"
#include "core/members/evidence.h"
#include "core/members/ledger.h"
#include "core/members/lost.h"
#include "core/mesh/state.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/rtt.h"
#include "core/members/symptoms.h"
#include "core/members/talk.h"
#include "core/members/tomb.h"
#include "core/members/trace.h"
#include "core/node/kept.h"
#include "core/node/leave.h"
#include "core/node/readiness.h"
#include "core/node/receive.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/sync/border.h"
#include "core/sync/call_back.h"
#include "core/sync/feedback.h"
#include "core/sync/handout.h"
#include "core/sync/sync.h"
#include "core/transport/crossing.h"
#include "core/transport/fallback.h"
#include "core/transport/gossip.h"
#include "core/transport/packet.h"
#include "core/transport/stream.h"
#include "core/trust/cluster_keys.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "core/trust/words.h"
#include <kith/kith.h>

/* A node and the state of its layers, in one allocation. */
struct kith_node_block {
	struct kith_node node; /* first */
	struct kith_own own;
	struct kith_words words;
	struct kith_trust trust;
	struct kith_cluster_keys cluster_keys;
	struct kith_gossip gossip;
	struct kith_crossing crossing;
	struct kith_border border;
	struct kith_peers peers;
	struct kith_zones zones;
	struct kith_budgets budgets;
	struct kith_talks talks;
	struct kith_mesh_state mesh;
	struct kith_ledgers ledgers;
	struct kith_tombs tombs;
	struct kith_lost lost;
	struct kith_coordinate coord;
	struct kith_suspects suspects;
	struct kith_catalogue catalogue;
	struct kith_stream_table streams;
	struct kith_fallback_table fallback;
	struct kith_clocks clocks;
	struct kith_rotation rotation;
	struct kith_local_health health;
	struct kith_local_services offers;
	struct kith_signed_hubs signed_hubs;
	struct kith_join_state join;
	struct kith_nat nat;
	struct kith_udp_test udp_test;
	struct kith_marked marked;
	struct kith_partners partners;
	struct kith_probes probes;
	struct kith_round_queue round_queue;
	struct kith_period period;
	struct kith_search search;
	struct kith_idle idle;
	struct kith_hints hints;
	struct kith_verdicts verdicts;
	struct kith_relays relays;
	struct kith_pings pings;
	struct kith_expulsions expulsions;
	struct kith_feedback_state feedback;
	struct kith_symptoms symptoms;
	struct kith_syncs syncs;
	struct kith_handouts handouts;
	struct kith_packets packets;
	struct kith_leave leave;
	struct kith_kept kept;
	struct kith_readiness readiness;
};

/* Begins an input: sets the time and releases the borrowed output. */
void kith_core_enter(struct kith_node *n, kith_us now);

#endif
