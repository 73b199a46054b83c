/* SPDX-License-Identifier: ISC */
/*
 * host/port_choice.h: decides which members of a full mesh get their datagrams from a spare port.
 *
 * A full mesh answers to the advertised address, so the socket of an answer does not show which port
 * works, as it does for host/spare.h. The pings of <kith/path.h> show that instead.
 * - Only a member that answers probes through relays or over TCP is tested.
 * - A test has four tries. Each pings from the gossip port, and all but the first also from a spare port.
 * - Any ack for the gossip port ends the test, and chooses that port.
 * - The spare port is chosen only if all tries have ended with acks for it alone.
 * - Tests repeat at doubling intervals, so that a dead flow can expire, and a firewall costs little.
 */
#ifndef KITH_HOST_PORT_CHOICE_H
#define KITH_HOST_PORT_CHOICE_H

#include <kith/path.h>

struct kith_port_choice;

/* Sends a ping from this port. */
typedef void (*kith_port_send_f)(void *ctx, enum kith_port port, const struct kith_port_ping *ping);

/* Borrows the node and ctx. Returns NULL without memory. */
struct kith_port_choice *kith_port_choice_new(struct kith_node *node, kith_port_send_f send,
					      void *ctx);
void kith_port_choice_free(struct kith_port_choice **c);
/* Returns the port for a datagram to `to`, which is never KITH_PORT_NONE. */
enum kith_port kith_port_choice_of(const struct kith_port_choice *c, const struct kith_addr *to);
void kith_port_choice_on_receipt(struct kith_port_choice *c, const struct kith_receipt *receipt);
/* Runs the tests, and so calls the node. Call it in each turn; it needs no deadline. */
void kith_port_choice_tick(struct kith_port_choice *c, kith_us now);

#endif
