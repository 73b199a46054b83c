/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/rotation.h: kith key rotate.
 *
 * The daemon's announcement shows the step, and the authority file holds both keys until the last
 * step is confirmed. A repeated command continues from these two.
 */
#ifndef KITH_CLI_ROTATION_H
#define KITH_CLI_ROTATION_H

#include "cli/admission/signer/signer.h"
#include "cli/common/args.h"

enum kith_exit kith_rotation_run(struct kith_cli *c, const struct kith_args *a);
/* Returns a grace period that shortens no earlier one, and outlasts the cluster's tickets and pools
 * and the signer's certificates. */
int kith_rotation_fitting_days(const struct kith_cli *c, const struct kith_signer *s);

#endif
