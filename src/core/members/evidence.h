/* SPDX-License-Identifier: ISC */
/*
 * core/members/evidence.h: the failed probes and signed suspicions against one incarnation of a
 * member.
 *
 * This file stores and counts them. core/detector/suspect.h decides on the member's status.
 */
#ifndef KITH_CORE_EVIDENCE_H
#define KITH_CORE_EVIDENCE_H

#include "core/runtime/bucket.h"
#include "core/runtime/limits.h"
#include "core/runtime/timer.h"
#include "core/trust/fact.h"

struct kith_peer;

/* One signed suspicion of the target's present incarnation. */
struct kith_held {
	struct kith_mid by;
	struct kith_fact *record; /* owned reference */
	uint8_t kind, path;
	bool is_own;	 /* signed locally: relayed, but own_rounds counts instead */
	bool is_cleared; /* the target answered a later round: no longer evidence */
	bool is_charged; /* it counts in its signer's suspicions_live */
	kith_us came;
	kith_us until;
	uint32_t rumor; /* its number (core/trust/rumor.h) */
};

struct kith_case {
	struct kith_peer *peer;				   /* borrowed: the target */
	struct kith_held held[KITH_SUSPICIONS_PER_TARGET]; /* first held_count used */
	uint8_t held_count;
	uint8_t own_rounds; /* own failed rounds, saturating */
	bool own_refused;   /* one of them was refused */
	bool own_triple;    /* all three connects of one round were refused */
	bool own_quiet;	    /* the last of them was not reported (core/detector/accuse.h) */
	bool looked_alone;  /* no packet arrived during the round at looked_at */
	bool has_witness;
	bool is_adopted;	 /* the hubs have agreed on the failure (core/mesh/votes.c) */
	struct kith_mid witness; /* it has declared the target failed (core/detector/verdicts.h) */
	kith_us suspect_at;	 /* evidence reached 2, and damping lets it count; KITH_NEVER */
	kith_us refused_at;	 /* `need` refusing witnesses; KITH_NEVER */
	kith_us looked_at;	 /* end of our last failed express round; KITH_NEVER */
	kith_us look_began;	 /* start of that round */
	kith_us stalled_at; /* start of the first round whose connection was accepted; KITH_NEVER */
	kith_us expressed_at, tripled_at; /* the last requests for such rounds; KITH_NEVER */
	struct kith_timer timer;
};

struct kith_suspects {
	struct kith_bucket signing; /* limits suspicions while local health is poor */
	uint32_t cases;		    /* open now, those of failed members too */
};

static inline bool kith_evidence_counts(const struct kith_held *h)
{
	return !h->is_own && !h->is_cleared;
}

/* Returns the member's case, and opens one if needed. Returns NULL without memory. */
struct kith_case *kith_evidence_open(struct kith_node *n, struct kith_peer *p);
/* Discards the member's case, if it has one. */
void kith_evidence_close(struct kith_node *n, struct kith_peer *p);
/* Stores a suspicion in place of an earlier one by the same member. Returns NULL if c is full. */
struct kith_held *kith_evidence_hold(struct kith_node *n, struct kith_case *c,
				     const struct kith_mid *by, const struct kith_suspicion *s,
				     struct kith_fact *record, uint32_t expires);
/* Returns the suspicion that `by` signed, or NULL. */
struct kith_held *kith_evidence_held_by(struct kith_case *c, const struct kith_mid *by);
/* Removes c->held[i]; the last entry takes its place. */
void kith_evidence_drop(struct kith_node *n, struct kith_case *c, int i);
/* The target has failed: its suspicions no longer count against the limits of their signers. */
void kith_evidence_discharge(struct kith_node *n, struct kith_case *c);
/* Counts the evidence against p, and the amount needed to declare it failed. Once a local round has
 * failed, a witness counts for all the rest. The agreement of the hubs counts for all. */
void kith_evidence_weigh(const struct kith_node *n, const struct kith_peer *p, uint8_t *evidence,
			 uint8_t *need);
/* Returns the oldest suspicion that is not cleared, or NULL. */
const struct kith_held *kith_evidence_first(const struct kith_case *c);
/* Returns whether p is failed on local rounds alone, which the node was too cut off to report. */
bool kith_evidence_is_unreported(const struct kith_peer *p);
/* Counts the other members that report a refusal. */
uint32_t kith_evidence_refusals(const struct kith_case *c);

#endif
