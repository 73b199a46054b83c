/* SPDX-License-Identifier: ISC */
#include "core/broadcast/repair.h"

#include "base/cur.h"
#include "core/broadcast/handoff.h"
#include "core/local/partner.h"
#include "core/members/zone.h"
#include "core/transport/carrier.h"
#include "core/trust/replace.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "seal/certificate.h"
#include <string.h>

enum {
	SUM_LEN = 4,
	HEAD_LEN = KITH_EVENT_HEAD_LEN,
	HEADS_PER_MESSAGE = 32,
	HEAD_MESSAGES_MAX = 16, /* twice a range of a full table */
	FETCH_DATAGRAMS = 6,	/* one reply; at the usual pace they use the whole budget */
	FETCHES_PER_TURN = 2,
	FETCH_TRIES = 12, /* the next differing digest starts over */
	GAP_TRIES = 35,	  /* while events wait behind the gap: 63 s */
	FIRST_FETCHES_PER_S = 100,
	DENIALS_NEEDED = 4,
	SURVEYS_PER_S = 5,
	ANNOUNCEMENTS = 4,
	ANNOUNCE_FANOUT = 2
};

#define FETCH_RETRY (100 * KITH_MS) /* times the number of tries */
#define ANNOUNCE_GAP (100 * KITH_MS)

static uint32_t digest_sum(const struct kith_broadcasts *b)
{
	uint32_t sum = 0;

	for (int i = 0; i < KITH_EVENT_RANGES; i++)
		sum += b->digests[i];
	return sum;
}

uint32_t kith_repair_digest(const struct kith_node *n)
{
	return n->broadcasts != NULL ? digest_sum(n->broadcasts) : 0;
}

void kith_repair_add_digest(struct kith_node *n, struct kith_packet *pk)
{
	const uint32_t sum = kith_repair_digest(n);
	uint8_t bytes[SUM_LEN];

	if (sum == 0)
		return;
	kith_put_u32(bytes, sum);
	kith_packet_add(pk, &(struct kith_msg){.kind = KITH_MSG_DIGEST, .blob = {bytes, SUM_LEN}});
}

void kith_repair_show_digest(struct kith_node *n, struct kith_peer *to)
{
	struct kith_packet pk;

	if (!kith_packet_begin(n, &pk, to))
		return;
	kith_repair_add_digest(n, &pk);
	kith_packet_send(n, &pk);
}

/* Asks for the heads of the ranges that differ. */
static void survey(struct kith_node *n, struct kith_peer *to)
{
	struct kith_broadcasts *b = n->broadcasts;
	uint8_t ranges[KITH_EVENT_RANGES * SUM_LEN];

	if (!kith_bucket_take(&b->surveys, n->now, SURVEYS_PER_S, SURVEYS_PER_S)) {
		KITH_LIMIT(n, EVENT_RATE);
		return;
	}
	for (int i = 0; i < KITH_EVENT_RANGES; i++)
		kith_put_u32(ranges + SUM_LEN * i, b->digests[i]);
	kith_courier_send(
		n, to,
		&(struct kith_msg){.kind = KITH_MSG_DIGEST, .blob = {ranges, sizeof(ranges)}});
}

/* A member's budget may serve only some of the first fetches, and digests from another zone
 * are rare. So the node asks again as long as that brings new origins. */
static void survey_far_source(struct kith_node *n)
{
	struct kith_broadcasts *b = n->broadcasts;
	struct kith_peer *source = kith_peer_find(n, &b->far_source.mid);

	if (source == NULL ||
	    (b->announcements > 0 && n->now < b->far_source.listed_at + KITH_SECOND))
		return;
	b->far_source.mid = (struct kith_mid){{0}};
	if (kith_peer_is_up(source) && b->logs.count > b->far_source.log_count)
		survey(n, source);
}

void kith_repair_announce(struct kith_node *n)
{
	n->broadcasts->announcements = ANNOUNCEMENTS;
	kith_timer_set_earlier(n, &n->broadcasts->announce, n->now + ANNOUNCE_GAP);
}

