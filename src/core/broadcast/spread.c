/* SPDX-License-Identifier: ISC */
#include "core/broadcast/spread.h"

#include "core/broadcast/handoff.h"
#include "core/broadcast/repair.h"
#include "core/local/clocks.h"
#include "core/local/own.h"
#include "core/local/rival.h"
#include "core/members/zone.h"
#include "core/runtime/clock.h"
#include "core/transport/carrier.h"
#include "core/trust/self.h"
#include <string.h>

enum {
	PUSH_BYTES = 3500,  /* for one member in one turn: about four datagrams */
	PUSH_BURST = 8,	    /* turns without a pause, so that a crash rarely finds a queue */
	PEER_CLOCKS_MIN = 2 /* so that no single member can move the time of another */
};

#define PICK_GAP (1 * KITH_SECOND) /* a burst goes to the same members, so it has no gaps */
#define NEWS_AGE (1 * KITH_SECOND) /* an older fetched event is not forwarded */

/* Returns the median of the peers' clocks, or the local time if too few are known. */
static uint32_t peers_unix_s(const struct kith_node *n)
{
	const int64_t median_s = (int64_t)kith_wall_unix_s(n) - n->clocks->ahead_s;

	if (n->clocks->others < PEER_CLOCKS_MIN || median_s < 0 || median_s > UINT32_MAX)
		return kith_now_unix_s(n);
	return (uint32_t)median_s;
}

/* Either time may be the wrong one. An origin signs the later and a receiver checks with the
 * earlier, so that neither makes a new event look old. */
static uint32_t latest_unix_s(const struct kith_node *n)
{
	return peers_unix_s(n) > kith_now_unix_s(n) ? peers_unix_s(n) : kith_now_unix_s(n);
}

static uint32_t earliest_unix_s(const struct kith_node *n)
{
	return peers_unix_s(n) < kith_now_unix_s(n) ? peers_unix_s(n) : kith_now_unix_s(n);
}

int kith_spread_send(struct kith_node *n, const struct kith_content *content,
		     struct kith_broadcast *sent)
{
	const struct kith_peer *self = n->own->peer;
	struct kith_event_log *log = kith_journal_open(n, self->certificate, self->record->epoch);
	struct kith_envelope envelope = {.type = KITH_ENVELOPE_EVENT, .content = *content};
	uint8_t raw[KITH_ENVELOPE_MAX];
	struct kith_stored_event *e;

	if (log == NULL)
		return KITH_ENOMEM;
	envelope.seq = log->delivered + 1;
	if (envelope.seq == UINT32_MAX ||
	    !kith_bucket_take(&n->broadcasts->events_sent, n->now, KITH_USER_EVENTS_PER_S,
			      KITH_USER_EVENTS_BURST))
		return KITH_EFULL;
	envelope.ltime = kith_ltime_next(n);
	envelope.sent_unix_s = latest_unix_s(n);
	e = kith_journal_add(n, log, kith_courier_sign(n, &envelope, raw), 0);
	if (e == NULL)
		return KITH_ENOMEM;
	e->from_slot = self->slot;
	e->is_news = true;
	kith_journal_deliver(n, log, false);
	kith_journal_describe(n, e, sent);
	return 0;
}

/* The reported age needs no synchronised clocks. The signed time limits a false report. */
static kith_us checked_age(const struct kith_node *n, const struct kith_envelope *e, kith_us age)
{
	const int64_t least_s = (int64_t)earliest_unix_s(n) - e->sent_unix_s - KITH_RECORD_SLACK_S;

	return kith_us_max(age, least_s * KITH_SECOND);
}

/* Stores the event if it is new, within the bounds and signed. Returns its log, if there is one. */
static struct kith_event_log *store(struct kith_node *n, struct kith_peer *from,
				    struct kith_cert_fact *origin,
				    const struct kith_envelope *envelope, const struct kith_msg *m)
{
	/* Twice the sender's limit, so that a member can catch up. */
	enum { RATE = 2 * KITH_USER_EVENTS_PER_S, BURST = 2 * KITH_USER_EVENTS_BURST };
	struct kith_event_log *log = kith_journal_find(n, &envelope->origin, envelope->epoch);
	const kith_us age = m->t * KITH_MS;
	struct kith_stored_event *e;

	if (log != NULL ? !kith_journal_wants(n, log, envelope->seq)
			: !kith_journal_admits(n, &origin->mid, envelope->epoch))
		return log;
	if (log != NULL && !kith_bucket_has(&log->event_rate, n->now, RATE, BURST)) {
		KITH_DROP(n, record_quota);
		return log;
	}
	if (!kith_courier_verify(n, from, origin, m->blob))
		return log;
	log = kith_journal_open(n, origin, envelope->epoch);
	e = log != NULL ? kith_journal_add(n, log, m->blob, age) : NULL;
	if (e == NULL)
		return log;
	kith_bucket_take(&log->event_rate, n->now, RATE, BURST);
	kith_ltime_witness(n, envelope->ltime);
	e->sent_checked = n->now - checked_age(n, envelope, age);
	e->from_slot = from->slot;
	e->is_news = m->q == 0 || age < NEWS_AGE;
	kith_journal_deliver(n, log, false);
	return log;
}

