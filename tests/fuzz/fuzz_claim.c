/* SPDX-License-Identifier: ISC */
/* The value of kith-claim: its tag lies in the input, and printing it gives the same claim. */
#include "base/bytes.h"
#include "base/check.h"
#include "directory/claims.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct kith_role_claim claim, again;
	char *text;

	if (!kith_claim_parse((struct kith_bytes){data, size}, &claim))
		return 0;
	KITH_ASSERT(claim.tag.p == data && claim.tag.len > 0 && claim.tag.len < size);
	KITH_ASSERT(claim.term <= KITH_TERM_MAX);
	text = calloc(size + 1, 1);
	KITH_ASSERT(text != NULL);
	kith_claim_print(claim, text, size + 1);
	KITH_ASSERT(
		kith_claim_parse((struct kith_bytes){(const uint8_t *)text,
						     claim.tag.len + strlen(text + claim.tag.len)},
				 &again));
	KITH_ASSERT(kith_bytes_equal(again.tag, claim.tag) && again.term == claim.term &&
		    again.flags == claim.flags && again.outlived_term == claim.outlived_term);
	free(text);
	return 0;
}
