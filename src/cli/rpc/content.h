/* SPDX-License-Identifier: ISC */
/* cli/rpc/content.h: the arguments that kith event and kith query share. */
#ifndef KITH_CLI_RPC_CONTENT_H
#define KITH_CLI_RPC_CONTENT_H

#include "cli/common/args.h"
#include "cli/rpc/ask.h"

/* Initialises *q with NAME, PAYLOAD ("-" is standard input) and --filter, unless it fails. */
enum kith_exit kith_content_ask(struct kith_cli *c, const struct kith_args *a, struct kith_ask *q);

#endif
