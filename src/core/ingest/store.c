/* SPDX-License-Identifier: ISC */
#include "core/ingest/store.h"

#include "base/check.h"
#include "core/detector/dispute.h"
#include "core/detector/obituary.h"
#include "core/detector/rules.h"
#include "core/ingest/entry.h"
#include "core/ingest/renew.h"
#include "core/local/own.h"
#include "core/local/rival.h"
#include "core/members/evidence.h"
#include "core/local/partner.h"
#include "core/members/ledger.h"
#include "core/mesh/mesh.h"
#include "core/members/peer.h"
#include "core/members/tomb.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/gossip.h"
#include "core/trust/fact.h"
#include "core/trust/replace.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "seal/certificate.h"
#include "wire/record_id.h"
#include <string.h>

/* --- member records ------------------------------------------------------------------------- */

/* Reports another process with the local identity to core/local/rival. The node's own records count as
 * old, and so do that process's records while the node stores a higher epoch. */
static enum kith_store_result own_record(struct kith_node *n, struct kith_entry *e)
{
	const struct kith_bytes ours = n->own->peer->record->fact.raw;
	const int newer = kith_incarnation_cmp(e->head.epoch, e->head.seq, n->own->epoch,
					       n->own->seq);
	const bool is_ours = newer == 0 && e->record.len == ours.len &&
			     memcmp(e->record.p, ours.p, ours.len) == 0;

	if (newer < 0 || is_ours || n->own->token != 0) {
		KITH_DROP(n, record_old);
		return KITH_STORE_OLD;
	}
	if (kith_entry_is_over_rate(n, e, KITH_NO_QUOTA))
		return KITH_STORE_BAD;
	if (!kith_entry_is_signed(n, e, n->own->secrets->identity.pk))
		return kith_entry_convict(n, e);
	kith_rival_found(n, e->head.epoch);
	kith_rival_watch(n, kith_record_body(e->record.p, &e->head));
	return KITH_STORE_OLD;
}

bool kith_store_is_news(const struct kith_member_fact *known, const struct kith_record_head *h,
			struct kith_bytes record)
{
	const int c = kith_incarnation_cmp(h->epoch, h->seq, known->epoch, known->seq);

	if (c != 0)
		return c > 0;
	/* Equivocation: of two records with one number all hosts keep the larger bytes. */
	if (record.len != known->fact.raw.len)
		return record.len > known->fact.raw.len;
	return memcmp(record.p, known->fact.raw.p, record.len) > 0;
}

/* What the owner's former record was, for the choice of the lane. */
struct former {
	enum kith_status status;
	uint32_t expires, epoch;
	bool had_case, is_new;
};

/* What ends or begins a suspicion or an absence is urgent; a join or a change is not. A pure daily
 * refresh changes nothing that anybody looks at, nor does one more answer of a member that is noisy. */
static enum kith_lane lane_of(const struct kith_node *n, const struct kith_peer *p,
			      const struct kith_entry *e, const struct former *was)
{
	const bool is_usual = was->status == KITH_STATUS_ALIVE && p->status == was->status;

	if (e->way != KITH_STORE_BY_DATAGRAM)
		return KITH_LANE_LAZY;
	if (p->status == KITH_STATUS_ALIVE && p->record->epoch == was->epoch && kith_is_noisy(n, p))
		return KITH_LANE_NOISE;
	if (was->had_case || (!is_usual && !was->is_new))
		return KITH_LANE_URGENT;
	return is_usual && (int64_t)p->record->expires - (int64_t)was->expires > 20 * 3600
		       ? KITH_LANE_LAZY
		       : KITH_LANE_RECORD;
}

static void spread(struct kith_node *n, struct kith_peer *p, const struct kith_entry *e,
		   const struct former *was)
{
	const enum kith_lane lane = lane_of(n, p, e, was);
	struct kith_rumor *rumor;

	kith_gossip_put(n, &p->rumor, &p->record->fact, lane);
	rumor = kith_rumor_at(n->gossip, p->rumor);
	rumor->is_intro = was->is_new || p->is_renewed;
	rumor->is_fragile = !kith_peer_is_up(p) || !kith_may_charge(n, p, KITH_CHARGE_RECORD);
	if (lane < KITH_LANE_NOISE)
		kith_gossip_relay(n, e->deliverer);
}

