/* SPDX-License-Identifier: ISC */
#include "core/local/own.h"

#include "base/check.h"
#include "base/cur.h"
#include "base/mem.h"
#include "core/local/health.h"
#include "core/local/offer.h"
#include "core/local/rotate.h"
#include "core/members/evidence.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/gossip.h"
#include "core/transport/packet.h"
#include "core/trust/fact.h"
#include "core/trust/replace.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "wire/record.h"
#include <string.h>

int kith_own_init_identity(struct kith_node *n, const struct kith_config *c)
{
	struct kith_own *own = n->own;
	int error;

	if (c->epoch >= KITH_EPOCH_MAX)
		return KITH_EEPOCH;
	own->secrets = kith_mem_new(&n->alloc, 1, sizeof(*own->secrets));
	if (own->secrets == NULL)
		return KITH_ENOMEM;
	error = kith_identity_init(&own->secrets->identity, c->identity_seed);
	if (error == 0)
		kith_hash(own->secrets->snapshot_key, KITH_KEY_LEN, KITH_LABEL_KEPT_KEY,
			  own->secrets->identity.sk, KITH_KEY_LEN, NULL, 0);
	return error;
}

void kith_own_note_certificate(struct kith_node *n)
{
	kith_replace_claim(n, n->own->certificate, &n->own->body.claim);
}

int kith_own_init(struct kith_node *n, const struct kith_config *c)
{
	struct kith_own *own = n->own;

	if (!kith_timer_init(n, &own->timer, KITH_TIMER_OWN, NULL) || !kith_rotate_init(n) ||
	    !kith_timer_init(n, &own->rival.timer, KITH_TIMER_RIVAL, NULL))
		return KITH_ENOMEM;
	own->body.proto_min = KITH_PROTOCOL_MIN;
	own->body.proto_max = KITH_PROTOCOL_MAX;
	own->body.state = KITH_MEMBER_ALIVE;
	memcpy(own->body.version, c->version, sizeof(own->body.version));
	own->body.profile = (uint8_t)c->profile;
	kith_own_note_certificate(n);
	memcpy(own->body.addrs, c->addrs, c->addr_count * sizeof(c->addrs[0]));
	own->body.addr_count = c->addr_count;
	if (c->tags.len > 0)
		memcpy(own->tags, c->tags.p, c->tags.len);
	own->body.tags.p = own->tags;
	own->body.tags.len = c->tags.len;
	own->lone_wait = KITH_LONE_FIRST;
	own->epoch = c->epoch;
	kith_own_epoch(n, c->epoch + 1);
	return 0;
}

void kith_own_fini(struct kith_node *n)
{
	kith_timer_fini(n, &n->own->timer);
	kith_timer_fini(n, &n->own->rival.timer);
	kith_rotate_fini(n);
	if (n->own->certificate != NULL)
		kith_fact_unref(n, &n->own->certificate->fact);
	n->own->certificate = NULL;
	if (n->own->secrets != NULL)
		kith_wipe(n->own->secrets, sizeof(*n->own->secrets));
	kith_mem_free(&n->alloc, n->own->secrets);
	n->own->secrets = NULL;
}

/* --- epoch ---------------------------------------------------------------------------------- */

void kith_own_epoch(struct kith_node *n, uint32_t epoch)
{
	struct kith_own *own = n->own;
	struct kith_out o = {.kind = KITH_OUT_PERSIST, .epoch = epoch};

	own->epoch_wanted = epoch;
	own->token = ++own->next_token;
	o.token = own->token;
	kith_out_put(n, &o);
}

void kith_own_withdraw(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_case *c = kith_peer_case(p);
	const struct kith_held *h =
		c != NULL ? kith_evidence_held_by(c, &n->own->secrets->identity.mid) : NULL;

	if (h != NULL)
		kith_evidence_drop(n, c, (int)(h - c->held));
}

/* Refused by whoever has heard of the new epoch, and so far by whoever knew its number from a life that
 * we have forgotten. */
static void withdraw_all(struct kith_node *n)
{
	uint32_t i;

	for (i = 0; i < n->peers->count; i++)
		kith_own_withdraw(n, kith_ring_at(n, i));
}

bool kith_own_persisted(struct kith_node *n, uint64_t token)
{
	struct kith_own *own = n->own;

	if (token == 0 || token != own->token || own->is_over)
		return false;
	own->token = 0;
	own->epoch = own->epoch_wanted;
	own->seq = 0;
	/* Above any number of a life in this epoch that we have forgotten, unless it signed more than
	 * one a second or our clock was ahead then: a new epoch mends that, too. */
	own->numbered = kith_now_unix_s(n);
	kith_rotate(n);
	withdraw_all(n);
	return true;
}

