/* SPDX-License-Identifier: ISC */
/* cli/admission/retire.h: `kith authority retire` ends an authority, and hands its records to an
 * heir. */
#ifndef KITH_CLI_RETIRE_H
#define KITH_CLI_RETIRE_H

#include "cli/admission/file/admit.h"

enum kith_exit kith_retire_run(struct kith_cli *c, const struct kith_args *a,
			       const struct kith_authority_file *authority);

#endif
