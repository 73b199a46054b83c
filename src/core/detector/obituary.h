/* SPDX-License-Identifier: ISC */
/*
 * core/detector/obituary.h: suspicion notices, the stored suspicions of a member outside gossip.
 */
#ifndef KITH_CORE_OBITUARY_H
#define KITH_CORE_OBITUARY_H

struct kith_node;
struct kith_packet;
struct kith_peer;

/* Adds the suspicions of the packet's receiver, so that it refutes them. */
void kith_obituary_carry(const struct kith_node *n, struct kith_packet *pk);
/* `to` seems to have missed the failure of `about`. Sends it the suspicions, at most once a second,
 * but only in the simulator's baselines, which have no verdict repair. */
void kith_obituary_tell(struct kith_node *n, struct kith_peer *to, const struct kith_peer *about);

#endif
