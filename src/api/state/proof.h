/* SPDX-License-Identifier: ISC */
/*
 * api/state/proof.h: how far a count rests on the snapshot alone. A lookup may use the snapshot,
 * but kith wait must not.
 */
#ifndef KITH_QUERY_PROOF_H
#define KITH_QUERY_PROOF_H

#include "api/state/state.h"

/* Returns whether the member is alive only according to the snapshot. */
bool kith_proof_is_missing(const struct kith_node *node, const struct kith_member *m);
/* Returns whether the node may lack what happened while kithd was stopped. */
bool kith_proof_is_unsynced(const struct kith_app *s);
/* Adds "unproven" to a reply if that many of its matches may be down, and "unsynced" if it may lack
 * what happened while kithd was stopped. */
void kith_proof_write(struct kith_writer *w, const struct kith_app *s, uint64_t unproven);

#endif
