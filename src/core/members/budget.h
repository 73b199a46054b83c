/* SPDX-License-Identifier: ISC */
/*
 * core/members/budget.h: limits all that a node sends (kith-protocol(7), CONGESTION CONTROL).
 *
 *	kith_budget_allows() -> send -> kith_budget_spend()
 *	a prompt answer raises the rate of its path; a slow answer or a silent path lowers it
 *
 * Each path (core/members/rtt.h) has a budget, and the node has one more, whose rate is always the
 * highest. A budget has three accounts, so that neither probes nor data can starve the other.
 * Within an account, a lower priority must stop at a smaller debt.
 *
 * Rounds and gossip wait for the budget. Other data is dropped, and the usual repair fetches it.
 * Under loss the data rate can fall to 16 KB/s, so bursts of events and changes spread more slowly.
 *
 * The bounds of the manual have these rarer exceptions:
 * - A host learns of loss from its own probes. The 20 s until the lower ceiling count only while it
 *   sends a datagram a second, and at 80 % loss it can need longer.
 * - A path is judged by its last 32 answers. A loss of just over a third among many zones can
 *   escape that, and the host may then exceed the ceiling when the loss grows.
 * - The first probe of a member that is much farther than all measured ones can cause a late false
 *   suspicion, and the suspect's answers can then briefly exceed the rate of the recovery.
 * - A lost user event counts as a fault until the hosts give it up, after about 63 s.
 * - Calm does not hold at 50 % loss in all directions. At 45 % loss with a quarter of the hosts
 *   dead, a host can declare a live member failed until it answers again.
 */
#ifndef KITH_CORE_BUDGET_H
#define KITH_CORE_BUDGET_H

#include "core/runtime/timer.h"
#include <kith/types.h>
#include <stddef.h>

struct kith_node;
struct kith_peer;

/* Columns: name, label, bytes a second at the lowest level, doublings up to the highest rate. */
#define KITH_ACCOUNTS(X)                                                                           \
	X(PROBE, "probe", 1000, 5)                                                                 \
	X(RELAY, "relay", 500, 5)                                                                  \
	X(DATA, "data", 2000, 10)
enum kith_account {
#define X(name, label, rate, doublings) KITH_ACCOUNT_##name,
	KITH_ACCOUNTS(X)
#undef X
		KITH_ACCOUNT_COUNT,
	KITH_ACCOUNT_NONE = KITH_ACCOUNT_COUNT
};

/* Columns: name, account, the quarters of its burst that may already be spent. */
#define KITH_TRAFFICS(X)                                                                           \
	X(VITAL, NONE, 0)   /* acks, the regular ping, refutations and leaves: never held back */  \
	X(STEP, PROBE, 4)   /* the next step of a running round */                                 \
	X(URGENT, PROBE, 3) /* a round that decides a member's status */                           \
	X(ROUND, PROBE, 2)  /* any other round */                                                  \
	X(EXTRA, PROBE, 1)  /* relays and introductions that a round can do without */             \
	X(RELAY, RELAY, 4)  /* relaying for other members */                                       \
	X(INTRO, RELAY, 2)  /* introductions that they need */                                     \
	X(SYNC, DATA, 4)                                                                           \
	X(REPAIR, DATA, 4) /* requests for records and verdicts, and their answers */              \
	X(NEWS, DATA, 3)   /* gossip of urgent records */                                          \
	X(DATA, DATA, 2)   /* other gossip, events and queries */
enum kith_traffic {
#define X(name, account, quarters) KITH_TRAFFIC_##name,
	KITH_TRAFFICS(X)
#undef X
};

enum kith_answer_speed {
	KITH_ANSWER_PROMPT,
	KITH_ANSWER_RETRIED, /* the first ping or its ack was lost */
	KITH_ANSWER_LATE
};

/* All zero is a full budget at the highest rate. */
struct kith_budget {
	kith_us paid_at[KITH_ACCOUNT_COUNT]; /* when the debt will be 0 */
	kith_us raise_at;		     /* the rate may not rise before then */
	kith_us lower_at;		     /* nor may silence lower it */
	kith_us heard_at;		     /* the last packet from the path */
	kith_us sample_at;		     /* no further probe for its data before then */
	kith_us troubled_until; /* a slow or missing answer of troubled_slot counts until then */
	kith_us shared_until;	/* the same for the member before it */
	kith_us muted_until;	/* the path was cut until a period before then */
	kith_us reserve_until;	/* favoured probes may overdraw the account until then */
	uint32_t troubled_slot;
	uint32_t unsampled_bytes; /* of data since the last answer */
	uint8_t halvings;	  /* of the rate, up to KITH_BUDGET_LEVELS */
	uint8_t missed;		  /* members that missed a round since heard_at */
};

struct kith_budgets {
	struct kith_budget node;
	kith_us ceiling_paid_at; /* for probes and relaying on all paths with heavy loss */
	uint64_t sent_bytes[KITH_ACCOUNT_COUNT + 1], deferred[KITH_ACCOUNT_COUNT];
	struct kith_timer sample; /* probes `sampled`, because much data went its way */
	struct kith_mid sampled;
};

/* Returns whether the probes of p come before all others, because programs use p. p may be NULL. */
bool kith_budget_favours(const struct kith_peer *p);

/* In all of these, p selects the path. NULL is the node's own zone. */

/* Returns when traffic of this kind may be sent: now or later. */
kith_us kith_budget_ready_at(const struct kith_node *n, const struct kith_peer *p,
			     enum kith_traffic traffic);
/* Returns whether it may be sent now. A path to another zone takes no gossip and no extras while it
 * is cut, and for a period after. */
bool kith_budget_has(const struct kith_node *n, const struct kith_peer *p,
		     enum kith_traffic traffic);
/* The same, and counts a refusal. */
bool kith_budget_allows(struct kith_node *n, const struct kith_peer *p, enum kith_traffic traffic);
/* Charges for bytes that were sent, headers included. */
void kith_budget_spend(struct kith_node *n, const struct kith_peer *p, enum kith_traffic traffic,
		       size_t bytes);
/* Returns the bytes of a round that was answered promptly. */
void kith_budget_refund(struct kith_node *n, const struct kith_peer *p, size_t bytes);
/* Adjusts the rate after an answer of p. */
void kith_budget_answered(struct kith_node *n, const struct kith_peer *p,
			  enum kith_answer_speed speed);
/* Records a round of p, started at `begun`, that got no answer. */
void kith_budget_missed(struct kith_node *n, const struct kith_peer *p, kith_us begun,
			bool is_first);
void kith_budget_heard(struct kith_node *n, const struct kith_peer *p);
/* Returns whether two members of the path, or all, have missed a round since its last packet. */
bool kith_budget_is_silent(const struct kith_node *n, const struct kith_peer *p);
/* Returns whether the path is silent, and has too many members for that to be chance. */
bool kith_budget_is_cut(const struct kith_node *n, const struct kith_peer *p);
/* Returns the bytes a second of all accounts together. */
uint64_t kith_budget_rate(const struct kith_budget *b);

#endif
