/* SPDX-License-Identifier: ISC */
/* An entry of a failover list is refused with a reason, or is printed and read back unchanged. */
#include "directory/failover.h"

#include "base/check.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	char line[1024] = "", text[KITH_FAILOVER_TEXT_SIZE];
	struct kith_failover_entry entry, again;

	if (len > 0)
		memcpy(line, buf, len < sizeof(line) ? len : sizeof(line) - 1);
	if (kith_failover_parse(&entry, line) != NULL)
		return 0;
	KITH_ASSERT(entry.service[0] != '\0');
	KITH_ASSERT(kith_failover_parse(&again, kith_failover_text(&entry, text)) == NULL);
	KITH_ASSERT(memcmp(&entry, &again, sizeof(entry)) == 0);
	return 0;
}
