/* SPDX-License-Identifier: ISC */
/* Any text yields an error, or handlers that are complete and safe to use as file names. */
#include "base/check.h"
#include "cli/handle/handlers.h"
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static struct kith_handlers all;
	struct kith_report report = {0};

	kith_handlers_parse(&all, "fuzz", (struct kith_bytes){buf, len}, &report);
	while (all.count > 0) {
		struct kith_handler *h = &all.at[--all.count];

		KITH_ASSERT(strchr(h->name, '/') == NULL && strlen(h->from) < sizeof(h->from));
		KITH_ASSERT(report.count > 0 ||
			    (*h->types != '\0' && *h->script != '\0' && h->timeout_ms > 0));
		memset(h, 0, sizeof(*h));
	}
	kith_report_clear(&report);
	return 0;
}
