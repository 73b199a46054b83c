/* SPDX-License-Identifier: ISC */
/* A proxy's file: a refusal has a reason, and the normal form of each mapping means the same again. */
#include "base/addr.h"
#include "base/check.h"
#include "proxy/mapping.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct kith_proxy_settings read, again;
	char why[KITH_PROXY_WHY_SIZE] = "";

	KITH_ASSERT(
		kith_proxy_settings_add_file(&read, "f", (struct kith_bytes){data, size}, why) ||
		why[0] == 'f');
	for (size_t i = 0; i < read.mapping_count; i++) {
		const struct kith_mapping *m = &read.mappings[i];

		KITH_ASSERT(kith_proxy_settings_add(&again, m->text, why));
		KITH_ASSERT(strcmp(again.mappings[i].text, m->text) == 0);
		KITH_ASSERT(strcmp(again.mappings[i].filter, m->filter) == 0);
		KITH_ASSERT(kith_addrs_eq(again.mappings[i].listen, again.mappings[i].listen_count,
					  m->listen, m->listen_count));
	}
	kith_proxy_settings_clear(&read);
	kith_proxy_settings_clear(&again);
	return 0;
}