void kith_repair_on_announce(struct kith_node *n, void *owner)
{
	struct kith_broadcasts *b = owner;
	struct kith_peer *to[ANNOUNCE_FANOUT];
	const uint32_t count = kith_zone_pick(n, to, ANNOUNCE_FANOUT, NULL);

	for (uint32_t i = 0; i < count; i++)
		kith_repair_show_digest(n, to[i]);
	if (--b->announcements > 0)
		kith_timer_set(n, &b->announce, n->now + ANNOUNCE_GAP);
	survey_far_source(n);
}

static bool take_reply(struct kith_node *n)
{
	return kith_within(n, KITH_LIMITED_EVENT_RATE,
			   kith_bucket_take(&n->broadcasts->repairs, n->now,
					    KITH_BROADCAST_REPLIES_PER_S,
					    KITH_BROADCAST_REPLIES_BURST));
}

void kith_repair_write_head(uint8_t *out, const struct kith_event_log *log, uint32_t seq)
{
	memcpy(out, &log->origin, sizeof(log->origin));
	kith_put_u32(out + 16, log->epoch);
	kith_put_u32(out + 20, seq);
}

/* Sends the heads of the ranges that differ. It starts at a random range, as not all may fit. */
static void send_heads(struct kith_node *n, struct kith_peer *to, const uint8_t *theirs)
{
	const struct kith_broadcasts *b = n->broadcasts;
	const uint32_t first_range = kith_rng_below(&n->rng, KITH_EVENT_RANGES);
	uint8_t heads[HEADS_PER_MESSAGE * HEAD_LEN];
	struct kith_msg m = {.kind = KITH_MSG_HEADS, .blob = {heads, 0}};
	uint32_t sent = 0;

	for (uint32_t i = 0; i < 2 * b->logs.count; i++) {
		const bool is_first_pass = i < b->logs.count;
		const struct kith_event_log *log =
			b->logs.at[is_first_pass ? i : i - b->logs.count];
		const uint32_t range = kith_event_range(&log->origin);

		if ((range >= first_range) != is_first_pass || log->digest == 0 ||
		    b->digests[range] == kith_get_u32(theirs + SUM_LEN * range))
			continue;
		kith_repair_write_head(heads + m.blob.len, log, log->delivered);
		m.blob.len += HEAD_LEN;
		if (m.blob.len < sizeof(heads))
			continue;
		kith_courier_send(n, to, &m);
		m.blob.len = 0;
		if (++sent == HEAD_MESSAGES_MAX || !take_reply(n))
			return;
	}
	if (m.blob.len > 0)
		kith_courier_send(n, to, &m);
}

void kith_repair_digest_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	struct kith_broadcasts *b = n->broadcasts;

	if (m->blob.len == KITH_EVENT_RANGES * SUM_LEN && take_reply(n))
		send_heads(n, from, m->blob.p);
	if (m->blob.len != SUM_LEN)
		return;
	if (kith_get_u32(m->blob.p) == digest_sum(b)) {
		kith_handoff_confirm(n, from, UINT32_MAX);
		return;
	}
	if (kith_zone_is_remote(n, from))
		kith_carrier_remind(n, from, KITH_MSG_HEADS);
	if (!kith_partner_may_repair(n, from) &&
	    !kith_partner_is_stuck(n, &b->standstill, kith_get_u32(m->blob.p) - digest_sum(b)))
		return;
	survey(n, from);
}

static void send_fetch(struct kith_node *n, struct kith_peer *to, const struct kith_mid *origin,
		       uint32_t epoch, uint32_t seq)
{
	const struct kith_msg m = {.kind = KITH_MSG_RESEND, .mid = origin->b, .e = epoch, .q = seq};

	kith_courier_send(n, to, &m);
}

void kith_repair_expect(struct kith_node *n, struct kith_event_log *log,
			const struct kith_peer *from, uint32_t seq)
{
	if (seq <= log->delivered)
		return;
	log->fetch.source = from->record->mid;
	if (seq > log->fetch.claimed)
		log->fetch.claimed = seq;
	if (!kith_list_has(&log->fetch.link))
		kith_list_append(&n->broadcasts->incomplete, &log->fetch.link);
	kith_timer_set_earlier(n, &n->broadcasts->fetch, n->now + KITH_BROADCAST_PACE);
}

