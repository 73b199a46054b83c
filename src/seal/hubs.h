/* SPDX-License-Identifier: ISC */
/* seal/hubs.h: the signature of a list of hubs. base/hub_list.h has the layout. */
#ifndef KITH_SEAL_HUBS_H
#define KITH_SEAL_HUBS_H

#include "base/hub_list.h"
#include "seal/identity.h"

/* `seeds` has one blank between two. Returns false if they or the number do not fit the layout. */
[[nodiscard]] bool kith_hub_list_sign(struct kith_hub_list *l, const struct kith_identity *signer,
				      const struct kith_cid *cid, uint64_t number,
				      const char *seeds);
/* Checks the signature, but not the signer's right. */
[[nodiscard]] bool kith_hub_list_verify(const struct kith_hub_list *l, const struct kith_cid *cid);

#endif
