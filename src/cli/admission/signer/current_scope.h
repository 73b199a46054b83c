/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/current_scope.h: finds what the cluster's delegations leave of a scope. A
 * key's file does not show that: it keeps its scope after a narrowing, and lacks the limits of an
 * heir.
 */
#ifndef KITH_CLI_CURRENT_SCOPE_H
#define KITH_CLI_CURRENT_SCOPE_H

#include "cli/admission/signer/signer.h"

/* Narrows the dates, names and zone of *scope to the signer's paths that allow its rights and
 * services, and have room for a further delegation if it `delegates`. Returns false, and changes
 * nothing, if no path leaves a name. */
bool kith_current_scope_fit(const struct kith_signer *s, bool delegates,
			    struct kith_vouching *scope);
/* Ends a certificate within the signer's longest path that allows it, if there is one. */
void kith_current_scope_shorten(const struct kith_signer *s, struct kith_certificate *cert);

#endif