/* Heads are unsigned, so they create no log. An origin's older epoch is fetched first. */
void kith_repair_heads_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	const uint8_t *busy = NULL;

	for (size_t at = 0; at + HEAD_LEN <= m->blob.len; at += HEAD_LEN) {
		const uint32_t epoch = kith_get_u32(m->blob.p + at + 16);
		const uint32_t seq = kith_get_u32(m->blob.p + at + 20);
		struct kith_event_log *log;
		struct kith_mid mid;

		memcpy(&mid, m->blob.p + at, sizeof(mid));
		if (busy != NULL && memcmp(busy, &mid, sizeof(mid)) == 0)
			continue;
		log = kith_journal_find(n, &mid, epoch);
		if (log != NULL ? seq <= log->delivered : !kith_journal_admits(n, &mid, epoch))
			continue;
		if (busy != NULL && log == NULL && kith_zone_is_remote(n, from))
			n->broadcasts->far_source = (struct kith_far_source){
				from->record->mid, n->now, n->broadcasts->logs.count};
		busy = m->blob.p + at;
		if (log != NULL)
			kith_repair_expect(n, log, from, seq);
		else if (kith_bucket_take(&n->broadcasts->first_fetches, n->now,
					  FIRST_FETCHES_PER_S, HEADS_PER_MESSAGE))
			send_fetch(n, from, &mid, epoch, 1);
		else
			KITH_LIMIT(n, EVENT_RATE);
	}
}

void kith_repair_sender_in(struct kith_node *n, struct kith_peer *, const struct kith_msg *m)
{
	struct kith_broadcasts *b = n->broadcasts;
	const struct kith_cert_fact *known;
	struct kith_cert_fact *verified;
	struct kith_certificate c;
	struct kith_mid mid;

	if (kith_cert_read(m->blob.p, m->blob.len, &c) != 0) {
		KITH_DROP(n, record_malformed);
		return;
	}
	kith_mid_make(&mid, c.identity);
	known = kith_journal_certificate(n, &mid);
	if (kith_peer_find(n, &mid) != NULL || (known != NULL && known->c.serial >= c.serial))
		return;
	if (!kith_bucket_take(&b->checks, n->now, KITH_BROADCAST_CHECKS_PER_S,
			      KITH_BROADCAST_CHECKS_BURST) ||
	    kith_trust_judge(n, m->blob, NULL, &verified) != 0) {
		KITH_LIMIT(n, SENDER);
		return;
	}
	if (known != NULL && !kith_replace_may_follow(n, verified, known)) {
		KITH_LIMIT(n, SENDER);
		kith_fact_unref(n, &verified->fact);
		return;
	}
	if (b->sender != NULL)
		kith_fact_unref(n, &b->sender->fact);
	b->sender = verified;
}

/* Replies with events, then with the log's head if there are more. A first request also gets the
 * origin's certificate. */
void kith_repair_fetch_in(struct kith_node *n, struct kith_peer *from, const struct kith_msg *m)
{
	struct kith_batch batch = {.to = from};
	const struct kith_stored_event *e;
	const struct kith_event_log *log;
	uint32_t seq = m->q, datagrams = 0;
	uint8_t head[HEAD_LEN];
	struct kith_msg reply;
	struct kith_mid mid;

	memcpy(&mid, m->mid, sizeof(mid));
	log = kith_journal_find(n, &mid, m->e);
	if (log == NULL || !kith_journal_is_shared(n, log->certificate))
		return;
	if (seq > 0 && log->epoch == n->own->epoch &&
	    memcmp(&mid, &n->own->peer->record->mid, sizeof(mid)) == 0)
		kith_handoff_confirm(n, from, seq - 1);
	if (seq == 1 && log->delivered > 0 && take_reply(n)) {
		batch.datagrams_left = 1;
		reply = (struct kith_msg){.kind = KITH_MSG_SENDER,
					  .blob = log->certificate->fact.raw};
		kith_batch_add(n, &batch, &reply);
	}
	while ((e = kith_journal_from(log, seq)) != NULL && e->index != 0) {
		kith_journal_message(n, e, seq, &reply);
		if (kith_batch_add(n, &batch, &reply))
			seq = e->envelope.seq + 1;
		else if (datagrams++ < FETCH_DATAGRAMS && take_reply(n))
			batch.datagrams_left = 1;
		else
			break;
	}
	kith_batch_flush(n, &batch);
	if (seq == m->q || seq > log->delivered)
		return;
	kith_repair_write_head(head, log, log->delivered);
	kith_courier_send(n, from,
			  &(struct kith_msg){.kind = KITH_MSG_HEADS, .blob = {head, HEAD_LEN}});
}

