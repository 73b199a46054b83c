/* SPDX-License-Identifier: ISC */
/* Parses the input as history lines and as a stored idempotency key. Any text must survive as one
 * field. */
#include "api/state/retries.h"
#include "base/check.h"
#include "base/mem.h"
#include "codec/history_line.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char line[KITH_HISTORY_LINE_BYTES], texts[KITH_HISTORY_LINE_BYTES];
	struct kith_history_query q = {.to_unix_ms = INT64_MAX};
	struct kith_bytes rest = {data, size};
	struct kith_history_entry e;
	struct kith_retries retries;

	if (size == 0)
		return 0;
	kith_retries_init(&retries, &kith_alloc_libc);
	(void)kith_retries_restore(&retries, rest);
	kith_retries_fini(&retries);

	memcpy(q.name, data, size < sizeof(q.name) ? size : sizeof(q.name) - 1);
	while (rest.len > 0)
		if (kith_history_parse(kith_history_take_line(&rest), texts, &e))
			(void)kith_history_matches(&q, e.node);

	e = (struct kith_history_entry){.unix_ms = 7, .reason = q.name, .uid = "5"};
	rest = (struct kith_bytes){(const uint8_t *)line, kith_history_format(&e, line)};
	KITH_ASSERT(kith_history_parse(kith_history_take_line(&rest), texts, &e) && rest.len == 0);
	KITH_ASSERT(e.unix_ms == 7 && strlen(e.reason) == strlen(q.name) &&
		    strcmp(e.uid, "5") == 0);
	return 0;
}
