/* SPDX-License-Identifier: ISC */
/*
 * core/detector/search.h: failures come together, so one that is found starts probes of other
 * members (kith-protocol(7), Probe schedule). The rounds go through core/detector/queue.h.
 */
#ifndef KITH_CORE_SEARCH_H
#define KITH_CORE_SEARCH_H

#include <kith/types.h>
#include <stdbool.h>

struct kith_node;
struct kith_peer;

struct kith_search {
	bool is_on;	     /* while the node runs its periods */
	kith_us reported_at; /* a suspicion last started a probe of the successor; KITH_NEVER */
};

/* The far member p has missed a round, and its zone may be cut off. Far members have only one turn
 * in eight, so this probes others of that zone at once. */
void kith_search_zone(struct kith_node *n, const struct kith_peer *p);
/* The first suspicion of an unreachable member arrived. Probes the successor, at most once a
 * period. */
void kith_search_reported(struct kith_node *n, const struct kith_peer *suspect);
/* The successor has missed a round, and may have been the prober of other dead members. Probes the
 * next two, so that a run of k takes log2 k rounds. */
void kith_search_successors(struct kith_node *n);

#endif
