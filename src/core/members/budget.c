/* SPDX-License-Identifier: ISC */
#include "core/members/budget.h"

#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/members/zone.h"
#include "core/runtime/state.h"

static const struct {
	uint32_t least_bytes_per_s;
	uint8_t doublings;
} accounts[] = {
#define X(name, label, rate, doublings) {rate, doublings},
	KITH_ACCOUNTS(X)
#undef X
};

static const struct {
	enum kith_account account;
	uint8_t quarters;
} traffics[] = {
#define X(name, account, quarters) {KITH_ACCOUNT_##account, quarters},
	KITH_TRAFFICS(X)
#undef X
};

static struct kith_zone *zone_of(const struct kith_node *n, const struct kith_peer *p)
{
	return &n->zones->list[p != NULL ? p->zone : n->zones->own];
}

/* --- rates ---------------------------------------------------------------------------------- */

static int level_of(const struct kith_budget *b)
{
	return KITH_BUDGET_LEVELS - b->halvings;
}

static int64_t bytes_per_s(const struct kith_budget *b, enum kith_account a)
{
	return (int64_t)accounts[a].least_bytes_per_s
	       << (level_of(b) < accounts[a].doublings ? level_of(b) : accounts[a].doublings);
}

/* Returns the time that pays for a full burst. A low rate needs a longer one to afford a round. */
static kith_us burst_us(const struct kith_budget *b)
{
	return kith_us_max(KITH_SECOND, KITH_BUDGET_BURST_S * KITH_SECOND >> level_of(b));
}

uint64_t kith_budget_rate(const struct kith_budget *b)
{
	int64_t sum = 0;

	for (enum kith_account a = 0; a < KITH_ACCOUNT_COUNT; a++)
		sum += bytes_per_s(b, a);
	return (uint64_t)sum;
}

/* Each debt keeps its bytes, up to a full burst at the new rate. */
static void set_level(struct kith_node *n, const struct kith_peer *p, int level, const char *why)
{
	struct kith_budget *b = &zone_of(n, p)->budget;
	const struct kith_budget before = *b;

	if (level < level_of(b))
		kith_trace(n, "budget.lower", p, why);
	b->halvings = (uint8_t)(KITH_BUDGET_LEVELS - level);
	for (enum kith_account a = 0; a < KITH_ACCOUNT_COUNT; a++)
		if (b->paid_at[a] > n->now)
			b->paid_at[a] = n->now + kith_us_min((b->paid_at[a] - n->now) *
								     bytes_per_s(&before, a) /
								     bytes_per_s(b, a),
							     burst_us(b));
}

static bool has_one_member(const struct kith_node *n, const struct kith_peer *p)
{
	return zone_of(n, p)->present <= 1u + (zone_of(n, p) == zone_of(n, NULL));
}

/* Records trouble with p, and returns whether another member of its path has had some lately. One
 * bad member must not slow the traffic to all others. */
static bool blames_path(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_budget *b = &zone_of(n, p)->budget;
	const kith_us until = n->now + n->timing.period * 2 * KITH_LATE_PERIODS;

	if (b->troubled_slot != p->slot)
		b->shared_until = b->troubled_until;
	b->troubled_slot = p->slot;
	b->troubled_until = until;
	return n->now < b->shared_until || has_one_member(n, p);
}

/* Returns the level below which retries alone do not halve the rate. Occasional loss is common on
 * long paths. Heavy loss without a queue is a bad link rather than a full one: sending less does
 * not end it, and fewer relays would only cause more suspicions. */
static int least_level_for_loss(const struct kith_node *n, const struct kith_peer *p)
{
	if (kith_rtt_has_light_loss(n, p))
		return accounts[KITH_ACCOUNT_PROBE].doublings;
	return kith_rtt_has_random_loss(n, p) ? KITH_RANDOM_LOSS_LEVEL : 0;
}

void kith_budget_answered(struct kith_node *n, const struct kith_peer *p,
			  enum kith_answer_speed speed)
{
	struct kith_budget *b = &zone_of(n, p)->budget;
	const bool is_tolerated =
		speed == KITH_ANSWER_RETRIED && level_of(b) / 2 < least_level_for_loss(n, p);

	b->unsampled_bytes = 0;
	kith_budget_heard(n, p);
	if (speed == KITH_ANSWER_PROMPT) {
		/* Only the probes that the low level holds back can show that a far path works
		 * again. */
		if (b->halvings == 0 || (n->now < b->raise_at &&
					 (p->zone == n->zones->own ||
					  level_of(b) >= accounts[KITH_ACCOUNT_PROBE].doublings)))
			return;
		set_level(n, p, level_of(b) + 1, NULL);
		b->raise_at = n->now + n->timing.period / 2;
	} else if (blames_path(n, p) && !is_tolerated) {
		set_level(n, p, level_of(b) / 2, speed == KITH_ANSWER_LATE ? "late" : "retried");
		b->raise_at = n->now + KITH_LATE_PERIODS * n->timing.period;
	}
}

