/* SPDX-License-Identifier: ISC */
/*
 * registry/batch.h: several registrations that take effect together, or not at all.
 *
 *	kith_batch_add_service(), kith_batch_add_check() -> kith_batch_verify() ->
 *		kith_batch_apply()
 *
 * The offers must not change between the first and the last call.
 */
#ifndef KITH_QUERY_BATCH_H
#define KITH_QUERY_BATCH_H

#include "registry/offers.h"

/* Initialise it with the first two members. */
struct kith_offer_batch {
	const struct kith_alloc *alloc;
	struct kith_offers *offers;
	struct kith_definition *
		*all; /* owned, each of them too; the id "" holds the host's checks */
	uint32_t count, room;
};

void kith_batch_fini(struct kith_offer_batch *b);
/* Adds a persistent service, which replaces any with its id. Returns KITH_EINVAL if the batch has
 * that id, KITH_EFULL or KITH_ENOMEM. */
[[nodiscard]] int kith_batch_add_service(struct kith_offer_batch *b,
					 const struct kith_definition *d);
/* Adds a check to a service of the batch, to one that is registered, or for "" to the host. Returns
 * KITH_ENOTFOUND, KITH_EFULL or KITH_ENOMEM. */
[[nodiscard]] int kith_batch_add_check(struct kith_offer_batch *b, const char *service,
				       const struct kith_check *check);
/* Returns the error that kith_batch_apply() would meet, and the definition's index. Changes
 * nothing. */
[[nodiscard]] int kith_batch_verify(const struct kith_offer_batch *b, uint32_t *failed);
/* After kith_batch_verify(), it fails only for lack of memory; earlier definitions then stay. */
[[nodiscard]] int kith_batch_apply(const struct kith_offer_batch *b, kith_us now);
/* Returns "added", "changed" or "none" for a definition that is not applied yet. */
const char *kith_batch_change(const struct kith_offer_batch *b, uint32_t index);

#endif
