/* SPDX-License-Identifier: ISC */
#include "query/services/readiness.h"
#include "base/addr.h"
#include "base/lifetime.h"
#include "base/time.h"

#define NOT_READY "kithd is not ready: "

static const char starting[] = NOT_READY "it is still starting";
static const char no_member[] = NOT_READY "it has not synchronised with any member yet";
static const char old_snapshot[] =
	NOT_READY "its snapshot is too old, and it has not synchronised with any member yet";
static const char refusing[] =
	NOT_READY "it refuses the certificates of the other hosts, which may have expired";
static const char expelled[] = NOT_READY "it was expelled, and no member has accepted it since";
static const char dropped[] = NOT_READY "its certificate has expired, so the members drop it";
static const char ahead[] =
	NOT_READY "its clock is so far ahead that it drops the members' records";
static const char renewed[] = NOT_READY "no member has answered since its renewal";
static const char corrected[] = NOT_READY "no member has answered since the step of its clock";
static const char only_newcomers[] = NOT_READY "it has reached only hosts that are joining too";
static const char learning[] = NOT_READY "it has not finished synchronising with a ready member";

void kith_readiness_begin(struct kith_readiness *r, const struct kith_node *node, kith_us now)
{
	struct kith_view v;

	kith_node_view(node, &v);
	*r = (struct kith_readiness){
		.cause = starting, .began_at = now, .synced_at = KITH_NEVER, .due = KITH_NEVER};
	r->has_old_snapshot = !v.informed && v.answered != KITH_NEVER;
}

static bool has_other_seed(const struct kith_node *node)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);)
		if (!seed.tried || seed.result != KITH_SEED_SELF)
			return true;
	return false;
}

static bool is_stopped_member(const struct kith_node *node, const struct kith_addr *addr)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(node, &cursor, &m);)
		if (m.status != KITH_STATUS_ALIVE && m.status != KITH_STATUS_SUSPECT &&
		    kith_addr_is_among(addr, m.addrs, m.addr_count))
			return true;
	return false;
}

/* Returns whether a seed could still lead to a ready member. */
static bool has_pending_seed(const struct kith_node *node)
{
	struct kith_seed seed;

	for (uint32_t cursor = 0; kith_node_seeds(node, &cursor, &seed);) {
		const bool has_answered =
			seed.result == KITH_SEED_JOINED || seed.result == KITH_SEED_SELF;

		if (!seed.tried || (!has_answered && !is_stopped_member(node, &seed.addr)))
			return true;
	}
	return false;
}

static bool has_passed(struct kith_readiness *r, kith_us at, kith_us now)
{
	if (now < at)
		r->due = kith_us_min(r->due, at);
	return now >= at;
}

/* Returns when the host may conclude that no member is ready, or KITH_NEVER. */
static kith_us cold_start_at(const struct kith_readiness *r, const struct kith_node *node,
			     struct kith_readiness_inputs in, const struct kith_view *v)
{
	const bool has_synced = r->synced_at != KITH_NEVER;
	const bool has_asked_all = v->joined && !in.has_unresolved_seed && !has_pending_seed(node);
	const bool is_only_seed = !in.has_unresolved_seed && !has_other_seed(node);
	const bool is_founding = in.is_first_host && !r->has_old_snapshot;

	if (!has_synced && (in.was_expelled || (!in.is_first_host && !is_only_seed)))
		return KITH_NEVER;
	if (v->learning)
		return (has_synced ? r->synced_at : r->began_at) + KITH_READY_LEARNING_US;
	if ((has_asked_all && (has_synced || is_founding)) || !v->started)
		return r->began_at;
	if (is_founding || (in.is_first_host && has_synced))
		return r->began_at + KITH_READY_FIRST_US;
	return has_synced ? r->synced_at + KITH_READY_SEEDS_US : r->began_at + KITH_READY_ALONE_US;
}

static const char *find_cause(struct kith_readiness *r, const struct kith_node *node,
			      struct kith_readiness_inputs in, kith_us now)
{
	struct kith_view v;

