/* SPDX-License-Identifier: ISC */
#include "core/detector/gone.h"

#include "core/detector/queue.h"
#include "core/detector/suspect.h"
#include "core/local/partner.h"
#include "core/members/peer.h"
#include "core/runtime/state.h"
#include "core/services/catalogue.h"
#include "core/trust/rumor.h"
#include "core/trust/self.h"
#include "wire/msg.h"
#include <string.h>

/* Returns since when the member is gone, or KITH_NEVER. */
static kith_us gone_at(const struct kith_peer *p)
{
	if (p->is_unconfirmed)
		return p->ledger->gone_at;
	return p->is_self || kith_peer_is_present(p) ? KITH_NEVER : p->since;
}

bool kith_gone_report(const struct kith_node *n, const struct kith_peer *p, struct kith_msg *m)
{
	if (gone_at(p) == KITH_NEVER)
		return false;
	*m = (struct kith_msg){
		.kind = KITH_MSG_GONE,
		.mid = p->record->mid.b,
		.e = p->record->epoch,
		.q = p->record->seq,
		.t = (uint32_t)kith_us_min(kith_us_elapsed(gone_at(p), n->now) / KITH_MS,
					   UINT32_MAX),
		.f = kith_peer_has_verdict(p) ? KITH_GONE_VERDICT : 0,
	};
	return true;
}

bool kith_gone_is_stale(const struct kith_node *n, const struct kith_peer *p)
{
	return gone_at(p) != KITH_NEVER && n->now - gone_at(p) >= kith_peer_lingers(n, p);
}

/* Once the node has joined, a report must precede the services. It then takes no instance out of
 * the answers. */
static bool may_doubt(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_service_entries *services = kith_catalogue_of(n, p);

	return p->is_unconfirmed || !n->partners->is_joined || services == NULL ||
	       services->count == services->deleted;
}

static void backdate_leave(struct kith_node *n, struct kith_peer *p, kith_us at)
{
	if (at >= p->since)
		return;
	if (p->since - at > KITH_SWEEP) /* no news to anybody, and gossip would lose the age */
		kith_rumor_drop(n, &p->rumor, &p->record->fact);
	p->since = at;
	p->is_kept = false;
	kith_peer_changed(n, p);
	kith_peer_note_due(n, p);
}

void kith_gone_on_report(struct kith_node *n, const struct kith_mid *from, const struct kith_msg *m)
{
	struct kith_mid mid;
	struct kith_peer *p;
	bool is_repeat;
	kith_us at;

	memcpy(mid.b, m->mid, sizeof(mid.b));
	p = kith_peer_find(n, &mid);
	if (p == NULL || p->is_self || p->is_reached || p->status == KITH_STATUS_FAILED ||
	    m->e != p->record->epoch || m->q != p->record->seq || n->own->is_over ||
	    !KITH_USES(n, VERDICTS) || memcmp(from, &mid, sizeof(mid)) == 0)
		return;
	at = n->now - kith_us_min(m->t * KITH_MS, kith_peer_lingers(n, p));
	if (p->status == KITH_STATUS_LEFT) {
		backdate_leave(n, p, at);
		return;
	}
	is_repeat = p->is_unconfirmed;
	if (!may_doubt(n, p) || !kith_peer_unconfirm(n, p, at))
		return;
	kith_rumor_drop(n, &p->rumor, &p->record->fact);
	kith_gone_stop_gossip(n, p);
	if (!is_repeat)
		kith_gone_probe(n, p);
	if ((m->f & KITH_GONE_VERDICT) != 0 && kith_peer_is_up(p))
		kith_suspect_witnessed(n, p, from);
}

void kith_gone_probe(struct kith_node *n, struct kith_peer *p)
{
	(void)kith_queue_round(n, p, KITH_CAUSE_GONE); /* an unconfirmed member has a ledger */
}

void kith_gone_reached(struct kith_node *n, struct kith_peer *p)
{
	if (kith_peer_is_displaced(n, p))
		return;
	p->is_reached = true;
	if (!p->is_unconfirmed)
		return;
	n->peer_hooks->reappearing(n, p);
	p->is_unconfirmed = p->is_kept = false;
	kith_peer_changed(n, p);
}

void kith_gone_stop_gossip(struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_service_entries *services = kith_catalogue_of(n, p);

	for (uint32_t i = 0; services != NULL && i < services->count; i++)
		kith_rumor_drop(n, &services->table[i].rumor, &services->table[i].record->fact);
}