/* --- silence -------------------------------------------------------------------------------- */

void kith_budget_heard(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_budget *b = &zone_of(n, p)->budget;

	/* Probes now clear the suspicions of the outage, which would each cost a refutation over
	 * there. */
	if (b->missed > 0 && kith_budget_is_cut(n, p))
		b->muted_until = n->now + n->timing.period;
	b->heard_at = n->now;
	b->missed = 0;
}

bool kith_budget_is_silent(const struct kith_node *n, const struct kith_peer *p)
{
	const uint8_t missed = zone_of(n, p)->budget.missed;

	return missed >= 2 || (missed == 1 && has_one_member(n, p));
}

bool kith_budget_is_cut(const struct kith_node *n, const struct kith_peer *p)
{
	return zone_of(n, p)->members >= KITH_ZONE_WATCHFUL && kith_budget_is_silent(n, p) &&
	       KITH_USES(n, BUDGET);
}

/* While other members of the path answer well, an unanswered round is no sign of congestion. */
void kith_budget_missed(struct kith_node *n, const struct kith_peer *p, kith_us begun,
			bool is_first)
{
	struct kith_budget *b = &zone_of(n, p)->budget;
	const int most = accounts[KITH_ACCOUNT_PROBE].doublings;

	b->missed += is_first && b->heard_at < begun && b->missed < 2;
	/* Under heavy loss every round is long, and the answers that do arrive would keep the level
	 * up. */
	if (kith_rtt_has_random_loss(n, p) &&
	    kith_rtt_slow_percent(n, p) >= KITH_HEAVY_LOSS_PERCENT &&
	    level_of(b) >= KITH_RANDOM_LOSS_LEVEL && blames_path(n, p)) {
		set_level(n, p, KITH_RANDOM_LOSS_LEVEL, "lost");
		b->raise_at = kith_us_max(b->raise_at, n->now + 2 * n->timing.period);
	}
	if ((!kith_budget_is_silent(n, p) &&
	     (kith_rtt_has_light_loss(n, p) || !blames_path(n, p))) ||
	    n->now < b->lower_at || level_of(b) == 0)
		return;
	set_level(n, p, level_of(b) > most ? most : level_of(b) - 1, "lost");
	b->lower_at = n->now + n->timing.period;
}

/* --- spending ------------------------------------------------------------------------------- */

bool kith_budget_favours(const struct kith_peer *p)
{
	return p != NULL && p->is_relied_on && !kith_silence_is_relay_only(p);
}

static bool is_favoured(const struct kith_peer *p, enum kith_traffic traffic)
{
	return traffics[traffic].account == KITH_ACCOUNT_PROBE && traffic != KITH_TRAFFIC_EXTRA &&
	       kith_budget_favours(p);
}

/* The reserve lets favoured probes overtake the others. It lapses while no others are sent, so it
 * adds nothing to the traffic when all members are in use. */
static kith_us ready_at(const struct kith_node *n, const struct kith_budget *b,
			const struct kith_peer *p, enum kith_traffic traffic)
{
	const enum kith_account a = traffics[traffic].account;
	const bool has_reserve = is_favoured(p, traffic) && n->now < b->reserve_until;

	return b->paid_at[a] - burst_us(b) * traffics[traffic].quarters / 4 -
	       (has_reserve ? KITH_BUDGET_RESERVE_BYTES * KITH_SECOND / bytes_per_s(b, a) : 0);
}

/* A cut path is down rather than full, and its first packet ends that state. Each member in use
 * needs only a few pings until it has failed, so the node's budget alone limits those. */
static bool is_exempt_from_path(const struct kith_node *n, const struct kith_peer *p,
				enum kith_traffic traffic)
{
	return is_favoured(p, traffic) && kith_peer_is_present(p) && kith_budget_is_cut(n, p) &&
	       kith_rtt_has_light_loss(n, p);
}

/* Each path has its own rates and its own reserve, so their sum under heavy loss needs a limit. */
static bool counts_for_ceiling(const struct kith_node *n, const struct kith_peer *p,
			       enum kith_traffic traffic)
{
	return p != NULL && traffics[traffic].account != KITH_ACCOUNT_DATA &&
	       kith_rtt_slow_percent(n, p) >= KITH_CEILING_LOSS_PERCENT;
}

/* Relaying for others must leave room for the rounds of this node. */
static kith_us ceiling_ready_at(const struct kith_node *n, const struct kith_peer *p,
				enum kith_traffic traffic)
{
	const int quarters = is_favoured(p, traffic)	     ? 4
			     : traffic == KITH_TRAFFIC_RELAY ? 2
							     : traffics[traffic].quarters;

