/* SPDX-License-Identifier: ISC */
/*
 * core/detector/search.h: failures come together, so one that is found starts probes of other
 * members. The rounds go through core/detector/queue.h.
 */
#ifndef KITH_CORE_SEARCH_H
#define KITH_CORE_SEARCH_H

#include <kith/types.h>

struct kith_node;
struct kith_peer;

/* One pass around the ring. Each finding pays for a fixed number of its probes. */
struct kith_search_pass {
	uint32_t at, left; /* ring positions */
	kith_us until;	   /* a later finding begins a new pass */
};

struct kith_search {
	struct kith_search_pass used, used_paths, zone;
	uint32_t found_slot; /* of the last member found behind relays */
	kith_us found_until; /* that member starts no further search before then */
	uint16_t found_zone;
	bool is_on;	     /* while the node runs its periods */
	kith_us reported_at; /* a suspicion last started a probe of the successor; KITH_NEVER */
};

/* A far or rarely probed member p has missed a round, and its zone may be cut off. This function
 * probes others of that zone at once. */
void kith_search_zone(struct kith_node *n, const struct kith_peer *p);
/* The first suspicion of an unreachable member arrived. Probes the successor, at most once a
 * period. */
void kith_search_reported(struct kith_node *n, const struct kith_peer *suspect);
/* The successor has missed a round, and may have been the prober of other dead members. Probes the
 * next two, so that a run of k takes log2 k rounds. */
void kith_search_successors(struct kith_node *n, bool was_refused);
/* A round has failed, and this node may be cut off. Probes some members that programs use. */
void kith_search_used(struct kith_node *n, const struct kith_peer *missed);
/* Only relays reach `found`. Tests the direct paths to some members that programs use, and to some
 * of its zone, which may use this node. */
void kith_search_relayed(struct kith_node *n, const struct kith_peer *found);

#endif
