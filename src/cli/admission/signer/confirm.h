/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/confirm.h: compares a listed certificate with the signing logs before its
 * renewal.
 *
 * A valid signature does not suffice. kithd can replay an outdated certificate, and the thief of a
 * renewer can add hosts and rights, which an authority's signature would make permanent.
 */
#ifndef KITH_CLI_CONFIRM_H
#define KITH_CLI_CONFIRM_H

#include "cli/admission/signer/signer.h"

/* The caller fills in the first part, and zeroes the rest. */
struct kith_confirm {
	const struct kith_signer *signer;
	bool is_auto, trusts_renewer, prefers_log;

	struct kith_other_log *others; /* owned: the other logs in the signer's directory */
	bool has_read_others;
};

/* Sets *cert to the name, zone, rights and end to sign again. REFUSED: the member must not be
 * renewed. */
enum kith_exit kith_confirm(struct kith_cli *c, struct kith_confirm *x, const struct kith_listed *m,
			    struct kith_certificate *cert);
void kith_confirm_fini(struct kith_confirm *x);

#endif
