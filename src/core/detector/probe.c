/* SPDX-License-Identifier: ISC */
#include "core/detector/probe.h"

#include "base/check.h"
#include "core/detector/helper.h"
#include "core/detector/obituary.h"
#include "core/detector/period.h"
#include "core/detector/reach.h"
#include "core/detector/rounds.h"
#include "core/detector/rules.h"
#include "core/detector/suspect.h"
#include "core/detector/timeout.h"
#include "core/local/clocks.h"
#include "core/local/health.h"
#include "core/local/partner.h"
#include "core/local/rotate.h"
#include "core/members/coord.h"
#include "core/members/evidence.h"
#include "core/members/ledger.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/rtt.h"
#include "core/members/trace.h"
#include "core/members/zone.h"
#include "core/runtime/state.h"
#include "core/transport/gossip.h"
#include "core/transport/packet.h"
#include "core/transport/stream.h"
#include "core/trust/self.h"
#include <string.h>

static const struct kith_round_step steps[KITH_ROUND_CUSTOM][5] = {
	[KITH_ROUND_PERIOD] = {{0, 0, KITH_DO_PING},
			       {2, 0, KITH_DO_PING | KITH_DO_SECOND},
			       {4, 0, KITH_DO_HELPERS | KITH_DO_CONNECT},
			       {4, 1, KITH_DO_PING | KITH_DO_INTRO | KITH_DO_HELPERS},
			       {4, 2, KITH_DO_VERDICT}},
	[KITH_ROUND_EXPRESS] = {{0, 0, KITH_DO_PING | KITH_DO_HELPERS | KITH_DO_CONNECT},
				{4, 0, KITH_DO_PING | KITH_DO_INTRO | KITH_DO_HELPERS},
				{8, 0, KITH_DO_VERDICT}},
	[KITH_ROUND_TRIPLE] = {{0, 0, KITH_DO_PING | KITH_DO_HELPERS | KITH_DO_CONNECT},
			       {3, 0, KITH_DO_CONNECT},
			       {4, 0, KITH_DO_PING | KITH_DO_INTRO | KITH_DO_HELPERS},
			       {6, 0, KITH_DO_CONNECT},
			       {8, 0, KITH_DO_VERDICT}},
	[KITH_ROUND_PING] = {{0, 0, KITH_DO_PING}, {8, 0, KITH_DO_VERDICT}},
	[KITH_ROUND_REACH] = {{0, 0, KITH_DO_PING},
			      {1, 0, KITH_DO_PING | KITH_DO_SECOND | KITH_DO_CONNECT},
			      {4, 0, KITH_DO_PING | KITH_DO_INTRO | KITH_DO_CONNECT},
			      {8, 0, KITH_DO_VERDICT}},
};
enum { EXPRESS_REFUSED_QUARTERS = 6 }; /* an express round's verdict when TCP was refused */

static kith_us quarters(const struct kith_round *r, int count)
{
	return count * r->timeout / 4 * r->factor;
}

static kith_us step_at(const struct kith_node *n, const struct kith_round *r,
		       const struct kith_round_step *s)
{
	const bool is_hurried = r->kind == KITH_ROUND_EXPRESS && r->refusals > 0 &&
				(s->actions & KITH_DO_VERDICT);

	return kith_us_add(r->begun + r->slip_us,
			   quarters(r, is_hurried ? EXPRESS_REFUSED_QUARTERS : s->quarters_td) +
				   s->halves_trel * n->timing.relay_timeout / 2 * r->factor);
}

/* --- a round's steps ------------------------------------------------------------------------ */

static void round_end(struct kith_node *n, struct kith_round *r)
{
	kith_timer_stop(n, &r->timer);
	if (r->stream != 0)
		kith_stream_abandon(n, r->stream);
	r->stream = 0;
	r->in_use = false;
	n->probes->running--;
}

static void send_ping(struct kith_node *n, struct kith_round *r, unsigned actions)
{
	enum kith_packet_form form = KITH_PACKET_ANY;
	uint8_t root[8];
	struct kith_msg m;
	struct kith_packet pk;

	if ((actions & KITH_DO_INTRO) || ((actions & KITH_DO_SECOND) && !r->target->heard_session))
		form = KITH_PACKET_INTRO_WANT;
	KITH_ASSERT(r->pings < 3);
	r->ping_at[r->pings] = n->now;
	kith_packet_ping(n, KITH_MSG_PING, r->seq + r->pings, root, &m);
	if (kith_packet_begin_as(n, &pk, r->target, form) && kith_packet_add(&pk, &m)) {
		if (KITH_USES(n, BUDDY))
			kith_obituary_carry(n, &pk);
		kith_gossip_fill(n, &pk);
		kith_packet_send_to(n, &pk, (uint8_t)(r->target->addr_index + r->pings));
	}
	r->pings++;
}