/* Returns a new reference to the certificate that came with the record, or else to the stored one. */
static int judge_certificate(struct kith_node *n, struct kith_entry *e, struct kith_cert_fact **cert)
{
	struct kith_cert_fact *known = e->owner != NULL ? e->owner->certificate : NULL;
	int r;

	if (e->certificate.len > 0) {
		r = kith_trust_judge(n, e->certificate, known, cert);
		if (r != 0 || memcmp((*cert)->mid.b, e->head.owner.b, sizeof(e->head.owner.b)) == 0)
			return r;
		kith_fact_unref(n, &(*cert)->fact);
		return KITH_ECERT;
	}
	r = kith_trust_judge(n, known->fact.raw, known, cert);
	if (r == KITH_EEXPIRED)
		kith_entry_want_certificate(n, e);
	return r;
}

/* Returns the stored certificate if it is still one of the member with this claim, or else NULL. */
static struct kith_cert_fact *still_held(const struct kith_node *n, const struct kith_peer *p,
					 const struct kith_issuer_claim *claim)
{
	bool has_moved;

	if (p == NULL || kith_trust_is_over(n, &p->certificate->c))
		return NULL;
	has_moved = memcmp(claim, &p->record->body.claim, sizeof(*claim)) != 0;
	return kith_replace_is_allowed(n, p->certificate, claim, has_moved ? NULL : p->certificate)
		       ? p->certificate
		       : NULL;
}

/* Of the certificates that the member's claim allows, the higher serial wins. NULL: it allows none. */
static struct kith_cert_fact *choose_certificate(struct kith_node *n, const struct kith_entry *e,
						 struct kith_cert_fact *came,
						 const struct kith_issuer_claim *claim)
{
	struct kith_cert_fact *held = still_held(n, e->owner, claim);

	if (held != NULL && came->c.serial <= held->c.serial)
		return held;
	if (kith_replace_is_allowed(n, came, claim, held))
		return came;
	if (e->owner == NULL || came != e->owner->certificate)
		kith_trust_drop(n, KITH_ESCOPE, NULL);
	if (held == NULL && e->owner != NULL)
		kith_entry_want_certificate(n, e);
	return held;
}

/* Counts a new member, and returns whether to gossip it. To a joining node, every member is new. */
static bool admit_join_to_gossip(struct kith_node *n)
{
	if (n->peers->count <= KITH_JOIN_GOSSIP_MEMBERS && kith_load_lag_us(n) == 0)
		return true;
	kith_load_count_join(n);
	return n->partners->is_joined && !kith_load_is_mass_join(n);
}

/* The verified record is taken, unless its owner has left for good. */
static enum kith_store_result take(struct kith_node *n, struct kith_entry *e,
				   struct kith_cert_fact *cert, struct kith_member_fact *record)
{
	struct kith_peer *p = e->owner;
	struct former was = {.status = KITH_STATUS_LEFT, .is_new = p == NULL};

	if (p != NULL)
		was = (struct former){p->status, p->record->expires, p->record->epoch,
				      kith_peer_case(p) != NULL, false};
	if (p == NULL)
		p = kith_peer_add(n, cert, record);
	else if (!kith_peer_record(n, p, cert, record))
		p = NULL;
	if (p == NULL)
		return KITH_STORE_BAD;
	KITH_COUNT(n, records_accepted);
	if (e->certificate.len == 0)
		p->is_renewed = false;
	if (!was.is_new || admit_join_to_gossip(n))
		spread(n, p, e, &was);
	if (e->certificate.len == 0)
		kith_renew_ask(n, p);
	return KITH_STORE_NEWS;
}

/* Returns whether the record would bring a ticket above its limit, by a new host or a returning one.
 * A record that another member passes on is taken, or views would differ for ever: that member has
 * admitted the host. A failed member is no such witness, since it may be refused itself. */
static bool exceeds_ticket(const struct kith_node *n, const struct kith_entry *e,
			   const struct kith_certificate *c)
{
	const struct kith_peer *by = e->deliverer;
	const bool has_witness = e->way != KITH_STORE_BY_OWNER &&
				 (by != NULL ? kith_peer_is_admitted(by) : e->way == KITH_STORE_BY_SYNC);

	return !kith_peer_is_admitted(e->owner) && !has_witness && !kith_peers_issuer_has_room(n, c);
}