/* A denial counts once for each request. That of the running origin is final. */
bool kith_repair_denied(struct kith_event_log *log, const struct kith_peer *from)
{
	const struct kith_member_fact *sender = from->record;

	if (log->fetch.from_seq != log->delivered + 1 ||
	    memcmp(&sender->mid, &log->fetch.asked, sizeof(sender->mid)) != 0)
		return false;
	log->fetch.asked = (struct kith_mid){{0}};
	return ++log->fetch.denials >= DENIALS_NEEDED ||
	       (memcmp(&sender->mid, &log->origin, sizeof(sender->mid)) == 0 &&
		sender->epoch == log->epoch);
}

/* A member that has announced its stop still hands over its events. */
static bool can_answer(const struct kith_node *n, const struct kith_peer *p)
{
	if (p == NULL || p->is_self)
		return false;
	return kith_peer_is_up(p) ||
	       (p->status != KITH_STATUS_FAILED && n->now - p->since < KITH_LEAVE_TIME);
}

/* Asks in turn the member that reported the events, their origin and a random member. */
static void fetch(struct kith_node *n, struct kith_event_log *log)
{
	const uint32_t turn = log->fetch.tries++ % 3;
	struct kith_peer *to = kith_peer_find(n, turn == 0 ? &log->fetch.source : &log->origin);

	log->fetch.retry_at = n->now + FETCH_RETRY * log->fetch.tries;
	if ((turn == 2 || !can_answer(n, to)) &&
	    kith_ring_pick(n, &to, 0, 1, NULL, KITH_ANYWHERE) == 0)
		return;
	if (turn == 2 && !kith_budget_allows(n, to, KITH_TRAFFIC_DATA)) {
		log->fetch.tries -= 3; /* a gap is not given up for want of budget */
		return;
	}
	log->fetch.retry_at += kith_rtt_expected_us(n, to);
	log->fetch.asked = to->record->mid;
	send_fetch(n, to, &log->origin, log->epoch, log->fetch.from_seq);
}

void kith_repair_on_fetch(struct kith_node *n, void *owner)
{
	struct kith_broadcasts *b = owner;
	struct kith_link *link = b->incomplete.next;

	for (uint32_t sent = 0; link != &b->incomplete && sent < FETCHES_PER_TURN;) {
		struct kith_event_log *log =
			KITH_CONTAINER(link, struct kith_event_log, fetch.link);

		link = link->next;
		if (log->fetch.from_seq != log->delivered + 1) {
			log->fetch.from_seq = log->delivered + 1;
			log->fetch.tries = log->fetch.denials = 0;
		} else if (n->now < log->fetch.retry_at) {
			continue;
		}
		kith_list_remove(&log->fetch.link);
		if (log->fetch.claimed <= log->delivered ||
		    log->fetch.tries >= (log->waiting > 0 ? GAP_TRIES : FETCH_TRIES)) {
			/* No member in reach has come further, so all gaps are given up. */
			while (log->waiting > 0)
				kith_journal_deliver(n, log, true);
			log->fetch.claimed = log->fetch.tries = 0;
			continue;
		}
		kith_list_append(&b->incomplete, &log->fetch.link);
		fetch(n, log);
		sent++;
	}
	if (!kith_list_is_empty(&b->incomplete))
		kith_timer_set(n, &b->fetch, n->now + KITH_BROADCAST_PACE);
}
