/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/ssh/repair.h: gives the running member the seeds and cluster keys of an authority
 * file, and waits until its peers accept it. That file may be an old copy, so the cluster decides
 * each difference, and a change that proves wrong is undone.
 */
#ifndef KITH_CLI_REPAIR_H
#define KITH_CLI_REPAIR_H

#include "cli/admission/install/install.h"

struct kith_mended {
	bool has_new_keys, has_new_seeds, has_new_defaults, is_alone;
};

/* Waits for about c->timeout_ms. *result is valid after a failure too.
 * Unless `drops_seeds`, the host also keeps the seeds that `wanted` lacks. */
enum kith_exit kith_mend(struct kith_cli *c, struct kith_install *in,
			 const struct kith_idfile *wanted, bool drops_seeds,
			 struct kith_mended *result);

#endif
