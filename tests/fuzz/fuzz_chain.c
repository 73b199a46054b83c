/* SPDX-License-Identifier: ISC */
/*
 * Reads an untrusted answer to kith.authorities. The input is the seed of the root authority of
 * the cluster "prod", and then the answer. Every delegation that is kept has an earlier entry as
 * its signer, and the authority of another cluster accepts none.
 */
#include <config.h>

#include "base/check.h"
#include "cli/admission/signer/chain.h"

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static struct kith_chain chain;

static void read_as(const char *cluster, const uint8_t *seed, struct kith_reply *r)
{
	struct kith_authority_file file = {0};
	struct kith_cli c = {.out = stdout, .err = stderr};

	snprintf(file.cluster, sizeof(file.cluster), "%s", cluster);
	memcpy(file.seed, seed, KITH_KEY_LEN);
	KITH_ASSERT(kith_chain_read(&c, &file, r, &chain) == KITH_EXIT_YES);
	KITH_ASSERT(chain.count >= 1 && chain.count <= KITH_CHAIN_MAX);
}

static void check_entry(size_t i)
{
	const struct kith_delegation *d = &chain.all[i];
	bool has_signer = false;

	for (size_t k = 0; k < i; k++)
		has_signer |= kith_same_id(&chain.all[k].id, &d->by);
	KITH_ASSERT(d->is_anchor ? kith_same_id(&d->id, &chain.own) : has_signer);
	KITH_ASSERT(!kith_chain_is_above(&chain, NULL, &d->id) ||
		    kith_chain_is_above(&chain, &chain.own, &d->id));
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct kith_reply r;
	size_t used;

	if (len <= KITH_KEY_LEN)
		return 0;
	kith_reply_init(&r);
	if (kith_reply_feed(&r, buf + KITH_KEY_LEN, len - KITH_KEY_LEN, &used) == 1) {
		read_as("prod", buf, &r);
		for (size_t i = 0; i < chain.count; i++)
			check_entry(i);
		read_as("other", buf, &r);
		for (size_t i = 0; i < chain.count; i++)
			KITH_ASSERT(chain.all[i].is_anchor);
	}
	kith_reply_fini(&r);
	return 0;
}
