/* SPDX-License-Identifier: ISC */
/*
 * core/transport/fallback.h: the TCP connections that carry datagrams between a hub and a member
 * without UDP. core/local/udp_test.h decides when a member dials them.
 *
 * A connection is proven once it has brought the newest authentic datagram of a member, and from
 * then on it belongs to that member. Until then a hub writes nothing, and core/transport/stream.h
 * holds the connection to the limits of a stranger's stream. What finds no room is dropped, as it would
 * be on UDP.
 */
#ifndef KITH_CORE_FALLBACK_H
#define KITH_CORE_FALLBACK_H

#include "base/list.h"
#include <kith/kith.h>

struct kith_fallback_conn;
struct kith_fallback_sets;
struct kith_peer;

enum {
	KITH_FALLBACK_MAX = 4096,	      /* the proven connections of a hub */
	KITH_FALLBACK_PER_MEMBER = 4,	      /* of those; the quietest makes room for a new one */
	KITH_FALLBACK_AHEAD_BYTES = 16 * 1024 /* written since the last WRITABLE */
};

/* Why a connection that this node has dialled is over. */
enum kith_fallback_end {
	KITH_FALLBACK_SILENT,	/* it was never established, or nothing came */
	KITH_FALLBACK_REJECTED, /* the other end closed it without an answer */
	KITH_FALLBACK_LOST	/* it was proven */
};

/* core/node/wiring.c sets them. */
struct kith_fallback_hooks {
	void (*datagram)(struct kith_node *n, const struct kith_addr *from, const uint8_t *buf,
			 size_t len);
	/* These two concern dialled connections. One that the node gives up by itself causes no call. */
	void (*connected)(struct kith_node *n, const struct kith_addr *to);
	void (*ended)(struct kith_node *n, const struct kith_addr *to, enum kith_fallback_end how);
};

struct kith_fallback_table {
	const struct kith_fallback_hooks *hooks;
	struct kith_fallback_sets *sets;    /* owned; NULL before the first connection */
	struct kith_fallback_conn *reading; /* has brought the present datagram, or NULL */
	uint32_t accepted_count;	    /* only the proven ones */
};

void kith_fallback_fini(struct kith_node *n);

/* Returns whether a connection is responsible for this datagram, so that UDP must not send it.
 * A dialled connection that brings nothing after a ping is given up. */
bool kith_fallback_send(struct kith_node *n, const struct kith_peer *p, const struct kith_addr *to,
			struct kith_bytes datagram, bool is_ping);
/* Returns whether p has a proven connection, at either end. */
bool kith_fallback_is_connected(const struct kith_node *n, const struct kith_peer *p);
/* Returns whether the present datagram has come over TCP. */
bool kith_fallback_is_reading(const struct kith_node *n);
/* p has sealed the present datagram, and it is no replay. Returns false if it must be dropped. */
[[nodiscard]] bool kith_fallback_admit(struct kith_node *n, const struct kith_peer *p,
				       bool is_newest);

/* --- at a member --- */

/* Dials a seed, unless a connection to that address exists. */
void kith_fallback_dial(struct kith_node *n, const struct kith_addr *to);
/* Returns whether a dialled connection to this address exists, even an unproven one. */
bool kith_fallback_is_dialled(const struct kith_node *n, const struct kith_addr *to);
/* Returns the address of p's proven, dialled connection, or NULL. */
const struct kith_addr *kith_fallback_address_of(const struct kith_node *n,
						 const struct kith_peer *p);
/* Closes the dialled connections; with keeps_seeds only those to former seeds. */
void kith_fallback_hang_up(struct kith_node *n, bool keeps_seeds);

/* --- for core/transport/stream.c --- */

/* An accepted stream begins with a frame. Returns false without memory. */
[[nodiscard]] bool kith_fallback_accept(struct kith_node *n, uint64_t id,
					const struct kith_addr *from);
/* Forgets that connection without closing it. */
void kith_fallback_forget(struct kith_node *n, uint64_t id);
/* Returns whether the connection still exists, and is not proven. */
bool kith_fallback_is_unproven(const struct kith_node *n, uint64_t id);
/* Both ignore an unknown id. */
void kith_fallback_on_stream(struct kith_node *n, uint64_t id, enum kith_stream_what what);
void kith_fallback_on_data(struct kith_node *n, uint64_t id, struct kith_bytes data);

#endif
