/* SPDX-License-Identifier: ISC */
/* cli/admission/ssh/first_host.h: decides whether a new host is its cluster's first. */
#ifndef KITH_CLI_FIRST_HOST_H
#define KITH_CLI_FIRST_HOST_H

#include "cli/admission/signer/signer.h"

/* Returns whether the host with this name and id starts the cluster, and tells the user if so. If
 * the log is lost and no member answers, a later host looks like the first. Records no failure. */
bool kith_first_host_decide(struct kith_cli *c, const struct kith_signer *s, const char *name,
			    const struct kith_mid *id);

#endif