static void connect_tcp(struct kith_node *n, struct kith_round *r)
{
	const struct kith_peer *p = r->target;
	const struct kith_member_body *body = &p->record->body;

	/* The kernel would repeat a lost SYN only after the round. */
	if (r->kind == KITH_ROUND_REACH && r->stream != 0 && !kith_stream_is_accepted(n, r->stream)) {
		kith_stream_abandon(n, r->stream);
		r->stream = 0;
	}
	if (r->stream != 0 || body->addr_count == 0)
		return; /* the former connect is still silent */
	r->stream = kith_stream_dial(n,
				     &body->addrs[(p->addr_index + r->connects) %
						  body->addr_count],
				     KITH_STREAM_FOR_PROBE, &p->record->mid, 0);
	r->connects++;
}

/* It ends without a word against anybody. */
static void abort_round(struct kith_node *n, struct kith_round *r)
{
	round_end(n, r);
	if (!n->own->is_over)
		kith_suspect_look_again(n, r->target);
}

/* No helper says that the target is silent, though we would have heard it: it does so Trel/5 before the
 * round ends, which is too late where a round trip takes longer. */
static bool is_unconfirmed(const struct kith_node *n, const struct kith_round *r)
{
	const struct kith_rtts *near = &n->zones->list[n->zones->own].rtts;

	return r->helper_count > 0 && r->nacks == 0 && near->samples > 0 &&
	       near->mean + near->deviation < n->timing.relay_timeout / 5;
}

static bool is_stalled(struct kith_node *n, const struct kith_round *r)
{
	return r->is_light || (r->stream != 0 && kith_stream_is_accepted(n, r->stream));
}

static void verdict(struct kith_node *n, struct kith_round *r)
{
	struct kith_peer *p = r->target;
	const bool refused = r->refusals > 0;
	const bool is_express = r->kind != KITH_ROUND_PERIOD;
	const bool triple = r->kind == KITH_ROUND_TRIPLE && r->refusals >= 3;
	const bool is_alone = !refused && n->peers->heard < r->begun;
	const bool stalled = !refused && is_stalled(n, r);
	const bool link_works = refused || (kith_probe_is_prompt(n) && n->probes->nacked_at >= r->begun);
	const bool is_lost = !stalled && !is_alone && kith_probe_is_prompt(n);
	const bool is_successor = p == kith_ring_successor(n), is_new = r->is_new;
	/* In a mass failure the relays and the observers may be down too. */
	const bool repeats = is_lost && r->is_new;
	uint8_t path = KITH_PATH_DIRECT;
	struct kith_round_verdict v;

	/* We heard nobody when it began, and do now: it was our ears. */
	if (!refused && !is_alone && r->is_deaf) {
		abort_round(n, r);
		return;
	}
	path |= (uint8_t)((r->nacks > 3 ? 3 : r->nacks) << KITH_PATH_NACK_SHIFT);
	path |= refused ? KITH_PATH_TCP_REFUSED : stalled ? KITH_PATH_TCP_ACCEPTED : KITH_PATH_TCP_TIMEOUT;
	/* A suspect is asked again and again, which says no more about the local link each time. */
	if (r->is_new) {
		if (!link_works && r->nacks == 0 && r->first_wave > 0)
			kith_health_adjust(n, 1);
		kith_probe_note_verdict(n, p, !link_works);
	}
	if (!refused && !stalled)
		kith_probe_note_first_ping(n, r, true);
	KITH_COUNT(n, rounds_failed);
	kith_trace(n, "round.failed", p, refused ? "refused" : "silent");
	round_end(n, r);
	/* Without memory for it the period comes back to it. */
	if (kith_ledger(n, p) != NULL)
		kith_timer_set_earlier(n, &p->ledger->reprobe,
				       kith_us_add(n->now, refused	 ? KITH_REPROBE_REFUSED
							   : repeats ? 0
									 : KITH_REPROBE_SILENT));
	/* The next round may reuse r. */
	v = (struct kith_round_verdict){
		.begun = r->begun,
		.seq = r->seq,
		.kind = refused ? KITH_SUSPICION_REFUSAL : KITH_SUSPICION_SILENCE,
		.path = path,
		.is_express = is_express,
		.is_triple_refused = triple,
		.is_alone = is_alone,
		.is_unconfirmed = !refused && is_unconfirmed(n, r),
	};
	if (r->is_new && !refused && !stalled && !kith_zone_is_near(n, p))
		kith_period_confirm(n, p);
	kith_suspect_round_failed(n, p, &v);
	if (is_lost && is_successor)
		kith_period_sweep(n);
	else if (is_lost && is_new)
		kith_period_reported(n);
}

