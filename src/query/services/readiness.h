/* SPDX-License-Identifier: ISC */
/*
 * query/services/readiness.h: decides when the view is complete enough to deny a name or to list a
 * service. Until then every front end gives its temporary failure; see Readiness in kithd(8).
 *
 * The daemon calls kith_readiness_begin() once, and kith_readiness_update() in each turn.
 * A host that has become ready stays so: after a cut, its last view is the best answer. Only the
 * end of its certificate or a large step of its clock changes that; see
 * kith_readiness_check_time().
 */
#ifndef KITH_QUERY_READINESS_H
#define KITH_QUERY_READINESS_H

#include <kith/kith.h>

/* The first host gives other members this long to answer. */
#define KITH_READY_FIRST_US (2 * KITH_SECOND)
/* New hosts that have found each other wait this long for a silent seed; all are retried sooner. */
#define KITH_READY_SEEDS_US (30 * KITH_SECOND)
/* A lone host that may have peers waits until they must have dialled their seeds. */
#define KITH_READY_ALONE_US (12 * KITH_SECOND)
/* A refused certificate shows for this long that other hosts run. The node reports one a minute. */
#define KITH_READY_REFUSAL_US (90 * KITH_SECOND)
/* A member that claims to be ready, but finishes no sync, delays a cold start at most this long. */
#define KITH_READY_LEARNING_US (300 * KITH_SECOND)
/* After a step of the wall clock, the members' time is known again within this long. */
#define KITH_READY_EXPIRED_US (60 * KITH_SECOND)
/* That wait begins this long before the drop. Hosts that expire together then stop answering before
 * they drop each other, and proxies get no empty list. */
#define KITH_READY_DROP_LEAD_S 180

/* All zero is ready, which suits a directory without a daemon. */
struct kith_readiness {
	const char *cause; /* static; why the host is not ready, or NULL */
	bool has_old_snapshot;
	bool is_expired;
	const char *drop_cause; /* static; it lasts until a member answers after `mended_at` */
	kith_us expired_at, mended_at, time_checked_at;
	kith_us stepped_at;	     /* of the last step that was seen */
	uint32_t alive_before_step;  /* 0 while no step counts */
	uint32_t alive, left;	     /* members at the last check */
	kith_us began_at, synced_at; /* the start; the first sync, or KITH_NEVER */
	kith_us due;		     /* the next update that time alone calls for */
};

/* Facts that only the daemon has. */
struct kith_readiness_inputs {
	bool is_first_host;	  /* it created the cluster */
	bool was_expelled;	  /* its previous process stopped for that reason */
	bool has_unresolved_seed; /* a seed name has never had an address */
	bool is_listed_unsigned;  /* see kith_directory_list_unsigned() */
	kith_us refusing_until;	  /* KITH_READY_REFUSAL_US after the last such refusal, or 0 */
};

/* The wall clock. */
struct kith_readiness_clock {
	int64_t unix_s;
	bool is_trusted;    /* by the kernel */
	int64_t step_s;	    /* its last step; positive is forward */
	kith_us stepped_at; /* the time of that step */
};

static inline bool kith_is_ready(const struct kith_readiness *r)
{
	return r->cause == NULL;
}

/* Returns whether neither peers nor the next start may rely on the view. That begins with the step
 * of the clock, because a restart would drop at once the records that this process still has. */
static inline bool kith_readiness_doubts_view(const struct kith_readiness *r)
{
	return r->drop_cause != NULL || r->alive_before_step > 0;
}

/* Call it after the node has restored its snapshot, and before it gets local services. */
void kith_readiness_begin(struct kith_readiness *r, const struct kith_node *node, kith_us now);
/* Ends the readiness while the members have dropped this host for its expired certificate, because
 * it learns no more changes. An unsynchronised clock that is ahead of the members' does not count.
 * Also ends it while this host has lost members to a step of its own clock. Call it in each turn,
 * before the node's events reach the clients. */
void kith_readiness_check_time(struct kith_readiness *r, const struct kith_node *node, kith_us now,
			       struct kith_readiness_clock clock);
/* Returns true if the host has become ready with this call. */
bool kith_readiness_update(struct kith_readiness *r, const struct kith_node *node,
			   struct kith_readiness_inputs in, kith_us now);

#endif
