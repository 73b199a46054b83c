/* SPDX-License-Identifier: ISC */
/* cli/rpc/import.h: `kith register --file` reads Consul's definition files, and kithd parses them. */
#ifndef KITH_CLI_IMPORT_H
#define KITH_CLI_IMPORT_H

#include "cli/common/args.h"

/* Registers the files and directories of each --file and of the operands. */
enum kith_exit kith_import(struct kith_cli *c, const struct kith_args *a);
/* Fails if a service's name is rather the path of a definition file or directory. */
enum kith_exit kith_import_refuse_path(struct kith_cli *c, const char *name);

#endif
