/* SPDX-License-Identifier: ISC */
#include "core/ingest/renew.h"

#include "core/detector/probe.h"
#include "core/ingest/entry.h"
#include "core/local/own.h"
#include "core/local/rotate.h"
#include "core/members/ledger.h"
#include "core/mesh/mesh.h"
#include "core/members/peer.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/packet.h"
#include "core/trust/fact.h"
#include "core/trust/replace.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "seal/certificate.h"
#include <string.h>

static void adopt(struct kith_node *n, struct kith_cert_fact *cert)
{
	struct kith_event e = {.kind = KITH_EVENT_RENEWED, .mid = n->own->secrets->identity.mid};

	/* The members have ignored the running rounds, which would hold up new ones. */
	if (kith_trust_is_over(n, &n->own->certificate->c))
		kith_probe_abort_all(n);
	kith_fact_ref(&cert->fact);
	kith_fact_unref(n, &n->own->certificate->fact);
	n->own->certificate = cert;
	kith_peer_certify(n, n->own->peer, cert);
	kith_own_note_certificate(n);
	kith_rotate(n); /* a young session is introduced, and that carries it */
	kith_own_sign(n, KITH_OWN_START);
	kith_trace(n, "renewed", n->own->peer, NULL);
	kith_out_event(n, &e);
}

/* The member hears from us who it is. */
static int tell(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_msg intro = {.kind = KITH_MSG_INTRO,
				       .certificate = p->certificate->fact.raw,
				       .blob = p->record->fact.raw};
	struct kith_packet pk;

	if (!kith_packet_begin_as(n, &pk, kith_mesh_stand_in(n, p), KITH_PACKET_ANY, KITH_TRAFFIC_DATA))
		return KITH_ENOMEM;
	if (!kith_packet_add(&pk, &intro))
		return KITH_EFULL;
	kith_packet_send(n, &pk);
	return 0;
}

/* The host itself may move from one ticket to the next. A record from a snapshot of 1.0.0 allows
 * any certificate, but this node does not bring its owner one against the rule. */
static bool may_deliver(const struct kith_node *n, const struct kith_peer *p,
			const struct kith_cert_fact *cert)
{
	const struct kith_issuer_claim *claim = &p->record->body.claim;

	if (p->is_self && kith_trust_is_by_ticket(n, &p->certificate->c) &&
	    kith_trust_is_by_ticket(n, &cert->c))
		return true;
	return claim->has_issuer ? kith_replace_is_allowed(n, cert, claim, p->certificate)
				 : kith_replace_may_follow(n, cert, p->certificate);
}

int kith_renew(struct kith_node *n, struct kith_bytes certificate)
{
	struct kith_cert_fact *cert;
	struct kith_certificate c;
	struct kith_mid mid;
	struct kith_peer *p;
	int r;

	if (kith_cert_read(certificate.p, certificate.len, &c) != 0)
		return KITH_EMALFORMED;
	kith_mid_make(&mid, c.identity);
	p = kith_peer_find(n, &mid);
	if (p == NULL)
		return KITH_ENOTFOUND;
	if (!kith_own_is_started(n) || n->own->is_over || c.serial < p->certificate->c.serial)
		return KITH_ESTATE;
	r = kith_trust_judge(n, certificate, p->certificate, &cert);
	if (r != 0)
		return r;
	if (cert != p->certificate && !may_deliver(n, p, cert)) {
		r = KITH_ESCOPE;
		kith_trust_drop(n, r, NULL);
	} else if (cert != p->certificate && p->is_self) {
		adopt(n, cert);
	} else if (cert != p->certificate) {
		kith_peer_certify(n, p, cert);
		p->lacks_renewal = true;
	}
	kith_fact_unref(n, &cert->fact);
	return r != 0 || p->is_self ? r : tell(n, p);
}

void kith_renew_stored(struct kith_node *n)
{
	if (n->own->body.stored_serial == n->own->certificate->c.serial)
		return;
	n->own->body.stored_serial = n->own->certificate->c.serial;
	if (kith_own_is_started(n))
		kith_own_sign(n, KITH_OWN_START);
}

bool kith_renew_is_pending(const struct kith_peer *p)
{
	const uint64_t stored = p->record->body.stored_serial;

	return stored != 0 ? stored < p->certificate->c.serial : p->lacks_renewal;
}

static bool has_stored_newer(const struct kith_peer *p)
{
	return p->record->body.stored_serial > p->certificate->c.serial;
}

static void request_certificate(struct kith_node *n, struct kith_peer *p)
{
	const struct kith_msg want = {.kind = KITH_MSG_WANT, .mid = p->record->mid.b};
	struct kith_packet pk;

	if (!kith_packet_begin_for(n, &pk, kith_mesh_stand_in(n, p), KITH_TRAFFIC_REPAIR))
		return;
	kith_packet_add(&pk, &want);
	kith_packet_send(n, &pk);
}

void kith_renew_ask(struct kith_node *n, struct kith_peer *p)
{
	const int64_t left_s = (int64_t)p->certificate->c.not_after - (int64_t)kith_now_unix_s(n);
	const bool may_have_newer =
		p->record->body.stored_serial != 0 ? has_stored_newer(p) : left_s <= KITH_RENEW_ASK_S;

	if (may_have_newer && !p->is_self && p->status != KITH_STATUS_LEFT &&
	    kith_charge(n, p, KITH_CHARGE_CERTIFICATE))
		request_certificate(n, p);
}

void kith_renew_repair(struct kith_node *n, struct kith_peer *p)
{
	const bool is_pending = kith_renew_is_pending(p);

	if ((!is_pending && !has_stored_newer(p)) || !kith_charge(n, p, KITH_CHARGE_CERTIFICATE))
		return;
	if (is_pending)
		(void)tell(n, p); /* the next ack tries again */
	request_certificate(n, p); /* the answer also confirms, if p reports no serial */
}

void kith_renew_note_shown(const struct kith_entry *e)
{
	const bool is_intro_datagram = e->way == KITH_STORE_BY_DATAGRAM && e->deliverer == NULL;
	struct kith_certificate c;

	if (e->owner != NULL && e->certificate.len > 0 &&
	    (is_intro_datagram || e->deliverer == e->owner) &&
	    kith_cert_read(e->certificate.p, e->certificate.len, &c) == 0)
		e->owner->lacks_renewal = c.serial < e->owner->certificate->c.serial;
}

void kith_renew_own(struct kith_node *n, struct kith_entry *e)
{
	const struct kith_cert_fact *ours = n->own->certificate;
	struct kith_cert_fact *cert;
	struct kith_certificate c;

	if (e->certificate.len == 0 || n->own->is_over || n->own->token != 0 ||
	    kith_cert_read(e->certificate.p, e->certificate.len, &c) != 0 ||
	    c.serial <= ours->c.serial ||
	    memcmp(c.identity, ours->c.identity, sizeof(c.identity)) != 0 ||
	    kith_entry_is_over_rate(n, e, KITH_NO_QUOTA) ||
	    kith_trust_judge(n, e->certificate, NULL, &cert) != 0)
		return;
	if (kith_replace_may_follow(n, cert, ours))
		adopt(n, cert);
	else
		kith_trust_drop(n, KITH_ESCOPE, NULL);
	kith_fact_unref(n, &cert->fact);
}
