/* SPDX-License-Identifier: ISC */
/*
 * api/calls/join.h: joins that clients wait for. A text is a literal, or is looked up by the
 * host; its addresses are given to the node; it is settled by the node's SEED events. When all texts are
 * settled, or the time is over, the client hears how each went; the node goes on trying.
 *
 *	asked -> (host.resolve -> kith_join_resolved) -> found -> kith_node_join -> dialled -> settled
 */
#ifndef KITH_QUERY_JOIN_H
#define KITH_QUERY_JOIN_H

#include "api/request/reply.h"

enum { KITH_JOIN_TEXT_MAX = 300 };

/* One text of a join. */
struct kith_seeding {
	char text[KITH_JOIN_TEXT_MAX + 1];
	enum { KITH_JOIN_ASKED, KITH_JOIN_FOUND, KITH_JOIN_DIALLED, KITH_JOIN_SETTLED } step;
	uint64_t ticket; /* of its lookup */
	struct {
		struct kith_addr addr;
		bool is_answered;
		enum kith_seed_result result;
	} addrs[KITH_RPC_JOIN_ADDRS];
	uint32_t addr_count;
	uint32_t told; /* the address that `seed` speaks of */
	enum kith_call_seed seed;
	char why[128]; /* in place of the sentence of `seed` */
};

struct kith_join {
	uint32_t count;
	bool is_waited; /* false: the client wants to hear what is known at once */
	struct kith_seeding targets[] __attribute__((counted_by(count)));
};

/* Refuses, or calls `answer` with a struct kith_join in r->wait.data. */
void kith_join(struct kith_request *r, struct kith_value texts, void (*answer)(struct kith_request *r));
void kith_native_join(struct kith_request *r);
const char *kith_join_sentence(const struct kith_seeding *target);

static inline bool kith_join_is_answered(const struct kith_seeding *target)
{
	return target->seed == KITH_CALL_SEED_JOINED || target->seed == KITH_CALL_SEED_BUSY;
}

#endif
