/* SPDX-License-Identifier: ISC */
/*
 * registry/claim.h: the claim of a local instance to a role that has one holder.
 *
 *	role check -> claim_rules.h -> offer->claim -> kith-claim -> directory/claims.h
 *
 * This file gathers the facts, and publishes and stores the result. The README of the module directory
 * has the rules.
 */
#ifndef KITH_QUERY_CLAIM_H
#define KITH_QUERY_CLAIM_H

#include "registry/offers.h"
#include "registry/role.h"

struct kith_directory;

/* Sets what the next kith_offers_tick() judges by. The directory is borrowed, and NULL while this host
 * may not know the other claims yet. */
void kith_claims_set_view(struct kith_offers *o, const struct kith_directory *d, int64_t unix_ms);
/* Follows the checks and the directory, and publishes the claims that have changed. */
void kith_claims_tick(struct kith_offers *o, kith_us now);

/* The operator's promotion: gives the instance a claim that is newer than all in sight.
 * offer->claim.is_promotion then says whether it supersedes them. It does not if the role is undeclared
 * and may belong to shards.
 * KITH_ENOTFOUND; KITH_EINVAL: kith_claim_check() finds none; KITH_EREFUSED: the host lacks the view;
 * KITH_ESTATE: the check does not answer yes; or an error of the node. */
[[nodiscard]] int kith_claim_promote(struct kith_offers *o, kith_us now, const char *id);

/* Returns whether the record must lack this tag although its check may pass. */
bool kith_claim_withholds(const struct kith_definition *offer, struct kith_bytes tag);
/* Writes the value of kith-claim. Returns false if the record carries no claim. */
bool kith_claim_text(const struct kith_definition *offer, char out[KITH_CLAIM_TEXT_SIZE]);

/* Adds the claim to an open entry of the file of services. */
void kith_claim_write(const struct kith_definition *offer, struct kith_writer *w);
/* Call it after the checks are restored. Returns true if the service must be published again. */
bool kith_claim_restore(const struct kith_offers *o, struct kith_definition *offer,
			struct kith_value entry);

#endif
