/* SPDX-License-Identifier: ISC */
/* Bytes as a log of files/kept.h. It is sound only if its entries account for every byte. */
#include "files/kept.h"

#include "base/check.h"

#include <stdio.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	size_t used = strlen(KITH_KEPT_SERVICES);
	struct kith_report report = {0};
	enum kith_file_result result;
	struct kith_kept_log log;
	FILE *file = tmpfile();
	char path[32];

	KITH_ASSERT(file != NULL && fwrite(buf, 1, len, file) == len && fflush(file) == 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	result = kith_kept_read(path, KITH_KEPT_SERVICES, &log, &report);
	for (size_t i = 0; i < log.count; i++)
		used += KITH_KEPT_FRAME + log.entries[i].len;
	KITH_ASSERT(result == KITH_FILE_OK ? used == len : report.count == 1);
	KITH_ASSERT(!log.is_unfinished || (result == KITH_FILE_BAD && used < len));
	kith_kept_log_free(&log);
	kith_report_clear(&report);
	(void)fclose(file);
	return 0;
}
