/* SPDX-License-Identifier: ISC */
/* cli/rpc/on_change.h: `kith services --on-change`, which keeps a command informed of the
 * instances. */
#ifndef KITH_CLI_ON_CHANGE_H
#define KITH_CLI_ON_CHANGE_H

#include "cli/rpc/pages.h"

/* Runs the shell command with the list on its standard input, at once and whenever the list differs
 * from the last one that it took. Returns only after an error that waiting cannot cure. */
enum kith_exit kith_on_change(struct kith_cli *c, const struct kith_args *a,
			      const struct kith_listing *what, const char *command);

#endif
