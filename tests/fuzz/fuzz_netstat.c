/* SPDX-License-Identifier: ISC */
/* Reads bytes as /proc/net/netstat. Only a file that names the counter has a value for it. */
#include <config.h>

#include "base/check.h"
#include "host/connections.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	static const char name[] = "TCPSynRetrans";
	FILE *file = tmpfile();

	KITH_ASSERT(file != NULL && (len == 0 || fwrite(buf, len, 1, file) == 1) &&
		    fseek(file, 0, SEEK_SET) == 0);
	KITH_ASSERT(kith_connections_read_repeats(file) == 0 ||
		    memmem(buf, len, name, strlen(name)) != NULL);
	(void)fclose(file);
	return 0;
}
