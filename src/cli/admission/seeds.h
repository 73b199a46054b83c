/* SPDX-License-Identifier: ISC */
/* cli/admission/seeds.h: the seeds that an authority file gives to new hosts. */
#ifndef KITH_CLI_SEEDS_H
#define KITH_CLI_SEEDS_H

#include "cli/common/args.h"
#include "cli/common/cli.h"

/* `kith authority seeds [ADDR...]`: replaces the seeds if addresses are given, and prints them. */
enum kith_exit kith_seeds_run(struct kith_cli *c, const struct kith_args *a);

#endif
