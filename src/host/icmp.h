/* SPDX-License-Identifier: ISC */
/* host/icmp.h: passes the ICMP errors of a gossip socket to the node. */
#ifndef KITH_HOST_ICMP_H
#define KITH_HOST_ICMP_H

#include <kith/kith.h>

/* Empties the socket's error queue. Returns whether it held anything. */
bool kith_icmp_drain(int fd, struct kith_node *node);

#endif
