/* SPDX-License-Identifier: ISC */
/*
 * core/trust/replace.h: decides which authorities may sign a certificate for an existing member
 * (kith-protocol(7), Replacing a certificate).
 *
 * A scope limits what a certificate says, and this rule limits whose certificate it may be. Each
 * member names its issuer in its signed record. A node that has never seen the member therefore
 * decides as the others do, and only the member itself can move to an unrelated authority.
 *
 * A renewer with less than its parent's scope counts only on a node that knows the former
 * certificate, until the member names that renewer.
 */
#ifndef KITH_CORE_REPLACE_H
#define KITH_CORE_REPLACE_H

#include "core/trust/fact.h"

/* Fills in the claim of the member that uses this certificate. */
void kith_replace_claim(const struct kith_node *n, const struct kith_cert_fact *cert,
			struct kith_issuer_claim *claim);
/* Returns whether a valid certificate may be that of the member with this claim. held is the
 * member's present certificate, or NULL. A record from a snapshot of 1.0.0 claims nothing, and so
 * allows all. */
bool kith_replace_is_allowed(const struct kith_node *n, const struct kith_cert_fact *cert,
			     const struct kith_issuer_claim *claim,
			     const struct kith_cert_fact *held);
/* The same, with the claim that follows from held. */
bool kith_replace_may_follow(const struct kith_node *n, const struct kith_cert_fact *cert,
			     const struct kith_cert_fact *held);

#endif
