/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/revocation.h: publishes a revocation or a retirement, and checks its effect.
 *
 * kithd accepts a revocation from any authority that it knows, even if the revocation expels
 * nobody. Its answer alone therefore proves nothing.
 */
#ifndef KITH_CLI_REVOCATION_H
#define KITH_CLI_REVOCATION_H

#include "cli/admission/signer/impact.h"
#include "cli/rpc/reach.h"

struct kith_revoking {
	const char *action; /* for the signing log: "revoked" or "retired" */
	struct kith_revocation what;
	uint32_t until_s;
	bool is_member; /* kithd lists the target as a member with an unexpired certificate */
	bool is_below;	/* a certificate or a log shows that the signer is above the target */
};

/* Signs, logs and sends the record, and succeeds if kithd has stored it. The caller initialises and
 * finishes `reply`. */
enum kith_exit kith_revocation_send(struct kith_cli *c, const struct kith_signer *signer,
				    const struct kith_revoking *r, struct kith_reply *reply);
/* The same, but succeeds only if kithd also refuses the target, and is not cut off. */
enum kith_exit kith_revocation_enforce(struct kith_cli *c, const struct kith_impact *x,
				       const struct kith_revoking *r, struct kith_reply *reply);

/* A kithd that a record expels cannot be asked afterwards, so its reach is tested before. */
struct kith_spread {
	bool may_stop;
	enum kith_reach reach; /* only if it may stop */
};

/* Precedes the sending of a record about `target` that has the impact `x`. */
enum kith_exit kith_spread_begin(struct kith_cli *c, const struct kith_impact *x,
				 const struct kith_mid *target, struct kith_spread *s);
/* Follows it, and fails with the code "isolated" unless kithd reaches the other members. `noun`
 * names the record in the message. */
enum kith_exit kith_spread_check(struct kith_cli *c, const struct kith_spread *s, const char *noun);

#endif
