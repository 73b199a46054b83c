/* SPDX-License-Identifier: ISC */
#include "core/sync/handout.h"

#include "core/local/join.h"
#include "core/local/own.h"
#include "core/mesh/mesh.h"
#include "core/members/peer.h"
#include "core/members/ring.h"
#include "core/members/trace.h"
#include "core/runtime/state.h"
#include "core/sync/sync.h"
#include "core/transport/handshake.h"
#include "core/trust/cluster_keys.h"
#include "core/trust/self.h"
#include "core/trust/trust.h"
#include "core/trust/words.h"
#include <kith/rotation.h>
#include <string.h>

enum {
	DOUBLINGS_MAX = 6, /* of a quarter period */
	DELIVERY_PERIODS_MAX = 64
};

static bool is_ahead(const struct kith_node *n, const struct kith_peer *p)
{
	const struct kith_member_body *body = &p->record->body;

	return body->key_number >=
		       kith_cluster_keys_number(n) + !n->cluster_keys->lacks_revocations &&
	       !p->is_self && body->addr_count > 0 && kith_mesh_is_reachable(n, p);
}

/* A member that only claims a number must not get every attempt. */
static const struct kith_peer *pick_source(struct kith_node *n, const struct kith_peer *heard)
{
	uint32_t seen = 0;

	for (uint32_t i = 0; n->handouts->failures % 2 == 1 && i < n->peers->count; i++) {
		const struct kith_peer *p = kith_ring_at(n, i);

		if (kith_peer_is_up(p) && is_ahead(n, p) && kith_rng_below(&n->rng, ++seen) == 0)
			heard = p;
	}
	return heard;
}

/* Each call adds its own wait, for a hub that refuses many keys. The other hubs wait too, so the
 * sum has a limit. `former_key` counts from 1, and 0 is the current key. */
static void call_hub(struct kith_node *n, const struct kith_addr *addr, const struct kith_mid *hub,
		     uint32_t former_key)
{
	struct kith_handouts *h = n->handouts;

	h->next_delivery_at = kith_us_min(h->next_delivery_at + h->delivery_wait_us,
					  n->now + DELIVERY_PERIODS_MAX * n->timing.period);
	h->delivery = kith_stream_dial(
		n, addr, former_key == 0 ? KITH_STREAM_FOR_SYNC : KITH_STREAM_FOR_OUTDATED, hub,
		former_key);
}

static void bring_keys(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_handouts *h = n->handouts;

	if (!kith_mesh_owes_keys(n, p) || n->cluster_keys->lacks_revocations)
		return;
	if (h->delivered_number != n->own->body.key_number)
		h->deliveries = 0;
	if ((h->deliveries > 0 && n->now < h->next_delivery_at) || n->own->is_over ||
	    !kith_budget_allows(n, p, KITH_TRAFFIC_SYNC))
		return;
	h->delivered_number = n->own->body.key_number;
	/* The wait doubles after each pair of attempts, up to 16 periods. */
	h->delivery_wait_us = 2 * n->timing.period << (h->deliveries < 6 ? h->deliveries / 2 : 3);
	h->deliveries++;
	h->next_delivery_at = n->now;
	call_hub(n, &p->record->body.addrs[p->addr_index], &p->record->mid, 0);
}

void kith_handout_on_open(const struct kith_node *n, struct kith_stream *s)
{
	if (!s->sync->is_initiator || s->id != n->handouts->delivery ||
	    memcmp(&s->peer, &s->want, sizeof(s->peer)) != 0)
		return;
	s->sync->tells_words = s->sync->owes_keys = s->sync->is_handout = true;
	s->sync->words_sum = n->words->sum;
}

void kith_handout_heard(struct kith_node *n, const struct kith_peer *p)
{
	struct kith_handouts *h = n->handouts;

	bring_keys(n, p);
	if (p->record->body.key_number == 0 || !is_ahead(n, p) || h->is_fetching ||
	    n->now < h->next_fetch_at || n->own->is_over ||
	    !kith_budget_allows(n, p, KITH_TRAFFIC_SYNC))
		return;
	p = pick_source(n, p);
	h->failures = h->failures <= DOUBLINGS_MAX ? h->failures + 1 : DOUBLINGS_MAX;
	h->is_fetching = kith_stream_dial(n, &p->record->body.addrs[p->addr_index],
					  KITH_STREAM_FOR_KEYS, &p->record->mid, 0) != 0;
}

