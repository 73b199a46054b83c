/* SPDX-License-Identifier: ISC */
#include "api/state/proof.h"

/* A member that is up synchronises sooner. After that, a lone host has no better source to wait for. */
static const kith_us sync_patience_us = 5 * KITH_SECOND;

bool kith_proof_is_missing(const struct kith_node *node, const struct kith_member *m)
{
	return m->status == KITH_STATUS_ALIVE && kith_node_is_unproven(node, &m->mid);
}

static bool has_unproven_member(const struct kith_app *s)
{
	struct kith_member m;

	for (uint32_t cursor = 0; kith_node_members(s->host.node, &cursor, &m);)
		if (kith_proof_is_missing(s->host.node, &m))
			return true;
	return false;
}

bool kith_proof_is_unsynced(const struct kith_app *s)
{
	struct kith_view view;

	if (s->t.now - s->born >= sync_patience_us)
		return false;
	kith_node_view(s->host.node, &view);
	return view.synced == KITH_NEVER && has_unproven_member(s);
}

void kith_proof_write(struct kith_writer *w, const struct kith_app *s, uint64_t unproven)
{
	if (unproven > 0)
		kith_write_key_u64(w, "unproven", unproven);
	if (kith_proof_is_unsynced(s))
		kith_write_key_bool(w, "unsynced", true);
}
