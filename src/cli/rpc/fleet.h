/* SPDX-License-Identifier: ISC */
/* cli/rpc/fleet.h: kith status --all. */
#ifndef KITH_CLI_RPC_FLEET_H
#define KITH_CLI_RPC_FLEET_H

#include "cli/common/cli.h"

/* Asks for the status of all members, prints it, and returns the verdict as an exit code. */
enum kith_exit kith_fleet_show(struct kith_cli *c);

#endif
