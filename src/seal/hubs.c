/* SPDX-License-Identifier: ISC */
#include "seal/hubs.h"

#include "base/cur.h"
#include <string.h>

static_assert((int)KITH_HUB_LIST_SIG == (int)KITH_SIG_LEN, "the layout has room for a signature");

bool kith_hub_list_sign(struct kith_hub_list *l, const struct kith_identity *signer,
			const struct kith_cid *cid, uint64_t number, const char *seeds)
{
	uint8_t bytes[KITH_HUB_LIST_MAX];
	struct kith_wr w;

	kith_wr_init(&w, bytes, sizeof(bytes) - KITH_SIG_LEN);
	kith_wr_u8(&w, KITH_HUB_LIST_VERSION);
	kith_wr_bytes(&w, signer->pk, sizeof(signer->pk));
	kith_wr_u64(&w, number);
	kith_wr_bytes(&w, seeds, strlen(seeds));
	if (w.bad)
		return false;
	kith_sign(signer, KITH_LABEL_HUBS, cid, bytes, kith_wr_len(&w), bytes + kith_wr_len(&w));
	return kith_hub_list_read(l, (struct kith_bytes){bytes, kith_wr_len(&w) + KITH_SIG_LEN});
}

bool kith_hub_list_verify(const struct kith_hub_list *l, const struct kith_cid *cid)
{
	return l->len > 0 &&
	       kith_verify(l->bytes + KITH_HUB_LIST_SIGNER_AT, KITH_LABEL_HUBS, cid, l->bytes,
			   l->len - KITH_SIG_LEN, l->bytes + l->len - KITH_SIG_LEN) == 0;
}
