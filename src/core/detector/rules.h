/* SPDX-License-Identifier: ISC */
/*
 * core/detector/rules.h: the decisions of a failure detector, as a table of functions.
 *
 * A node uses kith_default_rules. The simulator installs SWIM or Lifeguard instead, so that it
 * compares detectors on the same node that ships.
 */
#ifndef KITH_CORE_RULES_H
#define KITH_CORE_RULES_H

#include "core/detector/rounds.h"
#include "core/trust/fact.h"

struct kith_rules {
	/* Returns the time between two periodic probes. */
	kith_us (*interval)(const struct kith_node *n);
	enum kith_round_kind period_round;
	/* For KITH_ROUND_CUSTOM: its steps, and the handler of a round that ended without an ack. */
	const struct kith_round_step *custom_steps;
	void (*custom_failed)(struct kith_node *n, const struct kith_round *r);
	/* p answered a round that started at `begun`. */
	void (*answered)(struct kith_node *n, struct kith_peer *p, kith_us begun);
	/* A datagram of p was authenticated. */
	void (*heard)(struct kith_node *n, struct kith_peer *p);
	/* Returns whether a suspicion is worth its signature check. */
	bool (*wants)(const struct kith_node *n, const struct kith_peer *by,
		      const struct kith_peer *target, const struct kith_suspicion *s);
	/* Handles a verified suspicion of the stored incarnation. Returns whether it is news. */
	bool (*received)(struct kith_node *n, struct kith_peer *by, struct kith_peer *target,
			 const struct kith_suspicion *s, struct kith_fact *record,
			 uint32_t expires);
	/* The timer of p's case fired. */
	void (*timeout)(struct kith_node *n, struct kith_peer *p);
};

extern const struct kith_rules kith_default_rules;

#endif
