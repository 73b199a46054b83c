/* SPDX-License-Identifier: ISC */
/* cli/admission/first_host.h: looks for signs that a new host is not its cluster's first. */
#ifndef KITH_CLI_FIRST_HOST_H
#define KITH_CLI_FIRST_HOST_H

#include "cli/admission/admit.h"
#include "cli/admission/signed.h"

bool kith_first_host_log_has_other(const struct kith_signed *log, const char *name);
/* Asks the kithd of KITH_VIA, or else this host's, whether it trusts the authority. Returns false
 * if it does not answer, and records no failure. */
bool kith_first_host_has_member(const struct kith_cli *c, const struct kith_args *a,
				const struct kith_authority_file *authority);

#endif
