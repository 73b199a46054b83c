/* SPDX-License-Identifier: ISC */
#include "core/node/lifecycle.h"

#include "core/ingest/store.h"
#include "core/node/node.h"
#include <string.h>

static int check_certificate(struct kith_node *n, const struct kith_config *c)
{
	struct kith_own *own = n->own;
	int r = 0, i;

	for (i = 0; i < c->vouching_count && r == 0; i++)
		r = kith_store_given(n, c->vouchings[i], KITH_RECORD_VOUCH, KITH_STORE_BY_SYNC);
	if (r == 0)
		r = kith_trust_judge(n, c->certificate, NULL, &own->certificate);
	if (r == KITH_EEXPIRED || r == KITH_ENOMEM || r == KITH_ESCOPE)
		return r;
	if (r != 0 ||
	    memcmp(own->certificate->c.identity, own->secrets->identity.pk, KITH_KEY_LEN) != 0)
		return KITH_ECERT;
	return 0;
}

int kith_lifecycle_init(struct kith_node *n, const struct kith_config *c)
{
	int r = kith_own_init_identity(n, c);

	if (r == 0)
		r = check_certificate(n, c);
	if (r == 0 && !kith_timer_init(n, &n->readiness->timer, KITH_TIMER_READINESS, NULL))
		r = KITH_ENOMEM;
	return r != 0 ? r : kith_own_init(n, c);
}

/* Signs the first member record. Without memory for it, the timer tries again. */
static void start(struct kith_node *n)
{
	struct kith_event e = {.kind = KITH_EVENT_STARTED};

	kith_own_sign(n, KITH_OWN_START);
	if (n->own->peer == NULL)
		return;
	kith_out_event(n, &e);
	kith_period_start(n);
	kith_mesh_start(n);
	for (uint32_t i = 0; i < n->peers->count; i++)
		kith_gone_probe(n, kith_ring_at(n, i));
	kith_join_start(n);
	kith_own_offers_sign(n);
}

void kith_lifecycle_persisted(struct kith_node *n, uint64_t token)
{
	if (!kith_own_persisted(n, token))
		return;
	if (n->own->peer == NULL)
		start(n);
	else
		kith_own_sign(n, KITH_OWN_START);
}

void kith_node_service_retract_all(struct kith_node *n, kith_us now)
{
	kith_core_enter(n, now);
	if ((n->own->body.flags & KITH_MEMBER_RETRACTS) != 0)
		return;
	n->own->body.flags |= KITH_MEMBER_RETRACTS;
	kith_own_sign(n, KITH_OWN_TAGS);
}

void kith_node_service_grace(struct kith_node *n, kith_us now, kith_us grace_us)
{
	kith_core_enter(n, now);
	n->offers->grace_us = kith_us_max(0, kith_us_min(grace_us, KITH_SERVICE_FORMER));
	kith_own_offers_sign(n);
}

void kith_node_retain_failed(struct kith_node *n, bool on)
{
	n->retains_failed = on;
}

void kith_lifecycle_on_timer(struct kith_node *n, void *)
{
	if (n->own->refute_due) {
		n->own->refute_due = false;
		kith_own_refute(n);
	} else if (n->own->peer == NULL) {
		start(n);
	} else {
		kith_own_sign(n, n->own->seq == 0 ? KITH_OWN_START : KITH_OWN_REFRESH);
	}
}

void kith_lifecycle_on_sweep(struct kith_node *n, void *)
{
	kith_peers_sweep(n);
	kith_expel_on_sweep(n);
	kith_cluster_keys_sweep(n);
	kith_handout_confirm(n);
	kith_join_dial_lost(n);
}