	return counts_for_ceiling(n, p, traffic)
		       ? kith_us_max(n->now, n->budgets->ceiling_paid_at -
						     KITH_CEILING_BURST * quarters / 4)
		       : n->now;
}

kith_us kith_budget_ready_at(const struct kith_node *n, const struct kith_peer *p,
			     enum kith_traffic traffic)
{
	if (traffic == KITH_TRAFFIC_VITAL || !KITH_USES(n, BUDGET))
		return n->now;
	if (is_exempt_from_path(n, p, traffic))
		return kith_us_max(n->now, ready_at(n, &n->budgets->node, p, traffic));
	return kith_us_max(ceiling_ready_at(n, p, traffic),
			   kith_us_max(ready_at(n, &zone_of(n, p)->budget, p, traffic),
				       ready_at(n, &n->budgets->node, p, traffic)));
}

bool kith_budget_has(const struct kith_node *n, const struct kith_peer *p,
		     enum kith_traffic traffic)
{
	const bool is_gossip = traffic == KITH_TRAFFIC_NEWS || traffic == KITH_TRAFFIC_DATA;

	if ((is_gossip || traffic == KITH_TRAFFIC_EXTRA) && zone_of(n, p) != zone_of(n, NULL) &&
	    (kith_budget_is_cut(n, p) || n->now < zone_of(n, p)->budget.muted_until))
		return false;
	return kith_budget_ready_at(n, p, traffic) == n->now;
}

bool kith_budget_allows(struct kith_node *n, const struct kith_peer *p, enum kith_traffic traffic)
{
	if (kith_budget_has(n, p, traffic))
		return true;
	n->budgets->deferred[traffics[traffic].account]++;
	return false;
}

/* The debt is limited, that for data most: TCP paces a large sync by itself. */
static void charge(const struct kith_node *n, struct kith_budget *b, enum kith_account a,
		   int64_t bytes)
{
	b->paid_at[a] =
		kith_us_max(b->paid_at[a], n->now) + bytes * KITH_SECOND / bytes_per_s(b, a);
	b->paid_at[a] = kith_us_min(b->paid_at[a],
				    n->now + (a == KITH_ACCOUNT_DATA ? 5 : 8) * burst_us(b) / 4);
}

/* The regular probe may not visit a path for many seconds, and data can fill it much sooner. A far
 * member may not know a new session yet, and its lost ping would mark the path as lossy for
 * minutes. */
static void sample_soon(struct kith_node *n, const struct kith_peer *p, size_t bytes)
{
	struct kith_budget *b = &zone_of(n, p)->budget;

	if (b->unsampled_bytes < KITH_BUDGET_SAMPLE_BYTES)
		b->unsampled_bytes += (uint32_t)bytes;
	if (b->unsampled_bytes < KITH_BUDGET_SAMPLE_BYTES || n->now < b->sample_at || p == NULL ||
	    !kith_peer_is_up(p) || kith_peer_case(p) != NULL || !KITH_USES(n, BUDGET) ||
	    kith_timer_is_set(&n->budgets->sample) ||
	    (!p->heard_session && !kith_zone_is_near(n, p)))
		return;
	b->unsampled_bytes = 0;
	b->sample_at = n->now + n->timing.probe_timeout;
	n->budgets->sampled = p->record->mid;
	kith_timer_set(n, &n->budgets->sample, n->now);
}

void kith_budget_spend(struct kith_node *n, const struct kith_peer *p, enum kith_traffic traffic,
		       size_t bytes)
{
	const enum kith_account a = traffics[traffic].account;

	n->budgets->sent_bytes[a] += bytes;
	if (a == KITH_ACCOUNT_NONE)
		return;
	if (counts_for_ceiling(n, p, traffic))
		n->budgets->ceiling_paid_at =
			kith_us_max(n->budgets->ceiling_paid_at, n->now) +
			(kith_us)bytes * KITH_SECOND / KITH_CEILING_BYTES_PER_S;
	if (a == KITH_ACCOUNT_PROBE && !kith_budget_favours(p))
		zone_of(n, p)->budget.reserve_until = n->budgets->node.reserve_until =
			n->now + KITH_BUDGET_RESERVE_TIME;
	if (!is_exempt_from_path(n, p, traffic))
		charge(n, &zone_of(n, p)->budget, a, (int64_t)bytes);
	charge(n, &n->budgets->node, a, (int64_t)bytes);
	if (a == KITH_ACCOUNT_DATA && traffic != KITH_TRAFFIC_SYNC)
		sample_soon(n, p, bytes);
}

void kith_budget_refund(struct kith_node *n, const struct kith_peer *p, size_t bytes)
{
	charge(n, &zone_of(n, p)->budget, KITH_ACCOUNT_PROBE, -(int64_t)bytes);
	charge(n, &n->budgets->node, KITH_ACCOUNT_PROBE, -(int64_t)bytes);
}