/* Judges the signature with the certificate's key, and takes the record. */
static enum kith_store_result judge_member(struct kith_node *n, struct kith_entry *e,
					   struct kith_cert_fact *cert)
{
	enum kith_store_result result = KITH_STORE_BAD;
	struct kith_fact *record;
	const int r = kith_fact_record(n, e->record, &e->head, cert->c.identity,
				       KITH_BELIEF_CHECK, &record);

	if (r == KITH_EAUTH)
		return kith_entry_convict(n, e);
	if (e->owner != NULL && e->way == KITH_STORE_BY_DATAGRAM && r != KITH_ENOMEM &&
	    !kith_charge(n, e->owner, KITH_CHARGE_RECORD))
		(void)kith_charge(n, e->owner, KITH_CHARGE_LEAVE);
	if (r == KITH_EMALFORMED)
		KITH_DROP(n, record_malformed);
	if (r != 0)
		return KITH_STORE_BAD;
	cert = choose_certificate(n, e, cert, &kith_member_fact_of(record)->body.claim);
	if (cert != NULL && exceeds_ticket(n, e, &cert->c))
		KITH_DROP(n, ticket_full);
	else if (cert != NULL)
		result = take(n, e, cert, kith_member_fact_of(record));
	kith_fact_unref(n, record);
	return result;
}

/* The record is known; the certificate that came with it may be a newer one than we hold. */
static void renew_certificate(struct kith_node *n, struct kith_entry *e)
{
	const struct kith_issuer_claim *claim = &e->owner->record->body.claim;
	struct kith_cert_fact *came, *cert;
	struct kith_certificate c;

	if (e->certificate.len == 0 || kith_cert_read(e->certificate.p, e->certificate.len, &c) != 0 ||
	    (c.serial <= e->owner->certificate->c.serial && still_held(n, e->owner, claim) != NULL) ||
	    kith_entry_is_over_rate(n, e, KITH_NO_QUOTA) || judge_certificate(n, e, &came) != 0)
		return;
	cert = choose_certificate(n, e, came, claim);
	if (cert != NULL && cert != e->owner->certificate)
		kith_peer_certify(n, e->owner, cert);
	kith_fact_unref(n, &came->fact);
}

/* A member that stops cannot repeat its last record, so that record has a reserve beyond the usual
 * quota. The unverified state byte decides nothing else. */
static int member_quota(const struct kith_node *n, const struct kith_entry *e)
{
	enum { STATE_AT = 34 }; /* wire/record.h */
	const struct kith_bytes body = kith_record_body(e->record.p, &e->head);
	const bool stops = body.len > STATE_AT && (body.p[STATE_AT] == KITH_MEMBER_LEFT ||
						   body.p[STATE_AT] == KITH_MEMBER_RESTARTING);

	if (e->owner == NULL)
		return KITH_NO_QUOTA;
	return stops && !kith_may_charge(n, e->owner, KITH_CHARGE_RECORD) && kith_peer_is_up(e->owner)
		       ? KITH_CHARGE_LEAVE
		       : KITH_CHARGE_RECORD;
}

static enum kith_store_result member_record(struct kith_node *n, struct kith_entry *e)
{
	struct kith_cert_fact *cert;
	struct kith_peer *p = e->owner;
	enum kith_store_result result;
	int r;

	if (p == NULL && e->way != KITH_STORE_BY_OWNER &&
	    kith_tomb_covers(n, &e->head.owner, e->head.epoch, e->head.seq)) {
		KITH_DROP(n, record_old);
		if (e->deliverer != NULL && kith_mesh_is_hub(n, e->deliverer)) /* see core/mesh/hubs.c */
			kith_entry_ask(n, e, &e->head.owner, e->head.epoch, e->head.seq);
		return KITH_STORE_OLD;
	}
	if (p == NULL && e->certificate.len == 0) {
		KITH_DROP(n, record_unknown_owner);
		kith_entry_want(n, e, &e->head.owner, 0, 0);
		return KITH_STORE_BAD;
	}
	if (!kith_entry_is_in_time(n, &e->head)) {
		KITH_DROP(n, record_expired);
		return KITH_STORE_BAD;
	}
	if (p != NULL && !kith_store_is_news(p->record, &e->head, e->record)) {
		if (e->way == KITH_STORE_BY_DATAGRAM && e->deliverer != NULL &&
		    e->deliverer->status != KITH_STATUS_FAILED)
			kith_obituary_tell(n, e->deliverer, p);
		renew_certificate(n, e);
		KITH_DROP(n, record_old);
		return KITH_STORE_OLD;
	}
	if (kith_entry_is_over_rate(n, e, member_quota(n, e)))
		return KITH_STORE_BAD;
	r = judge_certificate(n, e, &cert);
	if (r != 0) {
		kith_trust_drop(n, r, NULL);
		return KITH_STORE_BAD;
	}
	result = judge_member(n, e, cert);
	kith_fact_unref(n, &cert->fact);
	return result;
}

