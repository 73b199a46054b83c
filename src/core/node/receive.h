/* SPDX-License-Identifier: ISC */
/*
 * core/node/receive.h: authenticates incoming datagrams and passes their messages to
 * core/node/message.h.
 *
 * Cheap checks come first. Each drop is counted by its reason, and none is answered.
 *
 * DATA is checked for its length, receiver tag, sender, replay window, tag and rate, in that order.
 * The window and the rates change only after the tag is verified, so forgeries cannot use them up.
 */
#ifndef KITH_CORE_RECEIVE_H
#define KITH_CORE_RECEIVE_H

#include "core/runtime/bucket.h"
#include "core/runtime/limits.h"
#include <kith/path.h>

struct kith_node;
struct kith_peer;

/* The numbers of the pings of kith_node_port_ping(). Those of rounds start at 16. */
enum { KITH_GOSSIP_PORT_NUMBER = 14, KITH_SPARE_PORT_NUMBER = 15 };

/* Rate limits for incoming introductions, and the result of the last datagram. */
struct kith_packets {
	struct kith_bucket intros;		  /* all introductions */
	struct kith_bucket sources[KITH_SOURCES]; /* per source address, shared on collision */
	uint64_t source_key;
	uint8_t family; /* of the present datagram */
	bool has_receipt;
	struct kith_receipt receipt;
};

/* Handles a datagram from the network. */
void kith_receive_datagram(struct kith_node *n, const struct kith_addr *from, const uint8_t *buf,
			   size_t len);
/* The present datagram carries an ack with this number from its sender. */
void kith_receive_note_ack(struct kith_node *n, uint32_t number);
/* A peer has sent this record. If it is of a running member with a tombstone, dials that member. */
void kith_receive_removed(struct kith_node *n, struct kith_bytes record);
/* Decrypts a relayed DATA packet into `plain`, which has KITH_DATA_PLAIN_MAX bytes. Returns its
 * sender, or NULL. */
struct kith_peer *kith_receive_relayed(struct kith_node *n, struct kith_bytes blob, uint8_t *plain,
				       size_t *len);

#endif
