/* SPDX-License-Identifier: ISC */
/*
 * Resolves conflicts with a rival: an earlier or a second process with the local node's identity.
 *
 * The node moves to an epoch above the rival's. Two running processes would outbid each other at
 * the speed of the network, so further moves back off. Meanwhile the node probes the rival over
 * TCP, and cuts the wait short when the rival stops answering. See Epochs in kith-protocol(7).
 */
#ifndef KITH_CORE_RIVAL_H
#define KITH_CORE_RIVAL_H

#include <kith/kith.h>

/* Handles a verified record or event of the local identity that this process did not sign, and
 * that is at least as new as its own. */
void kith_rival_found(struct kith_node *n, uint32_t epoch);
/* Probes the addresses in the body of the rival's verified member record, until they are silent. */
void kith_rival_watch(struct kith_node *n, struct kith_bytes body);
/* Takes the result of a stream for KITH_STREAM_FOR_RIVAL. */
void kith_rival_on_probe(struct kith_node *n, enum kith_seed_result result);

#endif
