/* SPDX-License-Identifier: ISC */
/*
 * host/spare.h: sends from a spare UDP port while a NAT misroutes the flow of the gossip port.
 *
 * A NAT keeps a dead flow for as long as datagrams use it, so retries from one port never recover.
 * - If an address stops answering, some datagrams are copied from a spare port, which starts a new
 *   flow. The copy follows the original, so the peer drops it as a replay if both arrive.
 * - A dead flow may lose only the answers, so some of those copies leave without their original.
 * - An address that has never answered may be a stranger's, and gets no copies. Instead, a spare
 *   port sends one of its datagrams at doubling intervals, and at once after a seed has needed one.
 * - If the member answers on the spare port, that port takes over, and the dead flow can expire.
 * - The gossip port is tried again at doubling intervals, and takes over when it gets an answer.
 *   If only a datagram without an original was answered, the first try waits until the flow is gone.
 *
 * Only a partial mesh can do this, because only there do members answer to a datagram's source. In a
 * full mesh, host/port_choice.h decides, and this file only lends the sockets.
 * Spare ports send only to advertised addresses, so firewall rules for those ports still hold.
 */
#ifndef KITH_HOST_SPARE_H
#define KITH_HOST_SPARE_H

#include <kith/kith.h>

enum { KITH_SPARES_MAX = 16 }; /* sockets, which open only for a copy */

struct kith_spare;

/* Follows the opening of a socket, and precedes its close. The slot is below KITH_SPARES_MAX.
 * Returns false if the loop cannot read the socket, which is then closed without another call. */
typedef bool (*kith_spare_watch_f)(void *ctx, size_t slot, int fd, bool is_open);

/* The ports that send one datagram, in this order. */
struct kith_spare_plan {
	bool uses_gossip_port;
	size_t count;
	int fds[2]; /* borrowed until the next kith_spare_tick() */
};

/* Borrows the node and ctx. Returns NULL without memory. */
struct kith_spare *kith_spare_new(const struct kith_node *node, kith_spare_watch_f watch,
				  void *ctx);
void kith_spare_free(struct kith_spare **s);
/* Notes a datagram to `to`, and chooses its ports. `local` is the address of the gossip socket. */
struct kith_spare_plan kith_spare_plan(struct kith_spare *s, kith_us now,
				       const struct kith_addr *local, const struct kith_addr *to);
/* The same for a datagram that expects no answer. It takes the port in use, and tests no other. */
struct kith_spare_plan kith_spare_plan_one_way(struct kith_spare *s, kith_us now,
					       const struct kith_addr *local,
					       const struct kith_addr *to);
/* Returns the plan that sends from a recent spare port alone, if one can be opened. */
struct kith_spare_plan kith_spare_move(struct kith_spare *s, kith_us now,
				       const struct kith_addr *local);
/* Notes a datagram from any socket. Call it after the node has got that datagram with the same
 * `now`, which no earlier input may have had: the node's result shows whether it was authentic. */
void kith_spare_on_datagram(struct kith_spare *s, kith_us now, int fd,
			    const struct kith_addr *from);
/* Follows the members, and closes idle sockets. Call it in each turn; it needs no deadline. */
void kith_spare_tick(struct kith_spare *s, kith_us now);

#endif