static void end_reach(struct kith_node *n, struct kith_round *r, bool is_reached)
{
	round_end(n, r);
	if (is_reached)
		kith_silence_end(n, r->target);
	else
		kith_silence_missed(n, r->target);
}

/* Two members were refused and have tried relays, and this node never needed one for the target. */
static bool is_confirming(struct kith_node *n, const struct kith_round *r)
{
	const struct kith_case *c = kith_peer_case(r->target);

	return c != NULL && kith_evidence_refusals(c) >= 2 && kith_helper_known(n, r->target) == NULL &&
	       (r->connects == 0 || r->refusals > 0);
}

/* Relays and introductions are of no use once the target's host has answered for the process. An
 * overloaded cluster cannot afford them in the final probes of all members. */
static unsigned useful_actions(struct kith_node *n, const struct kith_round *r, unsigned actions)
{
	if ((r->kind == KITH_ROUND_PERIOD && is_stalled(n, r)) ||
	    (r->kind == KITH_ROUND_REACH && !kith_reach_may_connect(n, r->target)))
		return actions & KITH_DO_PING;
	if (r->kind == KITH_ROUND_TRIPLE && is_confirming(n, r))
		return actions & (KITH_DO_PING | KITH_DO_CONNECT);
	if ((r->refusals >= 2 && kith_probe_is_reliable(n)) ||
	    (r->kind == KITH_ROUND_EXPRESS && kith_load_is_severe(n) &&
	     kith_helper_known(n, r->target) == NULL))
		return actions & (KITH_DO_PING | KITH_DO_CONNECT);
	return actions;
}

/* Does all that is due and sets the timer for the next row. */
static void run_steps(struct kith_node *n, struct kith_round *r)
{
	const struct kith_round_step *table =
		r->kind == KITH_ROUND_CUSTOM ? n->rules->custom_steps : steps[r->kind];

	for (;;) {
		const struct kith_round_step *s = &table[r->step];
		const kith_us at = step_at(n, r, s);
		unsigned actions;

		if (at > n->now) {
			kith_timer_set(n, &r->timer, at);
			return;
		}
		/* A late step delays the next ones, or it would have no time for its answer. */
		if (n->now - at >= KITH_LAG_MIN && KITH_USES(n, SHEDDING))
			r->slip_us += n->now - at;
		r->step++;
		if (s->actions & KITH_DO_VERDICT) {
			if (r->kind == KITH_ROUND_CUSTOM) {
				round_end(n, r);
				n->rules->custom_failed(n, r);
			} else if (r->kind == KITH_ROUND_PING) {
				round_end(n, r);
			} else if (r->kind == KITH_ROUND_REACH) {
				end_reach(n, r, !kith_peer_is_up(r->target) && is_stalled(n, r));
			} else {
				verdict(n, r);
			}
			return;
		}
		actions = useful_actions(n, r, s->actions);
		if (actions & KITH_DO_PING)
			send_ping(n, r, actions);
		if (actions & KITH_DO_HELPERS)
			kith_helpers_ask(n, r);
		if (actions & KITH_DO_CONNECT)
			connect_tcp(n, r);
	}
}

void kith_probe_on_round(struct kith_node *n, void *owner)
{
	struct kith_round *r = owner;

	KITH_ASSERT(r->in_use);
	run_steps(n, r);
}

uint32_t kith_probe_numbers(struct kith_node *n)
{
	const uint32_t seq = n->probes->next_seq;

	n->probes->next_seq += 16;
	return seq;
}

