/* SPDX-License-Identifier: ISC */
/* Reads the comment of former cluster keys from any text. Printing and reading it again keeps it. */
#include <config.h>

#include "base/check.h"
#include "files/idfile.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	uint8_t sending[KITH_KEY_LEN] = {0};
	struct kith_former_keys first, second;
	char text[KITH_IDFILE_TEXT_MAX];
	struct kith_text t;

	kith_former_keys_parse(&first, (const char *)buf, len);
	KITH_ASSERT(first.count <= KITH_FORMER_KEYS_MAX);
	while (kith_key_is_former(&first, sending))
		sending[0]++;
	kith_text_init(&t, text, sizeof(text));
	kith_former_keys_print(&t, &first, sending);
	kith_former_keys_parse(&second, text, t.len);
	KITH_ASSERT(second.count == first.count);
	KITH_ASSERT(memcmp(first.crcs, second.crcs, first.count * sizeof(*first.crcs)) == 0);
	return 0;
}
