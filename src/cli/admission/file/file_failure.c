/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/file_failure.h"

#include <string.h>

enum kith_exit kith_admit_file_failure(struct kith_cli *c, enum kith_file_result result,
				       const struct kith_report *r, const char *what,
				       const char *hint)
{
	static const struct {
		enum kith_exit exit;
		const char *code;
	} table[] = {
		[KITH_FILE_OK] = {KITH_EXIT_BUG, "bug"},
		[KITH_FILE_ABSENT] = {KITH_EXIT_CONFIG, "no_file"},
		[KITH_FILE_BAD] = {KITH_EXIT_CONFIG, "bad_file"},
		[KITH_FILE_EXISTS] = {KITH_EXIT_REFUSED, "exists"},
		[KITH_FILE_BUSY] = {KITH_EXIT_REFUSED, "busy"},
		[KITH_FILE_DENIED] = {KITH_EXIT_FORBIDDEN, "denied"},
		[KITH_FILE_FULL] = {KITH_EXIT_BUG, "disk_full"},
		[KITH_FILE_OS] = {KITH_EXIT_BUG, "system"},
	};
	const char *text = kith_report_text(r);
	int len = (int)strlen(text);

	while (len > 0 && text[len - 1] == '\n')
		len--;
	if (len == 0)
		return kith_cli_fail(c, table[result].exit, table[result].code, hint,
				     result == KITH_FILE_ABSENT ? "no such file: %s" : "%s", what);
	return kith_cli_fail(c, table[result].exit, table[result].code, hint, "%.*s", len, text);
}
