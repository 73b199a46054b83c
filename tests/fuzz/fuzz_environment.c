/* SPDX-License-Identifier: ISC */
/* Reads bytes as an environment, with NUL between the variables. Every refusal has a message. */
#include "base/check.h"
#include "daemon/config/conf.h"

#include <stdlib.h>
#include <string.h>

enum { VARIABLES_MAX = 16 };

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *buf, size_t len)
{
	char *text = calloc(1, len + 1), *entries[VARIABLES_MAX + 1] = {NULL};
	const struct kith_conf_source source = {.path = "/nonexistent/kith.conf",
						.environment = entries};
	struct kith_report report = {0};
	struct kith_conf *conf = NULL;
	int code;

	KITH_ASSERT(text != NULL);
	memcpy(text, buf, len);
	for (size_t at = 0, i = 0; at < len && i < VARIABLES_MAX; at += strlen(text + at) + 1)
		entries[i++] = text + at;
	code = kith_conf_load(&conf, &source, &report);
	KITH_ASSERT((code == 0) == (report.count == 0) && (code == 0) == (conf != NULL));
	kith_conf_free(&conf);
	kith_report_clear(&report);
	free(text);
	return 0;
}
