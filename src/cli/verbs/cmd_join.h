/* SPDX-License-Identifier: ISC */
/* cli/verbs/cmd_join.h: the part of `kith join` that `kith start` shares. */
#ifndef KITH_CLI_CMD_JOIN_H
#define KITH_CLI_CMD_JOIN_H

#include "cli/common/cli.h"

/* Installs a ticket or identity file, without a report or a kith.conf. Only a ticket uses
 * `name`, which may be NULL. */
enum kith_exit kith_join_quietly(struct kith_cli *c, const char *path, const char *state,
				 const char *name);

#endif
