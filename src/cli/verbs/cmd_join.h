/* SPDX-License-Identifier: ISC */
/* cli/verbs/cmd_join.h: the part of `kith join` that `kith start` shares. */
#ifndef KITH_CLI_CMD_JOIN_H
#define KITH_CLI_CMD_JOIN_H

#include "cli/common/cli.h"
#include "files/idfile.h"

/* Reads a ticket or an identity file; "-" is standard input. */
enum kith_exit kith_join_read(struct kith_cli *c, const char *path, struct kith_idfile *f);

#endif
