/* SPDX-License-Identifier: ISC */
/* cli/admission/file/file_failure.h: turns the result of a file operation into an exit status. */
#ifndef KITH_CLI_FILE_FAILURE_H
#define KITH_CLI_FILE_FAILURE_H

#include "cli/common/cli.h"
#include "files/disk.h"

/* Records the failure. The message is the text of `r`, or names `what` if that is empty. */
enum kith_exit kith_admit_file_failure(struct kith_cli *c, enum kith_file_result result,
				       const struct kith_report *r, const char *what,
				       const char *hint);

#endif