bool kith_probe_begin(struct kith_node *n, struct kith_peer *p, enum kith_round_kind kind)
{
	struct kith_timer timer;
	struct kith_round *r = kith_rounds_spare(n);
	uint8_t evidence, need;

	if (r == NULL)
		return false;
	timer = r->timer;
	memset(r, 0, sizeof(*r));
	r->timer = timer;
	r->in_use = true;
	n->probes->running++;
	r->kind = kind;
	r->target = p;
	r->seq = kith_probe_numbers(n);
	r->begun = n->now;
	r->lag_us = kith_load_lag_us(n);
	r->is_deaf = kith_us_elapsed(n->peers->heard, n->now) > 2 * n->timing.period;
	r->timeout = kith_rtt_timeout(n, p);
	/* What convicts takes its time: the member may be slower than its round trips so far. */
	if (kind != KITH_ROUND_PERIOD)
		r->timeout = kith_us_max(r->timeout, n->timing.probe_timeout);
	r->factor = n->health->score + 1;
	if (kind != KITH_ROUND_TRIPLE) /* a kernel refuses at once, however busy the host is */
		r->timeout += (kind == KITH_ROUND_EXPRESS ? 2 : 4) * r->lag_us / r->factor;
	kith_evidence_weigh(n, p, &evidence, &need);
	r->is_new = evidence == 0 && kith_peer_is_up(p) &&
		    !(kith_peer_case(p) != NULL && kith_peer_case(p)->has_witness);
	r->is_light = kind == KITH_ROUND_PERIOD && kith_timeout_in_grace(n, kith_peer_case(p)) &&
		      kith_peer_case(p)->stalled_at != KITH_NEVER && p->heard_session &&
		      kith_helper_known(n, p) == NULL;
	KITH_COUNT(n, rounds);
	kith_trace(n, kind == KITH_ROUND_EXPRESS || kind == KITH_ROUND_TRIPLE ? "round.express"
									      : "round.begin",
		   p, NULL);
	run_steps(n, r);
	return true;
}

bool kith_probe_express(struct kith_node *n, struct kith_peer *p, enum kith_round_kind kind,
			bool is_last_look)
{
	struct kith_round *r = kith_rounds_express(n, p);

	KITH_ASSERT(kind != KITH_ROUND_PERIOD);
	if (r != NULL && (r->kind == KITH_ROUND_TRIPLE || kind == KITH_ROUND_EXPRESS))
		return true;
	if (is_last_look ? !kith_bucket_take(&n->probes->looks, n->now, KITH_FINAL_PROBE_RATE,
					     KITH_FINAL_PROBE_RATE)
			 : !kith_bucket_take(&n->probes->express, n->now, 10, 10))
		return false;
	if (r != NULL)
		round_end(n, r);
	KITH_COUNT(n, rounds_express);
	return kith_probe_begin(n, p, kind);
}

/* --- answers -------------------------------------------------------------------------------- */

static void succeed(struct kith_node *n, struct kith_round *r, bool first_ping_lost)
{
	struct kith_probes *ps = n->probes;
	struct kith_peer *p = r->target;
	const kith_us begun = r->begun;

	kith_probe_note_verdict(n, p, false);
	kith_probe_note_first_ping(n, r, first_ping_lost);
	if (r->kind == KITH_ROUND_PERIOD)
		kith_gossip_note_probe(n, first_ping_lost);
	kith_probe_note_answer(n, first_ping_lost || n->now - begun > r->timeout);
	ps->answered = n->now;
	kith_health_adjust(n, -1);
	round_end(n, r);
	n->rules->answered(n, p, begun);
}

/* A stalled or overloaded member answers its queued pings late. That needs no further round. */
static void on_late_ack(struct kith_node *n, struct kith_peer *from, uint32_t seq)
{
	const struct kith_case *c = kith_peer_case(from);

	if (c == NULL || c->own_rounds == 0 || c->own_refused || !kith_peer_is_up(from) ||
	    seq - c->silent_seq >= n->probes->next_seq - c->silent_seq)
		return;
	kith_probe_note_answer(n, true);
	kith_suspect_answered(n, from, c->silent_at);
}

bool kith_probe_on_ack(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m,
		       bool is_relayed)
{
	struct kith_round *r = kith_rounds_find(n, from, m->n);
	const uint32_t which = m->n & 15;

	if (r == NULL) {
		on_late_ack(n, from, m->n);
		return false;
	}
	/* One that was kept back somewhere answers no round. */
	kith_clocks_ack(n, &from->record->mid, m->t);
	kith_rotate_answered(n);
	if (is_relayed) {
		KITH_COUNT(n, rounds_relayed);
		kith_helpers_helped(n, r, m->n);
	} else if (which < r->pings) {
		kith_helpers_not_needed(r);
		kith_rtt_sample(n, from, n->now - r->ping_at[which]);
		kith_coord_sample(n, from, n->now - r->ping_at[which], m->coord, m->coord_count);
	}
	succeed(n, r, is_relayed || which != 0);
	return true;
}

