/* SPDX-License-Identifier: ISC */
#include "core/detector/rules.h"

#include "core/detector/probe.h"
#include "core/detector/suspect.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/fact.h"

static kith_us interval(const struct kith_node *n)
{
	return n->timing.period;
}

static bool wants(const struct kith_node *n, const struct kith_peer *by,
		  const struct kith_peer *target, const struct kith_suspicion *)
{
	return kith_suspect_wants(n, by, target);
}

static bool received(struct kith_node *n, struct kith_peer *by, struct kith_peer *target,
		     const struct kith_suspicion *s, struct kith_fact *record, uint32_t expires)
{
	if (!kith_suspect_received(n, by, target, s, record, expires))
		return false;
	KITH_COUNT(n, records_accepted);
	return true;
}

const struct kith_rules kith_default_rules = {
	.interval = interval,
	.period_round = KITH_ROUND_PERIOD,
	.answered = kith_suspect_answered,
	.heard = kith_suspect_heard,
	.wants = wants,
	.received = received,
	.timeout = kith_suspect_on_case,
};

void kith_rules_on_case(struct kith_node *n, void *owner)
{
	n->rules->timeout(n, owner);
}
