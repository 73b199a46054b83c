/* SPDX-License-Identifier: ISC */
#include "core/local/hubs.h"

#include "base/bytes.h"
#include "core/local/own.h"
#include "core/mesh/mesh.h"
#include "core/members/ring.h"
#include "core/trust/cluster_keys.h"
#include "core/trust/self.h"
#include "core/trust/words.h"
#include "seal/hubs.h"

/* A confirmation usually comes within this time, and one record then reports both. */
enum { CONFIRMATION_PERIODS = 10 };
/* All members sign a record after a change, so they spread that over this time for each member. */
static const kith_us spread_per_member_us = 50 * KITH_MS;

static bool is_entitled(const struct kith_node *n, const struct kith_hub_list *l)
{
	return l->len > 0 && kith_cluster_keys_may_announce(n, l->bytes + KITH_HUB_LIST_SIGNER_AT);
}

/* A retired signer loses whatever its number, so a thief cannot use up the numbers. Two copies of
 * an authority file can sign the same number, and all members must then choose alike. */
static bool beats_held(const struct kith_node *n, const struct kith_hub_list *l)
{
	const struct kith_hub_list *held = &n->signed_hubs->list;

	if (is_entitled(n, l) != is_entitled(n, held))
		return is_entitled(n, l);
	if (kith_hub_list_number(l) != kith_hub_list_number(held))
		return kith_hub_list_number(l) > kith_hub_list_number(held);
	return memcmp(l->bytes, held->bytes, sizeof(l->bytes)) > 0;
}

/* The signature comes last, because it is the only costly check. */
static int adopt(struct kith_node *n, struct kith_bytes bytes, bool is_stored)
{
	struct kith_hub_list l;

	if (!kith_mesh_is_partial(n) && !kith_mesh_may_convert(n))
		return KITH_ESTATE;
	if (!kith_hub_list_read(&l, bytes))
		return KITH_EMALFORMED;
	if (!is_stored && !is_entitled(n, &l))
		return KITH_ECERT;
	if (!beats_held(n, &l))
		return KITH_EREPLAY;
	if (!kith_hub_list_verify(&l, &n->cid))
		return KITH_EAUTH;
	if (!kith_mesh_is_partial(n) && !kith_mesh_convert(n))
		return KITH_ENOMEM;
	kith_mesh_keep_groups(n, kith_hub_list_is_converted(&l));
	n->signed_hubs->list = l;
	n->own->body.hubs = kith_hub_list_bytes(&n->signed_hubs->list);
	n->own->body.follows_hubs = false;
	kith_own_note_certificate(n);
	kith_mesh_require_proof(n);
	return 0;
}

static bool is_held(const struct kith_node *n, struct kith_bytes bytes)
{
	return bytes.len > 0 && kith_bytes_equal(bytes, kith_hub_list_bytes(&n->signed_hubs->list));
}

/* In a small cluster the spread is less than a period, and so nothing. */
static void sign_after(struct kith_node *n, kith_us periods)
{
	const kith_us spread_us =
		kith_rng_below(&n->rng, n->peers->count + 1) * spread_per_member_us;

	n->signed_hubs->owes_record = true;
	n->signed_hubs->record_at =
		n->now + (periods + spread_us / n->timing.period) * n->timing.period;
}

static void sign_if_due(struct kith_node *n)
{
	struct kith_signed_hubs *h = n->signed_hubs;

	if (!h->owes_record || n->now < h->record_at || !kith_own_is_started(n))
		return;
	h->owes_record = false;
	if (kith_hubs_state_of(n, &n->own->peer->record->body) !=
	    kith_hubs_state_of(n, &n->own->body))
		kith_own_sign(n, KITH_OWN_START);
}

int kith_hubs_take(struct kith_node *n, struct kith_bytes list, bool is_stored)
{
	int error;

	if (is_held(n, list))
		return 0;
	error = adopt(n, list, is_stored);
	if (error == 0 && kith_own_is_started(n))
		kith_own_sign(n, KITH_OWN_START); /* no other member may have the list */
	return error;
}

void kith_hubs_confirm(struct kith_node *n)
{
	if (n->signed_hubs->list.len == 0 || n->own->body.follows_hubs)
		return;
	n->own->body.follows_hubs = true;
	sign_after(n, 0);
	sign_if_due(n);
}

void kith_hubs_on_record(struct kith_node *n, const struct kith_member_body *body)
{
	if (body->hubs.len == 0)
		return;
	if (!kith_mesh_is_partial(n))
		n->signed_hubs->is_offered = true;
	else if (!is_held(n, body->hubs) && adopt(n, body->hubs, false) == 0)
		sign_after(n, CONFIRMATION_PERIODS);
}

enum kith_hubs_state kith_hubs_state_of(const struct kith_node *n,
					const struct kith_member_body *body)
{
	const struct kith_hub_list *held = &n->signed_hubs->list;

	if (body->hubs.len < KITH_HUB_LIST_HEAD)
		return KITH_HUBS_NONE;
	if (!is_held(n, body->hubs) &&
	    !kith_bytes_equal(body->hubs, (struct kith_bytes){held->bytes, KITH_HUB_LIST_HEAD}))
		return KITH_HUBS_OTHER;
	return body->follows_hubs ? KITH_HUBS_FOLLOWED : KITH_HUBS_PENDING;
}

static void search_records(struct kith_node *n)
{
	n->signed_hubs->trust_digest = n->words->sum;
	for (uint32_t i = 0; i < n->peers->count; i++)
		kith_hubs_on_record(n, &kith_ring_at(n, i)->record->body);
}

/* After a return to a full mesh, the record of a dead host still has its list. */
static bool is_known_to_run(const struct kith_peer *p)
{
	return kith_peer_is_up(p) && (p->heard_session || p->is_reached);
}

/* A list stored before 2.0.0 converts no member, because its cluster may have both meshes. */
static bool orders_conversion(struct kith_bytes bytes)
{
	struct kith_hub_list l;

	return kith_hub_list_read(&l, bytes) && kith_hub_list_is_converted(&l);
}

/* One signature is checked in a period. The walk starts at random, so a false list hides no other. */
static void convert_if_offered(struct kith_node *n)
{
	const uint32_t count = n->peers->count;
	uint32_t start;

	if (!n->signed_hubs->is_offered || !kith_mesh_may_convert(n) || n->own->is_over)
		return;
	n->signed_hubs->is_offered = false;
	start = kith_rng_below(&n->rng, count);
	for (uint32_t i = 0; i < count; i++) {
		const struct kith_peer *p = kith_ring_at(n, (start + i) % count);
		const struct kith_bytes list = p->record->body.hubs;
		int error;

		if (!orders_conversion(list))
			continue;
		n->signed_hubs->is_offered = true;
		if (!is_known_to_run(p))
			continue;
		error = adopt(n, list, false);
		if (error == 0) {
			sign_after(n, CONFIRMATION_PERIODS);
			search_records(n); /* another member may have a newer list */
		}
		if (error != KITH_ECERT)
			return;
	}
}

void kith_hubs_on_period(struct kith_node *n)
{
	convert_if_offered(n);
	if (!kith_mesh_is_partial(n))
		return;
	/* An heir's list may have arrived before the retirement that entitles the heir. */
	if (n->signed_hubs->trust_digest != n->words->sum)
		search_records(n);
	sign_if_due(n);
}