/* --- suspicions ------------------------------------------------------------------------------ */

/* Numbers of kinds 5 to 7 are deduplicated by a window per owner and epoch. */
static bool is_numbered_new(const struct kith_peer *owner, const struct kith_record_head *h)
{
	static const struct kith_ledger nothing;
	const struct kith_ledger *l = owner->ledger != NULL ? owner->ledger : &nothing;

	if (h->epoch != l->numbered_epoch)
		return h->epoch > l->numbered_epoch && h->seq != 0; /* numbers start at 1 */
	return kith_window_check(&l->numbered, h->seq);
}

static void commit_number(struct kith_ledger *l, const struct kith_record_head *h)
{
	if (h->epoch != l->numbered_epoch) {
		memset(&l->numbered, 0, sizeof(l->numbered));
		l->numbered_epoch = h->epoch;
	}
	kith_window_commit(&l->numbered, h->seq);
}

/* Returns whether the suspicions of other members, of this kind or a stronger one, already suffice
 * to declare the target failed. */
static bool adds_no_evidence(const struct kith_node *n, const struct kith_peer *by,
			     const struct kith_peer *target, uint8_t kind)
{
	const struct kith_case *c = kith_peer_case(target);
	uint8_t evidence, need, others = 0;

	for (int i = 0; c != NULL && i < c->held_count; i++)
		others += !c->held[i].is_cleared && c->held[i].kind >= kind &&
			  memcmp(&c->held[i].by, &by->record->mid, sizeof(c->held[i].by)) != 0;
	kith_evidence_weigh(n, target, &evidence, &need);
	return others >= need;
}

bool kith_store_lacks_suspicion(const struct kith_node *n, const struct kith_peer *by,
				const struct kith_peer *target, const struct kith_record_id *id)
{
	const struct kith_record_head head = {.epoch = id->epoch, .seq = id->seq};
	const struct kith_suspicion s = {.kind = id->suspicion_kind};

	if (by->is_self || !is_numbered_new(by, &head) ||
	    !kith_may_charge(n, by, KITH_CHARGE_SUSPICION))
		return false;
	if (id->target_seq != target->record->seq)
		return id->target_seq > target->record->seq;
	return n->rules->wants(n, by, target, &s) && !adds_no_evidence(n, by, target, s.kind);
}

static void stop_relaying(struct kith_node *n, const struct kith_peer *by,
			  const struct kith_peer *target)
{
	struct kith_held *h = kith_evidence_held_by(kith_peer_case(target), &by->record->mid);

	if (h != NULL)
		kith_rumor_drop(n, &h->rumor, h->record);
}

/* The verified suspicion is taken. Without memory for its number it has not come. */
static enum kith_store_result take_suspicion(struct kith_node *n, struct kith_entry *e,
					     struct kith_peer *target,
					     const struct kith_suspicion *s,
					     struct kith_fact *record)
{
	struct kith_ledger *l = kith_ledger(n, e->owner);

	if (l == NULL)
		return KITH_STORE_OLD;
	commit_number(l, &e->head);
	if (e->way == KITH_STORE_BY_DATAGRAM)
		(void)kith_charge(n, e->owner, KITH_CHARGE_SUSPICION);
	if (!n->rules->received(n, e->owner, target, s, record, e->head.expires))
		return KITH_STORE_OLD;
	if (KITH_USES(n, EAGER_GOSSIP) && adds_no_evidence(n, e->owner, target, s->kind))
		stop_relaying(n, e->owner, target);
	else if (e->way == KITH_STORE_BY_DATAGRAM &&
		 kith_dispute_lane(n, target, s->kind) < KITH_LANE_NOISE)
		kith_gossip_relay(n, e->deliverer);
	return KITH_STORE_NEWS;
}

static enum kith_store_result suspicion_record(struct kith_node *n, struct kith_entry *e)
{
	struct kith_suspicion s;
	struct kith_peer *target;
	struct kith_fact *record;
	enum kith_store_result result;
	int c, r;

