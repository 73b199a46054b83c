/* SPDX-License-Identifier: ISC */
/* cli/host/companion.h: the kithd that kith run --start keeps beside its program. */
#ifndef KITH_CLI_COMPANION_H
#define KITH_CLI_COMPANION_H

#include "cli/common/cli.h"
#include "cli/host/child.h"

/* Runs `kith start FILE` as a child, and points c->socket at that kithd. */
enum kith_exit kith_companion_start(struct kith_child *daemon, struct kith_cli *c,
				    const char *file);

#endif
