/* SPDX-License-Identifier: ISC */
#include "registry/claim_rules.h"
#include "base/time.h"
#include "directory/claims.h"

#include <string.h>

/* A check that hides its errors answers no during a slow start. */
#define DOUBTFUL_REGAIN_US (600 * KITH_SECOND)
#define DETECTION_US (10 * KITH_SECOND) /* a dead host has left the answers by then */

static bool is_recent(kith_us at, kith_us span_us, kith_us now)
{
	return at != 0 && now - at <= span_us;
}

/* The wall clock lets a term also exceed those of forgotten hosts. */
static void take_term(struct kith_own_claim *own, const struct kith_claim_facts *f,
		      bool is_promotion)
{
	const uint64_t highest =
		own->term > f->rivals->highest_term ? own->term : f->rivals->highest_term;
	const uint64_t term = f->unix_ms > (int64_t)highest ? (uint64_t)f->unix_ms : highest + 1;

	own->term = term < KITH_TERM_MAX ? term : KITH_TERM_MAX;
	own->is_promotion = is_promotion && f->may_supersede;
	own->is_superseded = own->has_ended = own->is_unused = false;
	own->undecided_since = 0;
	own->outlived_term = own->newcomer_term = 0;
}

static void lose(struct kith_own_claim *own, struct kith_claim_ref successor)
{
	own->is_superseded = true;
	own->successor = successor;
}

/* An undeclared role may belong to shards, so only the failure of its sole holder shows a failover. */
static bool is_vacant(const struct kith_claim_facts *f)
{
	return f->rivals->working == 0 && (f->is_declared || f->rivals->standing == 1);
}

static bool is_promotion(const struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	if (!own->follows_no)
		return false;
	if (is_vacant(f))
		return true;
	if (f->is_declared && !own->has_gap &&
	    !is_recent(own->ended_at, DOUBTFUL_REGAIN_US, f->now))
		return true;
	/* The role has moved since the last run of the check, and its holder was down in that time. */
	return f->rivals->standing == 1 &&
	       is_recent(own->holder_down_at, f->check->interval_ms * KITH_MS, f->now);
}

/* A server that starts with a declared role may be blank, so it yields to a working holder. */
static void begin(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	const bool has_started = !own->follows_no || own->has_gap;
	const bool is_promoted = is_promotion(own, f);

	memcpy(own->tag, f->check->tag, sizeof(own->tag));
	take_term(own, f, is_promoted);
	if (is_promoted)
		return;
	if (f->is_declared && has_started && f->rivals->holder.term != 0) {
		own->term = 0;
		lose(own, f->rivals->holder);
	}
	if (own->follows_no && f->rivals->working > 0 &&
	    (f->is_declared || f->rivals->standing == 1))
		own->undecided_since = f->now;
}

/* The news of a holder's failure can come later than the promotion, because that holder's own check
 * must run and time out first. */
static void decide_late(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	const kith_us check_us = ((kith_us)f->check->interval_ms + f->check->timeout_ms) * KITH_MS;

	if ((f->rivals->has_outlived && !f->is_declared) ||
	    !is_recent(own->undecided_since, kith_us_max(check_us, DETECTION_US) + KITH_SECOND,
		       f->now))
		own->undecided_since = 0;
	else if (is_vacant(f))
		take_term(own, f, true);
}

/* The successor's record may vanish, so only its no ends a defeat. */
static void follow_rivals(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	if (own->term != 0 && f->rivals->promotion.term != 0) {
		lose(own, f->rivals->promotion);
		own->undecided_since = 0;
		return;
	}
	if (own->is_superseded && f->rivals->has_successor_ended) {
		own->is_superseded = false;
		own->has_ended = own->term == 0; /* a claim that has yielded may begin anew */
	}
	if (own->has_ended || f->answer != KITH_ANSWER_YES)
		return;
	decide_late(own, f);
	if (!f->is_declared && f->rivals->standing == 1 && f->rivals->holder.term > own->term &&
	    f->rivals->holder.term > own->newcomer_term) {
		own->newcomer_term = f->rivals->holder.term;
		own->newcomer_since = f->now;
	}
}

static void follow_no(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	if (kith_own_claim_lasts(own) && own->term != 0)
		own->ended_at = f->now;
	/* This instance may be the winner, and have lost its claim with its registration. */
	if (own->term == 0 && f->rivals != NULL && f->rivals->has_defeated) {
		memcpy(own->tag, f->check->tag, sizeof(own->tag));
		take_term(own, f, false);
		own->is_unused = true;
	}
	own->has_ended = own->tag[0] != '\0';
	own->is_promotion = own->is_superseded = own->has_gap = false;
	own->follows_no = true;
	own->is_holder_down =
		f->rivals != NULL && f->rivals->standing == 1 && f->rivals->working == 0;
}

/* Some standbys answer with an error, as Vault does with 429. A no from before says nothing about them. */
static void follow_errors(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	const kith_us interval_us = f->check->interval_ms * KITH_MS;

	if (own->erring_since != 0 && !is_recent(own->erring_since, 2 * interval_us, f->now))
		own->follows_no = false;
	own->has_gap |= f->answer == KITH_ANSWER_NONE;
	if (f->answer != KITH_ANSWER_NONE || f->is_critical)
		own->erring_since = 0;
	else if (own->erring_since == 0)
		own->erring_since = f->now;
}

void kith_own_claim_follow(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	const bool is_yes = f->answer == KITH_ANSWER_YES;
	bool needs_view;

	if (own->is_holder_down)
		own->holder_down_at = f->now;
	own->is_holder_down = false;
	follow_errors(own, f);
	own->undecided_since = is_yes ? own->undecided_since : 0;
	own->answer = f->answer;
	if (f->answer == KITH_ANSWER_NO)
		follow_no(own, f);
	if (f->rivals != NULL && kith_own_claim_lasts(own))
		follow_rivals(own, f);
	if (f->rivals != NULL && is_yes && !kith_own_claim_lasts(own)) {
		begin(own, f);
		own->follows_no = false;
	}
	/* After a reboot, the host must first learn whether the role has moved. */
	needs_view = f->rivals == NULL && (f->is_declared || kith_own_claim_lasts(own));
	own->is_granted = is_yes && !own->is_superseded && (own->is_granted || !needs_view);
}

void kith_own_claim_promote(struct kith_own_claim *own, const struct kith_claim_facts *f)
{
	memcpy(own->tag, f->check->tag, sizeof(own->tag));
	take_term(own, f, f->is_declared || (f->rivals->working == 0 && f->rivals->standing <= 1));
	own->is_granted = true;
}