bool kith_handout_on_hello(const struct kith_node *n, struct kith_stream *s,
			   const struct kith_msg *hello)
{
	struct kith_sync *y = s->sync;

	if (y->is_initiator || (!s->is_in_grace && (hello->f & KITH_HELLO_KEYS) == 0))
		return true;
	if (y->refusal == KITH_SEED_JOINED) {
		y->refusal = KITH_SEED_BUSY;
		y->owes_keys = true;
		y->words_sum = n->words->sum;
	}
	y->is_handout = true;
	return hello->p >= KITH_PROTOCOL_ROTATION;
}

/* A revocation may have arrived since the handshake. It may name the caller, or be missing from
 * the records that were sent. */
bool kith_handout_message(const struct kith_node *n, const struct kith_stream *s,
			  struct kith_msg *m)
{
	const struct kith_cluster_keys *k = n->cluster_keys;

	if (!s->sync->owes_keys || !kith_cluster_keys_are_announced(n) || k->lacks_revocations ||
	    s->sync->words_sum != n->words->sum ||
	    kith_trust_stands(n, &s->certificate->c, NULL) != 0)
		return false;
	*m = (struct kith_msg){.kind = KITH_MSG_KEYS,
			       .blob = {k->rotated->ring.raw, k->rotated->ring.raw_len},
			       .items = {kith_keyring_keys(&k->rotated->ring)},
			       .item_count = 1};
	return true;
}

bool kith_handout_on_keys(struct kith_node *n, struct kith_stream *s, const struct kith_msg *m)
{
	struct kith_sync *y = s->sync;
	/* A hub takes them only from a caller whose authority records it has taken too. */
	const bool is_expected =
		y->is_initiator || (kith_mesh_is_partial(n) && !s->is_revoked && !s->is_in_grace);

	if (!is_expected || y->is_handout || y->has_lost_record || m->item_count == 0)
		return false;
	y->is_handout = true;
	if (kith_cluster_keys_take(n, m->blob, m->items[0]) == 0) {
		n->handouts->failures = 0;
		if (s->purpose == KITH_STREAM_FOR_SEED) /* it will let this node join now */
			kith_join_retry(n);
		kith_trace(n, "keys", kith_peer_find(n, &s->peer), NULL);
	}
	return true;
}

/* A seed that missed the rotation may know no member, and then would never call. */
static void search_with_dropped_key(struct kith_node *n, const struct kith_addr *addr)
{
	n->handouts->next_search_at = n->now + n->timing.period;
	(void)kith_stream_dial(n, addr, KITH_STREAM_FOR_OUTDATED, NULL, 0);
}

/* The other end has hung up after m1, so it may have missed a step and accept only a former key. */
static void on_hang_up(struct kith_node *n, const struct kith_stream *s)
{
	const struct kith_gate *gates[KITH_FORMER_KEYS_MAX];
	const uint32_t former_keys = n->own->is_over ? 0 : kith_handshake_former_keys(n, gates);

	if (s->id == n->handouts->delivery && s->seed < former_keys)
		call_hub(n, &s->addr, &s->want, s->seed + 1);
	else if ((s->purpose == KITH_STREAM_FOR_SEED || s->purpose == KITH_STREAM_FOR_LOST) &&
		 former_keys > 0 && n->now >= n->handouts->next_search_at)
		search_with_dropped_key(n, &s->addr);
}

void kith_handout_on_end(struct kith_node *n, const struct kith_stream *s,
			 enum kith_seed_result result)
{
	struct kith_handouts *h = n->handouts;

	if (s->purpose == KITH_STREAM_FOR_KEYS) {
		const int doublings = h->failures < DOUBLINGS_MAX ? h->failures : DOUBLINGS_MAX;

		h->is_fetching = false;
		h->next_fetch_at = n->now + (doublings > 0 ? n->timing.period / 4 << doublings : 0);
	} else if (s->state == KITH_STREAM_WAITS_M2 && result == KITH_SEED_CLOSED) {
		on_hang_up(n, s);
	}
}

void kith_handout_confirm(struct kith_node *n)
{
	const uint64_t number =
		kith_cluster_keys_are_announced(n) ? n->cluster_keys->stored_number : 0;

	if (number == n->own->body.key_number)
		return;
	n->own->body.key_number = number;
	if (kith_own_is_started(n))
		kith_own_sign(n, KITH_OWN_START);
}
