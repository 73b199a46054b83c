/* SPDX-License-Identifier: ISC */
/* cli/rpc/why.h: prints the evidence against a member, for kith why and kith demo. */
#ifndef KITH_CLI_WHY_H
#define KITH_CLI_WHY_H

#include "cli/common/cli.h"
#include "client/reply.h"

/* Prints a reply to kith.why, each line after `indent`. An indented reply is a quotation: it has
 * short lines, and no next step. */
void kith_why_print(struct kith_cli *c, struct kith_reply *r, const char *indent);

#endif
