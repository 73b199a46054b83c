/* SPDX-License-Identifier: ISC */
/*
 * core/local/nat.h: finds out whether the local node is behind NAT, and at which outer address.
 *
 * nat.c has the states. core/local/addresses.h puts the result into the node's record, and
 * core/sync/call_back.h is the seed's part.
 */
#ifndef KITH_CORE_NAT_H
#define KITH_CORE_NAT_H

#include "core/transport/stream.h"

struct kith_member_fact;
struct kith_peer;

enum { KITH_NAT_WITNESSES_MAX = 4 };

enum kith_nat_state {
	KITH_NAT_IDLE,
	KITH_NAT_PINGING,
	KITH_NAT_ASKING,
	KITH_NAT_CALLED,
	KITH_NAT_CHECKING,
	KITH_NAT_RESTING
};

/* A member that has a foreign address for this node, and has not reached the inner one. */
struct kith_nat_witness {
	struct kith_mid mid;
	struct kith_addr seed;	/* where it was dialled; family 0: it is a caller, and no seed */
	struct kith_addr outer; /* that foreign address, with the port that would lead here */
	bool has_acked;
};

/* What the snapshot keeps. It holds only while the node has the inner address of the digest. */
struct kith_nat_result {
	uint32_t inner_digest;	/* 0: there is no result */
	struct kith_addr outer; /* it has led to this node; or family 0 */
	bool is_alone;		/* an outer address replaces the inner ones of its family */
	bool is_marked;
	bool is_settled; /* members reach the inner address, so the node keeps it */
};

struct kith_nat {
	bool is_on;
	struct kith_addr inner[KITH_ADDRS_MAX]; /* those of services come last, with port 0 */
	uint8_t inner_count;
	struct kith_nat_result result;
	bool is_restored;    /* no member has confirmed result.outer to this process */
	bool is_known;	     /* members knew the inner address before this process */
	bool may_be_settled; /* the snapshot has answers but no result, as before 2.0.0 */
	bool is_proven;	     /* a seed has reached it, or has seen no NAT */
	bool has_met_seed;   /* a seed has answered, so the node is not the first hub */
	kith_us reached_at;  /* when a member first reached the inner address, or KITH_NEVER */

	enum kith_nat_state state;
	struct kith_nat_witness witnesses[KITH_NAT_WITNESSES_MAX]; /* the first is under test */
	uint8_t witness_count, pings, checks;
	bool is_repeated;	    /* the witness has missed the inner address before */
	struct kith_addr candidate; /* in the states CALLED and CHECKING */
	struct kith_mid finder;	    /* the witness that has called the last candidate */
	kith_us test_began_at, rtt_us, rest_us;
	uint64_t stream; /* the request or the check; 0: none */
	struct kith_timer timer;
};

[[nodiscard]] bool kith_nat_init(struct kith_node *n, const struct kith_config *c);
void kith_nat_fini(struct kith_node *n);
/* Replaces the inner addresses, and signs a new record if it changes. */
void kith_nat_set_inner(struct kith_node *n, const struct kith_addr *addrs, size_t count);
/* Call it before the first record, with the result from a snapshot. */
void kith_nat_restore(struct kith_node *n, const struct kith_nat_result *result);
/* Call it once a period in a partial mesh, which may just have been a full one. */
void kith_nat_on_period(struct kith_node *n);

/* The responder of s has seen this node at that address. */
void kith_nat_on_seen(struct kith_node *n, const struct kith_stream *s, struct kith_addr seen);
/* The caller of s has reached this node at that address. */
void kith_nat_on_found(struct kith_node *n, const struct kith_stream *s, struct kith_addr found,
		       bool is_call_back);
/* p has sent an ack directly. */
void kith_nat_on_ack(struct kith_node *n, const struct kith_peer *p);
/* Another member is about to get this record. */
void kith_nat_on_record(struct kith_node *n, const struct kith_member_fact *record);
/* Call it for each stream that ends. */
void kith_nat_on_end(struct kith_node *n, const struct kith_stream *s,
		     enum kith_seed_result result);
/* Returns whether the hello of s must ask for a call-back. */
bool kith_nat_asks(const struct kith_node *n, const struct kith_stream *s);

#endif