/* An event of the current epoch that this process has not sent proves that the epoch was used
 * before. Other members would take new events for copies, so the node moves to the next one. */
static void own_event_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m,
			 const struct kith_envelope *e)
{
	const struct kith_event_log *log = kith_journal_find(n, &e->origin, e->epoch);

	if (log != NULL && e->seq <= log->delivered)
		kith_handoff_confirm(n, from, e->seq);
	else if (n->now >= n->own->jump_next &&
		 kith_courier_verify(n, from, n->own->certificate, m->blob))
		kith_rival_found(n, e->epoch);
}

void kith_spread_event_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m,
			  const struct kith_envelope *e)
{
	const struct kith_stored_event *next;
	const struct kith_peer *member = kith_peer_find(n, &e->origin);
	struct kith_cert_fact *origin = kith_journal_certificate(n, &e->origin);
	struct kith_event_log *log;

	if (origin == NULL || !(origin->c.rights & KITH_RIGHT_EVENT) ||
	    !kith_journal_is_shared(n, origin))
		return;
	if (member != NULL && member->is_self && e->epoch == member->record->epoch) {
		own_event_in(n, from, m, e);
		return;
	}
	log = store(n, from, origin, e, m);
	if (log == NULL)
		return;
	/* The sender was asked for the next event, and has nothing before the first waiting one. */
	next = m->q == log->delivered + 1 ? kith_journal_from(log, m->q) : NULL;
	if (next != NULL && e->seq >= next->envelope.seq && kith_repair_denied(log, from))
		kith_journal_deliver(n, log, true);
	kith_repair_expect(n, log, from, e->seq);
}

static void pick_members(struct kith_node *n)
{
	struct kith_broadcasts *b = n->broadcasts;
	struct kith_peer *to[KITH_PUSH_FANOUT] = {kith_ring_near_successor(n)};

	b->push_count = to[0] != NULL;
	b->push_count += kith_zone_pick(n, to + b->push_count, KITH_PUSH_FANOUT - 1, to[0]);
	for (uint32_t i = 0; i < b->push_count; i++)
		b->push_to[i] = to[i]->record->mid;
	b->next_pick = n->now + PICK_GAP;
}

static void push(struct kith_node *n, struct kith_peer *to, uint64_t after, uint64_t last)
{
	struct kith_batch batch = {.to = to, .datagrams_left = UINT32_MAX};
	const struct kith_stored_event *e;
	struct kith_msg m;

	for (; (e = kith_journal_after(n, after)) != NULL && e->index <= last; after = e->index) {
		if (!e->is_news || e->from_slot == to->slot ||
		    memcmp(&e->log->origin, &to->record->mid, sizeof(struct kith_mid)) == 0)
			continue;
		kith_journal_message(n, e, 0, &m);
		kith_batch_add(n, &batch, &m);
	}
	kith_batch_flush(n, &batch);
}

static void carry(struct kith_node *n, const struct kith_stored_event *e)
{
	uint8_t head[KITH_EVENT_HEAD_LEN];
	struct kith_msg envelope;

	kith_repair_write_head(head, e->log, e->envelope.seq);
	kith_journal_message(n, e, 0, &envelope);
	kith_carrier_event(
		n, &e->log->origin, &envelope,
		&(struct kith_msg){.kind = KITH_MSG_HEADS, .blob = {head, sizeof(head)}});
}

void kith_spread_on_push(struct kith_node *n, void *owner)
{
	struct kith_broadcasts *b = owner;
	const uint64_t after = b->pushed_index;
	const struct kith_stored_event *e;
	size_t bytes = 0;

	while ((e = kith_journal_after(n, b->pushed_index)) != NULL &&
	       bytes + e->len <= PUSH_BYTES) {
		bytes += e->is_news ? e->len : 0;
		b->pushed_index = e->index;
		if (e->is_news)
			carry(n, e);
	}
	if (n->now >= b->next_pick)
		pick_members(n);
	for (uint32_t i = 0; i < b->push_count; i++) {
		struct kith_peer *to = kith_peer_find(n, &b->push_to[i]);

		if (to != NULL)
			push(n, to, after, b->pushed_index);
	}
	kith_repair_announce(n);
	b->next_push = kith_us_max(b->next_push, n->now - (PUSH_BURST - 1) * KITH_BROADCAST_PACE) +
		       KITH_BROADCAST_PACE;
	if (e != NULL)
		kith_timer_set(n, &b->push, kith_us_max(n->now + 1, b->next_push));
	else
		b->pushed_index = b->last_index;
}
