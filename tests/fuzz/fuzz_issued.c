/* SPDX-License-Identifier: ISC */
/* Bytes as a signing log. Cutting off an unfinished entry loses no entry that a reader has seen. */
#include "base/check.h"
#include "cli/admission/log/log_file.h"

#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

static size_t count_entries(const char *path)
{
	struct kith_log_file f;
	size_t count = 0;

	KITH_ASSERT(kith_log_file_open(&f, path, false));
	while (kith_log_file_next(&f))
		count++;
	KITH_ASSERT(f.error == 0);
	kith_log_file_close(&f);
	return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	struct kith_log_file f;
	FILE *file = tmpfile();
	char path[32];
	size_t count;

	KITH_ASSERT(file != NULL && fwrite(buf, 1, len, file) == len && fflush(file) == 0);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	count = count_entries(path);
	KITH_ASSERT(kith_log_file_open(&f, path, false));
	if (kith_log_file_last(&f) == 0)
		KITH_ASSERT(f.read_bytes <= f.size_bytes &&
			    ftruncate(fileno(file), f.read_bytes) == 0);
	kith_log_file_close(&f);
	KITH_ASSERT(count_entries(path) == count);
	(void)fclose(file);
	return 0;
}
