/* SPDX-License-Identifier: ISC */
#include "core/detector/queue.h"

#include "core/detector/rounds.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/trust/self.h"

const struct kith_round_rule kith_round_rules[KITH_CAUSE_COUNT] = {
#define X(name, label, kind, traffic, need)                                                        \
	{label, KITH_ROUND_##kind, KITH_TRAFFIC_##traffic, KITH_NEEDS_##need},
	KITH_ROUND_CAUSES(X)
#undef X
};

bool kith_queue_init(struct kith_node *n)
{
	for (int list = 0; list < 2 * KITH_CAUSE_COUNT; list++)
		kith_list_init(&n->round_queue->waiting[list]);
	return kith_timer_init(n, &n->round_queue->timer, KITH_TIMER_QUEUE, NULL) &&
	       kith_timer_init(n, &n->budgets->sample, KITH_TIMER_SAMPLE, NULL);
}

void kith_queue_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->round_queue->timer);
	kith_timer_fini(n, &n->budgets->sample);
}

static bool is_waiting(const struct kith_peer *p)
{
	return p->ledger != NULL && kith_list_has(&p->ledger->queued);
}

/* A round that relays may answer does not test the direct path. The rounds of a suspect come
 * first all the same, because they decide whether any path works. */
static bool is_running(const struct kith_node *n, const struct kith_peer *p,
		       const struct kith_round_rule *rule)
{
	if (rule == &kith_round_rules[KITH_CAUSE_DIRECT] && p->status == KITH_STATUS_ALIVE)
		return kith_rounds_has(n, p, rule->kind);
	return kith_rounds_of(n, p, rule->kind) != NULL;
}

static bool is_needed(const struct kith_node *n, const struct kith_peer *p,
		      const struct kith_round_rule *rule)
{
	if (n->own->is_over || is_running(n, p, rule))
		return false;
	if (rule->need == KITH_NEEDS_CASE)
		return kith_peer_case(p) != NULL && kith_peer_is_up(p);
	return rule->need != KITH_NEEDS_UNCONFIRMED || p->is_unconfirmed;
}

bool kith_queue_covers(const struct kith_node *n, const struct kith_peer *p,
		       enum kith_round_kind kind)
{
	return (is_waiting(p) && kith_round_rules[p->ledger->queued_cause].kind >= kind) ||
	       kith_rounds_of(n, p, kind) != NULL;
}

void kith_queue_cancel(struct kith_node *n, const struct kith_peer *p)
{
	if (!is_waiting(p))
		return;
	kith_list_remove(&p->ledger->queued);
	n->round_queue->count--;
}

void kith_queue_wake(struct kith_node *n)
{
	if (n->round_queue->count > 0)
		kith_timer_set_earlier(n, &n->round_queue->timer, n->now);
}

bool kith_queue_round(struct kith_node *n, struct kith_peer *p, enum kith_round_cause cause)
{
	const struct kith_round_rule *rule = &kith_round_rules[cause];

	if (!is_needed(n, p, rule) ||
	    (is_waiting(p) && p->ledger->queued_cause <= cause &&
	     is_needed(n, p, &kith_round_rules[p->ledger->queued_cause])) ||
	    (!kith_budget_allows(n, p, rule->traffic) && rule->need == KITH_NEEDS_BUDGET))
		return true;
	if (kith_ledger(n, p) == NULL)
		return false;
	kith_queue_cancel(n, p);
	p->ledger->queued_cause = (uint8_t)cause;
	kith_list_append(
		&n->round_queue->waiting[(kith_budget_favours(p) ? 0 : KITH_CAUSE_COUNT) + cause],
		&p->ledger->queued);
	n->round_queue->count++;
	kith_queue_wake(n);
	return true;
}

/* Lowers *ready_at to the time at which the first round of this list may start. */
static struct kith_peer *next_of(struct kith_node *n, int list, kith_us *ready_at)
{
	const struct kith_round_rule *rule = &kith_round_rules[list % KITH_CAUSE_COUNT];
	const struct kith_link *head = &n->round_queue->waiting[list];

	for (struct kith_link *link = head->next; link != head;) {
		struct kith_peer *p = KITH_CONTAINER(link, struct kith_ledger, queued)->peer;
		const kith_us at = kith_budget_ready_at(n, p, rule->traffic);

		link = link->next;
		if (at > n->now && rule->need != KITH_NEEDS_BUDGET) {
			*ready_at = kith_us_min(*ready_at, at);
			if (n->zones->count <= 1)
				break; /* the others wait for the same path */
			continue;
		}
		kith_queue_cancel(n, p);
		if (at == n->now && is_needed(n, p, rule))
			return p;
	}
	return NULL;
}

struct kith_peer *kith_queue_next(struct kith_node *n, enum kith_round_cause *cause)
{
	kith_us ready_at = KITH_NEVER;

	for (int list = 0; list < 2 * KITH_CAUSE_COUNT; list++) {
		struct kith_peer *p = next_of(n, list, &ready_at);

		*cause = list % KITH_CAUSE_COUNT;
		if (p != NULL)
			return p;
	}
	/* Rounds start in batches, so that a long queue is not walked for each of them. */
	if (ready_at != KITH_NEVER)
		kith_timer_set_earlier(n, &n->round_queue->timer,
				       kith_us_max(ready_at, n->now + n->timing.probe_timeout / 8));
	return NULL;
}

void kith_queue_on_sample(struct kith_node *n, void *)
{
	struct kith_peer *p = kith_peer_find(n, &n->budgets->sampled);

	if (p != NULL && kith_peer_is_up(p))
		(void)kith_queue_round(n, p, KITH_CAUSE_PATH);
}
