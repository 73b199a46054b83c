/* SPDX-License-Identifier: ISC */
/* cli/dispatch.h: parses the command line and runs its verb. */
#ifndef KITH_CLI_DISPATCH_H
#define KITH_CLI_DISPATCH_H

#include "cli/verbs/verb.h"

/* Ends with NULL. */
extern const struct kith_verb *const kith_verbs[];

/* Runs one command line and returns its exit code. */
int kith_cli_run(int argc, char **argv, FILE *out, FILE *err);

#endif
