/* SPDX-License-Identifier: ISC */
/*
 * host/udp.h: the datagrams between members, eight in a system call.
 *
 * Input and ICMP errors go straight to the node. Output waits in a batch until kith_udp_flush().
 */
#ifndef KITH_HOST_UDP_H
#define KITH_HOST_UDP_H

#include "host/netwatch.h"
#include "host/sockets.h"
#include "host/spare.h"
#include "host/turn.h"

struct kith_udp;

/* Returns true if it has taken a datagram, which then goes no further. */
typedef bool (*kith_udp_filter_f)(void *ctx, bool is_outgoing, const struct kith_addr *peer,
				  const uint8_t *p, size_t len);

/* Borrows its arguments; the filter may be NULL. Both callbacks get ctx. Returns NULL without
 * memory. */
struct kith_udp *kith_udp_new(struct kith_node *node, const struct kith_listens *listens,
			      struct kith_netwatch *netwatch, kith_udp_filter_f filter,
			      kith_spare_watch_f watch_spare, void *ctx);
void kith_udp_free(struct kith_udp **u);
/* Reads a listener or a spare socket until it is empty or the turn is spent. */
void kith_udp_read(struct kith_udp *u, int fd, const struct kith_loop_turn *turn);
/* Copies a datagram into the batch of the socket that fits `to`. A turn that replaces a provisional
 * address (host/netwatch.h) drops its datagrams, because they may carry the old member record. */
void kith_udp_send(struct kith_udp *u, const struct kith_addr *to, const uint8_t *p, size_t len);
/* The same for a KITH_OUT_DATAGRAM, whose flags it heeds. */
void kith_udp_output(struct kith_udp *u, const struct kith_out *out);
/* Ends a turn. It may call the node, and open or close spare sockets. */
void kith_udp_flush(struct kith_udp *u);
/* Returns the errno value with which this host refused its last datagram to a host, or 0. */
int kith_udp_error(struct kith_udp *u, const struct kith_addr *to);
/* Counts the datagrams that had no socket, or that the kernel did not take. */
uint64_t kith_udp_dropped(const struct kith_udp *u);

#endif
