/* SPDX-License-Identifier: ISC */
/* cli/host/libexec.h: hands a verb over to its own program; see src/program/README.md. */
#ifndef KITH_CLI_LIBEXEC_H
#define KITH_CLI_LIBEXEC_H

#include "cli/common/cli.h"

/* Executes the program with --socket's value, or "", and then with `words`, which end in NULL. Returns
 * only after a failure. */
enum kith_exit kith_libexec_run(struct kith_cli *c, const char *name, const char *const *words);

#endif
