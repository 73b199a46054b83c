/* SPDX-License-Identifier: ISC */
#include "core/detector/accuse.h"

#include "core/detector/dispute.h"
#include "core/detector/timeout.h"
#include "core/local/health.h"
#include "core/local/own.h"
#include "core/members/evidence.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/transport/gossip.h"
#include "core/transport/packet.h"
#include "core/trust/fact.h"
#include "core/trust/self.h"

static void tell_observers(struct kith_node *n, const struct kith_peer *p, struct kith_bytes record)
{
	struct kith_peer *observers[KITH_OBSERVERS];
	const uint32_t count = kith_ring_observers(n, p, observers);
	uint32_t i;

	for (i = 0; i < count; i++) {
		struct kith_packet pk;

		if (!observers[i]->is_self &&
		    kith_packet_begin_for(n, &pk, observers[i], KITH_TRAFFIC_NEWS) &&
		    kith_packet_add_record(&pk, record))
			kith_packet_fill_send(n, &pk);
	}
}

/* How many say so already. */
static int words(const struct kith_case *c)
{
	int i, said = 0;

	for (i = 0; i < c->held_count; i++)
		said += c->held[i].is_cleared ? 0 : 1;
	return said;
}

bool kith_accuse_is_mute(const struct kith_node *n, const struct kith_peer *p)
{
	return kith_is_disputed(n, n->own->peer) &&
	       (kith_health_is_poor(n) || kith_rtt_slow_percent(n, p) > KITH_RANDOM_LOSS_PERCENT);
}

static void sign(struct kith_node *n, struct kith_case *c, uint8_t kind, uint8_t path)
{
	struct kith_peer *p = c->peer;
	const struct kith_suspicion s = {p->record->mid, p->record->epoch, p->record->seq, kind,
					 path};
	struct kith_held *h = kith_evidence_held_by(c, &n->own->peer->record->mid);
	uint8_t body[KITH_SUSPICION_BODY];
	const struct kith_bytes bytes = {body, sizeof(body)};
	struct kith_fact *record;

	if (h != NULL ? h->kind >= kind && !h->is_cleared
		      : words(c) >= KITH_SUSPICIONS_PER_TARGET)
		return;
	if (kind != KITH_SUSPICION_REFUSAL && !kith_dispute_may_say(n, c))
		return;
	/* Poor health can explain silence, but not a refusal. */
	if (kind != KITH_SUSPICION_REFUSAL && kith_health_is_poor(n) &&
	    !kith_bucket_take(&n->suspects->signing, n->now, 1, 1))
		return;
	kith_suspicion_write(&s, body);
	record = kith_own_numbered(n, KITH_RECORD_SUSPICION, KITH_SUSPICION_LIFE_S, bytes);
	if (record == NULL)
		return;
	h = kith_evidence_hold(n, c, &n->own->peer->record->mid, &s, record,
			       kith_now_unix_s(n) + KITH_SUSPICION_LIFE_S);
	kith_fact_unref(n, record);
	if (h == NULL)
		return;
	KITH_COUNT(n, suspicions_sent);
	kith_trace(n, "suspicion.sign", p, kind == KITH_SUSPICION_REFUSAL ? "refused" : "silent");
	tell_observers(n, p, h->record->raw);
	kith_gossip_put(n, &h->rumor, h->record, kith_dispute_lane(n, p, kind));
}

/* Counts the refusals that reach every node. Nodes do not relay those of a disputed member. */
static int count_relayed_refusals(const struct kith_node *n, const struct kith_case *c)
{
	int count = 0;

	for (int i = 0; i < c->held_count; i++) {
		const struct kith_held *h = &c->held[i];
		const struct kith_peer *by = kith_peer_find(n, &h->by);

		count += kith_evidence_counts(h) && h->kind == KITH_SUSPICION_REFUSAL &&
			 by != NULL && !kith_is_disputed(n, by);
	}
	return count;
}

void kith_accuse(struct kith_node *n, struct kith_case *c, uint8_t kind, uint8_t path)
{
	/* After a verdict elsewhere, verdict repair informs the rest. */
	if (c->has_witness && KITH_USES(n, VERDICTS))
		return;
	if (c->own_quiet || kith_timeout_in_grace(n, c))
		return;
	/* Two reports already make every node check for itself. */
	if (kind == KITH_SUSPICION_REFUSAL && count_relayed_refusals(n, c) >= 2 &&
	    !kith_ring_observes(n, c->peer))
		return;
	/* This ends the grace period of others, even if the last connection was not accepted. */
	if (c->stalled_at != KITH_NEVER && !c->own_refused)
		path = (uint8_t)((path & ~KITH_PATH_TCP_TIMEOUT) | KITH_PATH_TCP_ACCEPTED);
	sign(n, c, kind, path);
}