	if (!kith_entry_is_in_time(n, &e->head)) {
		KITH_DROP(n, record_expired);
		return KITH_STORE_BAD;
	}
	/* The target decides whether a signature is worth checking, so it is looked at before; the
	 * bytes are of fixed length and steer nothing but this decision. */
	if (kith_suspicion_read(kith_record_body(e->record.p, &e->head), &s) != 0) {
		KITH_DROP(n, record_malformed);
		return KITH_STORE_BAD;
	}
	target = kith_peer_find(n, &s.target);
	if (target == NULL || target == e->owner || !is_numbered_new(e->owner, &e->head)) {
		KITH_DROP(n, record_old);
		return KITH_STORE_OLD;
	}
	c = kith_incarnation_cmp(s.epoch, s.seq, target->record->epoch, target->record->seq);
	if (c > 0 && !target->is_self)
		kith_entry_want(n, e, &s.target, target->record->epoch, target->record->seq);
	/* The signer has missed the verdict. */
	if (c == 0 && e->deliverer == e->owner && kith_peer_is_up(e->owner) &&
	    kith_us_elapsed(target->since, n->now) > 10 * n->timing.period)
		kith_obituary_tell(n, e->owner, target);
	if (c != 0 || !n->rules->wants(n, e->owner, target, &s)) {
		KITH_DROP(n, record_old);
		return KITH_STORE_OLD;
	}
	if (KITH_USES(n, QUOTA) && kith_entry_is_over_rate(n, e, KITH_CHARGE_SUSPICION))
		return KITH_STORE_BAD;
	r = kith_fact_record(n, e->record, &e->head, e->owner->certificate->c.identity,
			     KITH_BELIEF_CHECK, &record);
	if (r == KITH_EAUTH)
		return kith_entry_convict(n, e);
	if (r != 0)
		return KITH_STORE_OLD;
	result = take_suspicion(n, e, target, &s, record);
	kith_fact_unref(n, record);
	return result;
}

/* --- the door ------------------------------------------------------------------------------- */

enum kith_store_result kith_store_record(struct kith_node *n, struct kith_peer *deliverer,
					 struct kith_bytes certificate, struct kith_bytes record,
					 enum kith_store_way way)
{
	struct kith_entry e = {.deliverer = deliverer, .certificate = certificate, .record = record,
			  .way = way};

	if (kith_record_read(record.p, record.len, &e.head) != 0) {
		KITH_DROP(n, record_malformed);
		kith_trace_dropped(n, KITH_DROPPED_MALFORMED, deliverer);
		return KITH_STORE_BAD;
	}
	if (kith_entry_is_from_convict(n, deliverer)) {
		KITH_DROP(n, record_quota);
		return KITH_STORE_BAD;
	}
	if (e.head.kind == KITH_RECORD_REVOKE || e.head.kind == KITH_RECORD_VOUCH)
		return kith_store_word(n, &e);
	if (memcmp(e.head.owner.b, n->own->secrets->identity.mid.b, sizeof(e.head.owner.b)) == 0) {
		e.owner = n->own->peer;
		if (e.head.kind == KITH_RECORD_MEMBER) {
			kith_renew_own(n, &e);
			return own_record(n, &e);
		}
		if (e.head.kind == KITH_RECORD_SERVICE)
			return kith_store_service(n, &e);
		KITH_DROP(n, record_old);
		return KITH_STORE_OLD;
	}
	e.owner = kith_peer_find(n, &e.head.owner);
	if (e.head.kind == KITH_RECORD_MEMBER) {
		const enum kith_store_result result = member_record(n, &e);

		kith_renew_note_shown(&e);
		return result;
	}
	if (e.owner == NULL) {
		KITH_DROP(n, record_unknown_owner);
		/* What a synchronisation says of an owner comes behind its record: that was refused. */
		if (way == KITH_STORE_BY_DATAGRAM || e.head.kind != KITH_RECORD_SERVICE)
			kith_entry_want(n, &e, &e.head.owner, 0, 0);
		return KITH_STORE_BAD;
	}
	if (e.head.kind == KITH_RECORD_SUSPICION)
		return suspicion_record(n, &e);
	if (e.head.kind == KITH_RECORD_SERVICE)
		return kith_store_service(n, &e);
	KITH_COUNT(n, records_unknown);
	return KITH_STORE_OLD;
}
