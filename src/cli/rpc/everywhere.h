/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/everywhere.h: makes one change on each host that has an instance of a service.
 *
 *	owners.h lists the hosts -> visit.h logs in to each -> the report, with undo.h
 *
 * The command logs in to each owner by its member name, so no host gains power over another. Logins
 * overlap, but the hosts change one after another, and none changes after an error.
 */
#ifndef KITH_CLI_EVERYWHERE_H
#define KITH_CLI_EVERYWHERE_H

#include "cli/rpc/undo.h"
#include "cli/rpc/visit.h"

enum kith_exit kith_everywhere(struct kith_cli *c, const struct kith_args *a, enum kith_undone kind,
			       kith_change_f *change);

#endif