/* --- signing -------------------------------------------------------------------------------- */

/* Another process has used the current epoch, and the next one is not stored yet. */
static bool is_changing_epoch(const struct kith_own *own)
{
	return own->token != 0;
}

/* A new reference; NULL: no memory. */
static struct kith_fact *sign(struct kith_node *n, struct kith_record_head *h,
			      struct kith_bytes body)
{
	uint8_t out[KITH_RECORD_MAX];
	struct kith_fact *f;
	struct kith_bytes what;
	int r = kith_record_write(h, body, out);

	KITH_ASSERT(r == 0);
	KITH_COUNT(n, signatures_made);
	what = kith_record_signed(out, h);
	kith_sign(&n->own->secrets->identity, KITH_LABEL_RECORD, &n->cid, what.p, what.len,
		  out + h->len - KITH_RECORD_SIG);
	r = kith_fact_record(n, (struct kith_bytes){out, h->len}, h, n->own->secrets->identity.pk,
			     KITH_BELIEF_OURS, &f);
	KITH_ASSERT(r == 0 || r == KITH_ENOMEM);
	return r == 0 ? f : NULL;
}

/* Puts the signed record into the member table like anybody's; ours is where others see it too. */
static bool take_over(struct kith_node *n, struct kith_member_fact *record)
{
	struct kith_own *own = n->own;

	if (own->peer != NULL)
		return kith_peer_record(n, own->peer, own->certificate, record);
	own->peer = kith_peer_add(n, own->certificate, record);
	return own->peer != NULL;
}

/* Not after our certificate: then all forget us at the same time, and not when each has to judge it anew.
 * Once nobody takes that any more the record is as ever, so that the certificate is told to be what is
 * wrong. */
static uint32_t record_end(const struct kith_node *n)
{
	const struct kith_certificate *c = &n->own->certificate->c;
	const uint32_t usual = kith_now_unix_s(n) + KITH_RECORD_LIFE_S;

	return c->not_after < usual && !kith_trust_is_over(n, c) ? c->not_after : usual;
}

/* A restart resets the uptime, and a renewal the age of the certificate, so either one counts. */
static bool is_established(const struct kith_node *n)
{
	const struct kith_own *own = n->own;

	return (own->peer != NULL && n->now - own->started_at >= KITH_ESTABLISHED) ||
	       kith_wall_unix_ms(n) - KITH_ESTABLISHED / KITH_MS >= (int64_t)own->certificate->c.serial;
}

/* Peers soon forget a ticket's host that is young, or that announces its stop. */
static void mark_ephemeral(struct kith_node *n)
{
	struct kith_member_body *body = &n->own->body;

	body->flags &= (uint8_t)~KITH_MEMBER_EPHEMERAL;
	if (kith_trust_is_by_ticket(n, &n->own->certificate->c) &&
	    kith_member_body_absence(body) == KITH_ABSENCE_MODE_AUTO &&
	    (body->state != KITH_MEMBER_ALIVE || !is_established(n)))
		body->flags |= KITH_MEMBER_EPHEMERAL;
}

void kith_own_sign(struct kith_node *n, enum kith_own_cause cause)
{
	struct kith_own *own = n->own;
	uint8_t body[KITH_RECORD_MAX];
	size_t body_len = sizeof(body) - KITH_RECORD_HEAD - KITH_RECORD_SIG;
	struct kith_record_head h = {
		.kind = KITH_RECORD_MEMBER,
		.owner = own->secrets->identity.mid,
		.epoch = own->epoch,
		.seq = own->seq + 1,
		.expires = record_end(n),
	};
	const bool is_first = own->peer == NULL;
	struct kith_fact *record;
	bool is_taken;
	int r;

	if (own->is_over || (own->peer == NULL && cause != KITH_OWN_START))
		return;
	/* The first record of the new epoch carries the change. A stopping node cannot wait for it. */
	if (is_changing_epoch(own) && own->body.state == KITH_MEMBER_ALIVE)
		return;
	kith_rotate_old(n);
	mark_ephemeral(n);
	r = kith_member_body_write(&own->body, body, &body_len);
	KITH_ASSERT(r == 0);
	record = sign(n, &h, (struct kith_bytes){body, body_len});
	is_taken = record != NULL && take_over(n, kith_member_fact_of(record));
	kith_fact_unref(n, record);
	if (!is_taken) {
		kith_timer_set(n, &own->timer, kith_us_add(n->now, KITH_SECOND));
		return; /* no memory: said again in a second */
	}
	own->seq = h.seq;
	own->signed_at = n->now;
	if (is_first)
		own->started_at = n->now;
	own->refute_due = false;
	own->is_over = own->body.state != KITH_MEMBER_ALIVE;
	kith_trace(n, "sign", own->peer, NULL);
	kith_gossip_put(n, &own->peer->rumor, &own->peer->record->fact,
			cause == KITH_OWN_REFRESH ? KITH_LANE_LAZY
			: cause == KITH_OWN_START ? KITH_LANE_RECORD
						  : KITH_LANE_URGENT);
	if (cause != KITH_OWN_REFRESH)
		kith_gossip_relay(n, NULL);
	if (own->is_over)
		return;
	kith_timer_set(n, &own->timer, kith_rotate_due(n));
	if (!is_first) /* who started is told so before */
		kith_own_offers_sign(n);
}

