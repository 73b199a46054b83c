/* SPDX-License-Identifier: ISC */
/*
 * core/detector/idle.h: idle TCP connections between ring neighbours (kith-protocol(7), Probe
 * rounds).
 *
 * A node keeps one connection to its first observer. The kernel closes it when either process dies,
 * and the other end then probes at once. The close itself is no evidence.
 * Further dials of the same process back off, so a firewall that closes idle connections costs little.
 * The connection carries no keepalives. A node without such a connection finds the dead process
 * with its next regular round.
 */
#ifndef KITH_CORE_IDLE_H
#define KITH_CORE_IDLE_H

#include "core/runtime/limits.h"
#include <kith/types.h>

struct kith_node;
struct kith_stream;

/* One process of a member. */
struct kith_idle_peer {
	struct kith_mid mid;
	uint32_t epoch;
};

struct kith_idle_link {
	struct kith_idle_peer peer;
	uint64_t id;		  /* of the stream */
	struct kith_stream *open; /* borrowed; NULL until the handshake is complete */
	bool in_use;
	bool is_announced; /* the peer is about to close it */
};

struct kith_idle {
	struct kith_idle_link links[1 + KITH_IDLE_ACCEPTED]; /* the dialled one first */
	struct kith_idle_peer wanted;
	uint32_t waited_periods, backoff_periods; /* before the next dial of `wanted` */
};

/* Closes obsolete connections, and dials the observer once the ring is stable. */
void kith_idle_on_period(struct kith_node *n);
/* Announces the close of all connections, and closes them. */
void kith_idle_stop(struct kith_node *n);
/* The dialled stream is open. Returns false if another member answered. */
bool kith_idle_on_open(struct kith_node *n, struct kith_stream *s);
/* Returns whether the first frame of an accepted stream asks for an idle connection. */
bool kith_idle_is_request(struct kith_bytes plain);
/* Turns an accepted stream into an idle connection. */
void kith_idle_accept(struct kith_node *n, struct kith_stream *s);
/* Handles a later frame. Returns false unless it is the one announcement of a close. */
bool kith_idle_on_frame(struct kith_node *n, struct kith_stream *s, struct kith_bytes plain);
void kith_idle_on_close(struct kith_node *n, uint64_t id);

#endif
