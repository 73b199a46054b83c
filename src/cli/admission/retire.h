/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/retire.h: `kith authority retire` ends an authority, and hands its records to an
 * heir. The heir's scope must cover every inherited key. A narrower scope that the heir gives such
 * a key applies only from the retirement, and the key's file learns of it only through a kithd.
 */
#ifndef KITH_CLI_RETIRE_H
#define KITH_CLI_RETIRE_H

#include "cli/admission/file/admit.h"

enum kith_exit kith_retire_run(struct kith_cli *c, const struct kith_args *a,
			       const struct kith_authority_file *authority);

#endif
