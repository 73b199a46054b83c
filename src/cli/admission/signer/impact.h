/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/impact.h: finds the hosts that a change of the delegations would expel.
 *
 *	kith_impact_init() -> change `after` -> kith_impact_find() -> kith_impact_check() -> sign
 */
#ifndef KITH_CLI_IMPACT_H
#define KITH_CLI_IMPACT_H

#include "cli/admission/signer/unlisted.h"

struct kith_hit {
	struct kith_mid id;
	char name[KITH_NAME_MAX + 1], state[KITH_STATE_TEXT];
	uint64_t serial; /* of the listed certificate that is hit, or 0 */
	bool is_pending; /* only its former certificate, which kithd no longer lists, may be hit */
};

struct kith_impact {
	const struct kith_signer *signer; /* borrowed; its chain is the one before the change */
	struct kith_chain after;
	bool lacks_members;    /* kithd is not ready, so `hits` may be incomplete */
	struct kith_hit *hits; /* owned */
	size_t count;
	struct kith_unlisted unlisted; /* the forgotten hosts that are hit, or may be */
};

void kith_impact_init(struct kith_impact *x, const struct kith_signer *signer);
/* Also takes a zeroed *x. */
void kith_impact_fini(struct kith_impact *x);
/* Examines every listed member, and the unlisted hosts in the signing log of `issuer`. */
enum kith_exit kith_impact_find(struct kith_cli *c, struct kith_impact *x,
				const struct kith_signed *log, const struct kith_mid *issuer);
/* Names the hosts on standard error. REFUSED: there are some, and `may_expel` is false. */
enum kith_exit kith_impact_check(struct kith_cli *c, const struct kith_impact *x, bool may_expel,
				 const char *hint);
/* Adds the key "expelled", and those of kith_unlisted_write(). */
void kith_impact_write(const struct kith_impact *x, struct kith_answer *an);

#endif
