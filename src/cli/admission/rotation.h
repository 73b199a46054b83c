/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/rotation.h: kith key rotate.
 *
 * The daemon's announcement shows the step, and the authority file holds both keys until the last
 * step is confirmed. A repeated command continues from these two.
 */
#ifndef KITH_CLI_ROTATION_H
#define KITH_CLI_ROTATION_H

#include "cli/common/args.h"

enum kith_exit kith_rotation_run(struct kith_cli *c, const struct kith_args *a);

#endif