void kith_probe_on_nack(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	struct kith_round *r = kith_rounds_find(n, NULL, m->n);
	uint32_t i;

	for (i = 0; r != NULL && i < r->helper_count; i++)
		if (r->helpers[i] == from->slot) {
			r->nacks++;
			n->probes->nacked_at = n->now;
			r->helpers[i] = UINT32_MAX; /* counts once */
		}
}

/* Only three refusals can decide, so a round with three connections takes over. */
static void confirm_refusal(struct kith_node *n, struct kith_round *r)
{
	if (kith_probe_express(n, r->target, KITH_ROUND_TRIPLE, true))
		round_end(n, r);
}

void kith_probe_on_tcp(struct kith_node *n, uint64_t stream, enum kith_probe_tcp result)
{
	struct kith_round *r = NULL;
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++)
		if (n->probes->rounds[i]->in_use && n->probes->rounds[i]->stream == stream)
			r = n->probes->rounds[i];
	if (r == NULL)
		return;
	r->stream = 0;
	if (result == KITH_PROBE_TCP_PROVEN) {
		KITH_COUNT(n, rounds_stream);
		/* Alive, but deaf to our datagrams: perhaps it holds another life of ours, so the
		 * next second ping introduces us. */
		r->target->heard_session = false;
		/* Perhaps no news passes between us either, nor that we are expelled. */
		kith_partner_behind(n, r->target);
		succeed(n, r, true);
		kith_rotate_deaf(n);
		return;
	}
	if (result != KITH_PROBE_TCP_REFUSED || !KITH_USES(n, REFUSAL))
		return;
	r->refusals++;
	if (r->kind == KITH_ROUND_REACH && r->target->status == KITH_STATUS_RESTARTING)
		end_reach(n, r, true);
	else if (r->kind == KITH_ROUND_TRIPLE && r->refusals >= 3)
		verdict(n, r);
	else if (r->kind == KITH_ROUND_PERIOD && !r->is_new && kith_peer_is_up(r->target) &&
		 r->lag_us == 0)
		confirm_refusal(n, r);
	else if (r->kind == KITH_ROUND_EXPRESS)
		kith_timer_set_earlier(n, &r->timer,
				       kith_us_max(n->now,
						   step_at(n, r, &steps[r->kind][r->step])));
}

void kith_probe_unreachable(struct kith_node *n, const struct kith_addr *to, enum kith_unreachable why)
{
	uint32_t i;

	/* The error may be forged, so it only hurries: the relay stage begins now. */
	for (i = 0; i < n->probes->round_count; i++) {
		struct kith_round *r = n->probes->rounds[i];

		if (r->in_use && r->kind == KITH_ROUND_REACH && why == KITH_UNREACHABLE_PORT &&
		    r->target->status == KITH_STATUS_RESTARTING && kith_peer_lists(r->target, to) >= 0)
			end_reach(n, r, true);
		/* What is overdue is the tick's business: perhaps we were stopped. */
		if (!r->in_use || r->kind != KITH_ROUND_PERIOD || r->relay_begun || r->step > 2 ||
		    r->timer.heap.at <= n->now || kith_peer_lists(r->target, to) < 0)
			continue;
		r->step = 2;
		r->is_light = false;
		r->begun = kith_us_min(r->begun, n->now - quarters(r, 4));
		run_steps(n, r);
	}
}

void kith_probe_abort_all(struct kith_node *n)
{
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++)
		if (n->probes->rounds[i]->in_use)
			abort_round(n, n->probes->rounds[i]);
}

/* An overloaded node pauses all the time. Restarting its rounds each time would keep it overloaded.
 * Their timeouts include the lag, so the pause need not also delay one whose target seems dead. */
void kith_probe_on_pause(struct kith_node *n, kith_us pause_us)
{
	for (uint32_t i = 0; i < n->probes->round_count; i++) {
		struct kith_round *r = n->probes->rounds[i];

		if (r->in_use && pause_us > 2 * r->lag_us)
			abort_round(n, r);
		else if (r->in_use && r->kind != KITH_ROUND_TRIPLE && r->connects > 0 && !is_stalled(n, r))
			kith_timer_set(n, &r->timer, kith_us_max(n->now, r->timer.heap.at - pause_us));
	}
}

void kith_probe_forget(struct kith_node *n, const struct kith_peer *p)
{
	uint32_t i;

	for (i = 0; i < n->probes->round_count; i++)
		if (n->probes->rounds[i]->in_use && n->probes->rounds[i]->target == p)
			round_end(n, n->probes->rounds[i]);
}
