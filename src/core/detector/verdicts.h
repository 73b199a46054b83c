/* SPDX-License-Identifier: ISC */
/*
 * core/detector/verdicts.h: anti-entropy for the set of failed members (kith-protocol(7), Verdict
 * repair).
 *
 *	ack with another digest -> `failed` request -> `differ` reply -> core/detector/hints.h
 *
 * In a partial mesh, a hint about a member that is no neighbour goes to core/mesh/votes.c instead.
 * Members are named by their key, the first 32 bits of the id. A collision costs a probe.
 */
#ifndef KITH_CORE_VERDICTS_H
#define KITH_CORE_VERDICTS_H

#include <kith/types.h>

struct kith_msg;
struct kith_node;
struct kith_packet;
struct kith_peer;

/* The last exchange. */
struct kith_verdicts {
	struct kith_mid peer;
	uint32_t local_digest, peer_digest; /* equal before the first */
	kith_us asked_at;
	kith_us repeat_us; /* until the same two digests are compared again */
	kith_us polled_at; /* the last extra probe, for a digest */
	uint32_t next_tomb;
	uint32_t first_key; /* of the last request */
	bool has_polled;    /* the hubs have got that request too */
	uint32_t next_key;  /* where the next request starts, if one cannot list all */
};

/* Adds the digest of the failed members, unless it is 0. The ack must follow it. */
void kith_verdicts_add_digest(const struct kith_node *n, struct kith_packet *pk);
/* `from` answered a probe, with this digest. Starts an exchange if the local one differs. */
void kith_verdicts_on_digest(struct kith_node *n, struct kith_peer *from, uint32_t digest);
/* Answers a request with the members on which the two nodes disagree. */
void kith_verdicts_on_failed(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);
/* Takes the hints of a reply, if it comes from the peer of the last exchange or a polled hub. */
void kith_verdicts_on_differ(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m);

#endif