	kith_node_view(node, &v);
	if (!v.started && !in.is_listed_unsigned)
		return starting;
	if (r->drop_cause != NULL)
		return r->drop_cause;
	/* With a wrong clock, a sync ends although every record was refused. */
	if (v.alive + v.restarting + v.suspect + v.failed + v.left > 1)
		r->synced_at = kith_us_min(r->synced_at, v.synced);
	/* A host that refuses the others, as after a common expiry, is in no cold start. */
	if (!v.informed && r->has_old_snapshot) {
		if (kith_skew_drops_records(v.clock_ahead_s) && v.synced != KITH_NEVER &&
		    !has_passed(r, kith_us_max(v.synced + KITH_READY_REFUSAL_US, in.refusing_until),
				now))
			return ahead;
		if (r->synced_at == KITH_NEVER && !has_passed(r, in.refusing_until, now))
			return refusing;
	}
	if (v.informed || has_passed(r, cold_start_at(r, node, in, &v), now))
		return NULL;
	if (v.learning)
		return learning;
	if (r->synced_at != KITH_NEVER)
		return only_newcomers;
	if (in.was_expelled)
		return expelled;
	return r->has_old_snapshot ? old_snapshot : no_member;
}

static bool is_drop_due(const struct kith_node *node, int64_t unix_s)
{
	struct kith_member self;

	kith_node_self(node, &self);
	return (int64_t)self.certificate_not_after + KITH_RECORD_SLACK_S - KITH_READY_DROP_LEAD_S <
	       unix_s;
}

static bool is_dropped(struct kith_readiness *r, const struct kith_node *node,
		       const struct kith_view *v, kith_us now, struct kith_readiness_clock clock)
{
	if (!clock.is_trusted && v->clock_ahead_s > 0)
		clock.unix_s -= v->clock_ahead_s;
	if (!r->is_expired)
		r->expired_at = now;
	r->is_expired = is_drop_due(node, clock.unix_s);
	return r->is_expired && v->answered != KITH_NEVER &&
	       (r->drop_cause != NULL || now - r->expired_at >= KITH_READY_EXPIRED_US);
}

static uint32_t larger(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

/* A skew alone does not count, because the others may be wrong. Nor do small steps: they add up in
 * the skew until the others are heard again, although all clocks may have made them. */
static bool has_lost_members_to_step(struct kith_readiness *r, const struct kith_node *node,
				     const struct kith_view *v, struct kith_readiness_clock clock)
{
	const bool is_over = is_drop_due(node, clock.unix_s);

	if (clock.stepped_at != r->stepped_at &&
	    clock.step_s > (is_over ? KITH_RECORD_SLACK_S : 49 * 3600))
		r->alive_before_step = larger(r->alive_before_step, larger(r->alive, v->alive));
	/* A leave or a revocation is no loss. */
	for (uint32_t left = r->left; left < v->left && r->alive_before_step > 0; left++)
		r->alive_before_step--;
	r->left = v->left;
	r->stepped_at = clock.stepped_at;
	r->alive = v->alive;
	if (!kith_skew_drops_records(v->clock_ahead_s) && !is_over)
		r->alive_before_step = 0;
	return v->alive + v->restarting < r->alive_before_step;
}

void kith_readiness_check_time(struct kith_readiness *r, const struct kith_node *node, kith_us now,
			       struct kith_readiness_clock clock)
{
	const char *cause;
	struct kith_view v;

	if (now - r->time_checked_at < KITH_SECOND && r->alive_before_step == 0 &&
	    clock.stepped_at == r->stepped_at)
		return;
	r->time_checked_at = now;
	kith_node_view(node, &v);
	cause = has_lost_members_to_step(r, node, &v, clock) ? ahead : NULL;
	if (is_dropped(r, node, &v, now, clock))
		cause = dropped;
	if (cause != NULL) {
		r->drop_cause = cause;
	} else if (r->drop_cause == dropped || r->drop_cause == ahead) {
		r->drop_cause = r->drop_cause == dropped ? renewed : corrected;
		r->mended_at = now;
	} else if (v.answered != KITH_NEVER && v.answered > r->mended_at) {
		r->drop_cause = NULL;
	}
	if (r->drop_cause != NULL)
		r->cause = r->drop_cause;
}

bool kith_readiness_update(struct kith_readiness *r, const struct kith_node *node,
			   struct kith_readiness_inputs in, kith_us now)
{
	if (kith_is_ready(r))
		return false;
	r->due = KITH_NEVER;
	r->cause = find_cause(r, node, in, now);
	return kith_is_ready(r);
}
