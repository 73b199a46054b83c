/* SPDX-License-Identifier: ISC */
/*
 * agent/candidates.h: the instances of one service that a pick may choose, hashed beforehand.
 *
 * The rules are those of `kith pick`. kithd keeps its decisions in a directory and adds breakers
 * (query/services/grade.c and routing.c); test_agent_pick holds both to the same results.
 */
#ifndef KITH_AGENT_CANDIDATES_H
#define KITH_AGENT_CANDIDATES_H

#include "base/rendezvous.h"
#include <kith/kith.h>

/* Names a record. It borrows nothing, because the node may replace a record with an equal one. */
struct kith_candidate_source {
	struct kith_mid owner;
	uint8_t key[8];
	uint8_t id_len, id[KITH_SERVICE_ID_MAX];
};

/* Starts as zeros. */
struct kith_candidates {
	struct kith_rendezvous_candidate *all; /* owned; each place is an index of `sources` */
	struct kith_candidate_source *sources; /* owned; unusable ones too; by owner and key */
	uint32_t count, source_count, source_room;
	struct kith_mid self; /* its zone decides among the checkers of an external service */
	uint64_t cursor;      /* of kith_node_deltas() */
	bool is_built;
};

/* Reads the node's services again if a change concerns this one. Returns false without memory. */
KITH_MUST_USE bool kith_candidates_update(struct kith_candidates *c, const struct kith_node *node,
					  struct kith_bytes name);
void kith_candidates_clear(struct kith_candidates *c);

#endif
