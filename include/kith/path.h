/* SPDX-License-Identifier: ISC */
/*
 * kith/path.h: for a host that chooses the local address and port of each datagram.
 *
 * The node names only destinations. These functions give such a host authentic evidence for its
 * choice, and the node draws no conclusion from them. kithd and the agent use them against NATs.
 */
#ifndef KITH_PATH_H
#define KITH_PATH_H

#include <kith/kith.h>

#ifdef __cplusplus
extern "C" {
#endif

/* The port from which the host sends a ping: the advertised one, or any other. */
enum kith_port { KITH_PORT_NONE, KITH_PORT_GOSSIP, KITH_PORT_SPARE };

struct kith_port_ping {
	struct kith_addr to; /* the address of the member that the node uses now */
	size_t len;	     /* of data, in bytes */
	uint8_t data[KITH_DATAGRAM_MAX];
};

/* Writes a ping of about 60 bytes, which the host sends itself. The member's ack shows in
 * kith_receipt.acked, and silence is no evidence against the member. Returns 0. KITH_EINVAL: a
 * pointer is NULL, or the port is KITH_PORT_NONE or unknown. KITH_ENOTFOUND: the member is unknown.
 * KITH_ESTATE: it is this node, or this node has not started or has left. KITH_EFULL: the path has no
 * budget for the ping now, or memory is short. */
KITH_MUST_USE KITH_API int kith_node_port_ping(struct kith_node *n, kith_us now,
					       const struct kith_mid *mid, enum kith_port port,
					       struct kith_port_ping *ping);

struct kith_receipt {
	struct kith_mid sender;
	enum kith_port
		acked; /* the port of the ping that the datagram answers, or KITH_PORT_NONE */
};

/* Describes the datagram of the last kith_node_datagram(). Returns false, and writes nothing, unless
 * a member has sealed that datagram for this node and it was no replay. Only such a datagram
 * should change the host's choice. */
KITH_API bool kith_node_receipt(const struct kith_node *n, struct kith_receipt *receipt);

#ifdef __cplusplus
}
#endif
#endif
