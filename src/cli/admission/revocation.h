/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/revocation.h: publishes a revocation or a retirement, and checks its effect.
 *
 * kithd accepts a revocation from any authority that it knows, even if the revocation expels
 * nobody. Its answer alone therefore proves nothing.
 */
#ifndef KITH_CLI_REVOCATION_H
#define KITH_CLI_REVOCATION_H

#include "cli/admission/impact.h"

struct kith_revoking {
	const char *action; /* for the signing log: "revoked" or "retired" */
	struct kith_revocation what;
	uint32_t until_s;
	bool is_member; /* kithd lists the target as a member with an unexpired certificate */
	bool is_below;	/* a certificate or a log shows that the signer is above the target */
};

/* Signs, logs and sends the record, and succeeds if kithd has stored it. The caller initialises and
 * finishes `reply`. */
enum kith_exit kith_revocation_send(struct kith_cli *c, const struct kith_authority_file *signer,
				    const struct kith_revoking *r, struct kith_reply *reply);
/* The same, but succeeds only if kithd also refuses the target, and is not cut off. `x` belongs to
 * the signer. */
enum kith_exit kith_revocation_enforce(struct kith_cli *c, const struct kith_authority_file *signer,
				       struct kith_impact *x, const struct kith_revoking *r,
				       struct kith_reply *reply);
/* Fails with the code "isolated" unless kithd reaches the other members (cli/rpc/reach.h).
 * `noun` names the stored record in the message. */
enum kith_exit kith_revocation_check_reach(struct kith_cli *c, const char *noun);

#endif
