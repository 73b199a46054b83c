/* SPDX-License-Identifier: ISC */
/*
 * core/node/readiness.h: decides when the view is complete enough to deny a name or to list a
 * service; see Readiness in kithd(8).
 *
 * - A node is ready once a sync or a recent snapshot has informed it (core/local/partner.h).
 * - In a cold start nothing can inform it, so it concludes from its seeds that no member is ready.
 * - A node that waits in vain may name its own instances, but denies nothing.
 * - A branch of a partial mesh that has an old snapshot and reaches nobody becomes ready alone,
 *   but only for its own clients.
 * - A ready node stays so: after a cut, its last view is the best answer.
 * - Only the end of its certificate or a large step of its clock changes that. The node must then
 *   become ready again, as after a start.
 *
 * A node whose host never calls kith_node_readiness() applies none of these rules.
 */
#ifndef KITH_CORE_READINESS_H
#define KITH_CORE_READINESS_H

#include "core/runtime/timer.h"
#include <kith/kith.h>

/* The first host gives other members this long to answer. */
#define KITH_READY_FIRST_US (2 * KITH_SECOND)
/* New hosts that have found each other wait this long for a silent seed; all are retried sooner. */
#define KITH_READY_SEEDS_US (30 * KITH_SECOND)
/* A lone host that may have peers waits until they must have dialled their seeds. */
#define KITH_READY_ALONE_US (12 * KITH_SECOND)
/* A branch waits this long for its line, because a router may start later than its hosts. */
#define KITH_READY_LINE_US (45 * KITH_SECOND)
/* A refusal shows for this long that other hosts run. The node reports one a minute. */
#define KITH_READY_REFUSAL_US (90 * KITH_SECOND)
/* A member that claims to be ready, but finishes no sync, delays a cold start at most this long. */
#define KITH_READY_LEARNING_US (300 * KITH_SECOND)
/* Readiness ends this long before the members drop an expired host. Hosts that expire together
 * then stop answering before they drop each other, and proxies get no empty list. */
#define KITH_READY_DROP_LEAD_S 120

struct kith_readiness {
	bool is_judged;	   /* the rules of this file apply */
	bool is_manual;	   /* the host has called kith_node_set_ready(), so they never do */
	unsigned inputs;   /* enum kith_ready_input, as the host last gave them */
	const char *cause; /* static; why the node is not ready, or NULL */
	bool had_peers;	   /* its view is outdated: from an old snapshot, an expiry or a step */
	uint32_t members_before_step; /* 0 while no step of the clock counts */
	uint32_t members_left;	      /* at the last verdict */
	kith_us began_at, synced_at;  /* of the wait; its first sync; or KITH_NEVER */
	kith_us addressed_at; /* since when it has an address; KITH_NEVER with only loopback */
	bool names_own;	      /* see kith_node_may_name_own() */
	bool is_alone;	      /* it is a branch, and has started alone despite `cause` */
	bool has_greeted;     /* since it became ready (core/detector/greet.h) */
	struct kith_timer timer;
};

/* The wall clock was set forward by this much. Call it after core/local/clocks.h has the step.
 * Over 49 hours ahead, the members' records look expired: readiness ends with the first loss. */
void kith_readiness_on_step(struct kith_node *n, int64_t step_s);
/* Returns kith_view.informed. */
bool kith_readiness_is_informed(const struct kith_node *n);

#endif
