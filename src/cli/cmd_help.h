/* SPDX-License-Identifier: ISC */
/* cli/cmd_help.h: help, version and the shell's completion, all from the table of verbs. */
#ifndef KITH_CLI_CMD_HELP_H
#define KITH_CLI_CMD_HELP_H

#include "cli/verbs.h"

extern const struct kith_flag kith_help_flags[];

/* Prints the help of one verb, or the short help when verb is NULL. */
enum kith_exit kith_help(struct kith_cli *c, const struct kith_verb *verb);

enum kith_exit kith_cmd_help(struct kith_cli *c, const struct kith_args *a);
enum kith_exit kith_cmd_version(struct kith_cli *c, const struct kith_args *a);
enum kith_exit kith_cmd_completion(struct kith_cli *c, const struct kith_args *a);

#endif