struct kith_fact *kith_own_numbered(struct kith_node *n, uint8_t kind, uint32_t life_s,
				    struct kith_bytes body)
{
	struct kith_record_head h = {
		.kind = kind,
		.owner = n->own->secrets->identity.mid,
		.epoch = n->own->epoch,
		.seq = n->own->numbered + 1,
		.expires = kith_now_unix_s(n) + life_s,
	};

	if (!kith_own_is_started(n) || n->own->is_over || is_changing_epoch(n->own))
		return NULL;
	n->own->numbered++;
	return sign(n, &h, body);
}

struct kith_fact *kith_own_service(struct kith_node *n, uint32_t seq, struct kith_bytes body)
{
	struct kith_record_head h = {
		.kind = KITH_RECORD_SERVICE,
		.owner = n->own->secrets->identity.mid,
		.epoch = n->own->epoch,
		.seq = seq,
		.expires = 0, /* with the owner's */
	};

	KITH_ASSERT(kith_own_is_started(n) && !n->own->is_over);
	return sign(n, &h, body);
}

void kith_own_missed(struct kith_node *n)
{
	if (kith_us_elapsed(n->own->signed_at, n->now) >= kith_peer_lingers(n, n->own->peer))
		kith_own_sign(n, KITH_OWN_FORGOTTEN);
}

void kith_own_refute_at(struct kith_node *n, kith_us at)
{
	if (n->own->peer == NULL || n->own->is_over)
		return;
	n->own->refute_due = true;
	kith_timer_set_earlier(n, &n->own->timer, at);
}

/* A lone suspector was answered: the next one waits. The charge comes with the answer, not with the
 * question: what is put off, and then given because a second one asked, is not to be paid for. */
static void put_off_lone(struct kith_own *own, kith_us now)
{
	if (kith_us_elapsed(own->lone_next, now) >= KITH_LONE_MAX)
		own->lone_wait = KITH_LONE_FIRST;
	own->lone_next = kith_us_add(now, own->lone_wait);
	own->lone_wait = kith_us_min(2 * own->lone_wait, KITH_LONE_MAX);
}

/* Sends the refutation directly to the suspectors. */
static void answer_suspectors(struct kith_node *n, const struct kith_mid *suspectors, uint32_t count)
{
	uint32_t i;

	for (i = 0; i < count; i++) {
		struct kith_peer *p = kith_peer_find(n, &suspectors[i]);
		struct kith_packet pk;

		if (p != NULL && !p->is_self && kith_packet_begin_for(n, &pk, p, KITH_TRAFFIC_VITAL) &&
		    kith_packet_add_record(&pk, n->own->peer->record->fact.raw))
			kith_packet_send(n, &pk);
	}
}

void kith_own_refute(struct kith_node *n)
{
	struct kith_own *own = n->own;
	struct kith_mid by[KITH_SUSPICIONS_PER_TARGET];
	const struct kith_case *c = own->peer != NULL ? kith_peer_case(own->peer) : NULL;
	uint32_t suspectors, i;

	if (own->peer == NULL || own->is_over || is_changing_epoch(own))
		return;
	if (kith_us_elapsed(own->signed_at, n->now) < KITH_REFUTE_GAP) {
		kith_own_refute_at(n, kith_us_add(own->signed_at, KITH_REFUTE_GAP));
		return;
	}
	suspectors = c != NULL ? c->held_count : 0;
	for (i = 0; i < suspectors; i++)
		by[i] = c->held[i].by;
	if (suspectors < 2)
		put_off_lone(own, n->now);
	KITH_COUNT(n, refutations);
	kith_health_adjust(n, 1);
	kith_own_sign(n, KITH_OWN_REFUTE);
	if (KITH_USES(n, DIRECT_REFUTE))
		answer_suspectors(n, by, suspectors);
}
