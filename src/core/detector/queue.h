/* SPDX-License-Identifier: ISC */
/*
 * core/detector/queue.h: the causes of probe rounds, and the rounds that wait to start.
 *
 *	kith_queue_round() -> the queue -> kith_queue_next(), as the budget allows ->
 *		core/detector/probe.h
 *
 * A member waits for one round at most, that of its strongest cause. The members that programs use
 * come first.
 */
#ifndef KITH_CORE_QUEUE_H
#define KITH_CORE_QUEUE_H

#include "base/list.h"
#include "core/members/budget.h"
#include "core/runtime/timer.h"

struct kith_peer;

/* A round makes a new one of its own kind, or of an earlier kind, needless. */
enum kith_round_kind {
	KITH_ROUND_PING,    /* pings only, and no verdict */
	KITH_ROUND_REACH,   /* direct paths only, and no evidence (core/detector/reach.h) */
	KITH_ROUND_PERIOD,  /* pings first; relays and TCP if they fail */
	KITH_ROUND_EXPRESS, /* all at once */
	KITH_ROUND_TRIPLE,  /* express, with three connections, which prove a refusal */
	KITH_ROUND_CUSTOM   /* steps and verdict come from core/detector/rules.h */
};

/* What a waiting round needs to be still of use. */
enum kith_round_need {
	KITH_NEEDS_NOTHING,
	KITH_NEEDS_CASE,	/* evidence against the member */
	KITH_NEEDS_UNCONFIRMED, /* see core/detector/gone.h */
	KITH_NEEDS_BUDGET	/* it starts now or never */
};

/* Strongest first. Columns: name, label, kind of round, priority in the budget, need. */
#define KITH_ROUND_CAUSES(X)                                                                       \
	X(CLOSED, "closed", TRIPLE, URGENT, NOTHING)                                               \
	X(REFUSAL, "refusal", TRIPLE, URGENT, NOTHING)                                             \
	X(FINAL, "final", EXPRESS, URGENT, CASE)                                                   \
	X(OBSERVER, "observer", EXPRESS, URGENT, CASE)                                             \
	X(HEARD, "heard", PERIOD, URGENT, NOTHING)                                                 \
	X(GONE, "gone", PERIOD, ROUND, UNCONFIRMED)                                                \
	X(HINT, "hint", PERIOD, ROUND, NOTHING)                                                    \
	X(SUSPECT, "suspect", PERIOD, ROUND, CASE)                                                 \
	X(SUCCESSOR, "successor", PERIOD, ROUND, NOTHING)                                          \
	X(WATCH, "watch", PERIOD, ROUND, NOTHING)                                                  \
	X(ZONE, "zone", PERIOD, ROUND, NOTHING)                                                    \
	X(USED, "used", PERIOD, ROUND, NOTHING)                                                    \
	X(UNREPORTED, "unreported", PERIOD, ROUND, BUDGET)                                         \
	X(PORT, "port", PERIOD, ROUND, BUDGET)                                                     \
	X(RELIED, "relied", REACH, URGENT, NOTHING)                                                \
	X(RETURN, "return", PING, URGENT, NOTHING)                                                 \
	X(DIRECT, "direct", REACH, ROUND, NOTHING)                                                 \
	X(SILENT, "silent", PING, ROUND, NOTHING)                                                  \
	X(PATH, "path", PING, ROUND, BUDGET)                                                       \
	X(DIGEST, "digest", PING, ROUND, BUDGET)                                                   \
	X(BEAT, "beat", PERIOD, VITAL, BUDGET)                                                     \
	X(PERIOD, "period", PERIOD, VITAL, BUDGET)
enum kith_round_cause {
#define X(name, label, kind, traffic, need) KITH_CAUSE_##name,
	KITH_ROUND_CAUSES(X)
#undef X
		KITH_CAUSE_COUNT
};

struct kith_round_rule {
	const char *label;
	enum kith_round_kind kind;
	enum kith_traffic traffic;
	enum kith_round_need need;
};
extern const struct kith_round_rule kith_round_rules[KITH_CAUSE_COUNT];

struct kith_round_queue {
	/* Of struct kith_ledger, oldest first. The first half has the members that the budget
	 * favours. */
	struct kith_link waiting[2 * KITH_CAUSE_COUNT];
	uint64_t started[KITH_CAUSE_COUNT];
	uint32_t count;
	struct kith_timer timer;
};

[[nodiscard]] bool kith_queue_init(struct kith_node *n);
void kith_queue_fini(struct kith_node *n);
/* Requests a round of p, which starts after this input if the budget allows. Returns false without
 * memory. */
bool kith_queue_round(struct kith_node *n, struct kith_peer *p, enum kith_round_cause cause);
/* Returns whether a round of p waits or runs that makes one of this kind needless. */
bool kith_queue_covers(const struct kith_node *n, const struct kith_peer *p,
		       enum kith_round_kind kind);
void kith_queue_cancel(struct kith_node *n, const struct kith_peer *p);
/* Removes the next round that may start, and returns its target. Otherwise it returns NULL, and
 * sets the timer if any round waits. */
struct kith_peer *kith_queue_next(struct kith_node *n, enum kith_round_cause *cause);
/* Looks at the queue again after this input, because the budget or the table of rounds has room. */
void kith_queue_wake(struct kith_node *n);

#endif
