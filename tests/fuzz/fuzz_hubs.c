/* SPDX-License-Identifier: ISC */
/* Bytes as a list of hubs, as the comment of an identity file, and as the state file hubs. */
#include "base/check.h"
#include "files/hub_line.h"
#include "files/hubs_file.h"
#include "seal/hubs.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static void exercise(const struct kith_hub_list *l)
{
	static char seeds[KITH_SEEDS_MAX][KITH_SEED_TEXT_MAX + 1];
	static const uint8_t key[KITH_KEY_LEN] = {1};
	char text[KITH_HUB_TEXT_MAX + 1], seed[KITH_HUB_TEXT_MAX + 1], line[2 * KITH_HUB_LIST_MAX];
	struct kith_hub_list again;
	struct kith_identity signer;
	struct kith_cid cid;
	struct kith_text t;
	size_t total = 0;

	for (size_t at = 0; kith_hub_list_next(l, &at, seed); total += strlen(seed) + 1)
		KITH_ASSERT(seed[0] != '\0');
	KITH_ASSERT(kith_hub_line_seeds(l, seeds) <= KITH_SEEDS_MAX);
	if (l->len == 0)
		return;
	KITH_ASSERT(total == strlen(kith_hub_list_text(l, text)) + 1);

	kith_text_init(&t, line, sizeof(line));
	kith_text_str(&t, "\n");
	kith_hub_line_print(&t, KITH_HUB_COMMENT, l);
	KITH_ASSERT(kith_hub_line_find(&again, line, t.len) && kith_hub_list_eq(l, &again));

	KITH_ASSERT(kith_seal_init() == 0 && kith_identity_init(&signer, key) == 0);
	kith_cid_make(&cid, "fuzz");
	KITH_ASSERT(kith_hub_list_sign(&again, &signer, &cid, kith_hub_list_number(l), text));
	KITH_ASSERT(kith_hub_list_verify(&again, &cid));
	KITH_ASSERT(!kith_hub_list_verify(l, &cid) || kith_hub_list_eq(l, &again));
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct kith_report ignored = {0};
	struct kith_hubs_file file;
	struct kith_hub_list l;

	(void)kith_hub_list_read(&l, (struct kith_bytes){buf, len});
	exercise(&l);
	(void)kith_hub_line_find(&l, (const char *)buf, len);
	exercise(&l);
	(void)kith_hubs_file_parse("hubs", (const char *)buf, len, &file, &ignored);
	kith_report_clear(&ignored);
	exercise(&file.newest);
	exercise(&file.proven);
	return 0;
}
