/* SPDX-License-Identifier: ISC */
/* cli/admission/lost_host.h: finds a lost host in the signing logs, and lists its secrets. */
#ifndef KITH_CLI_LOST_HOST_H
#define KITH_CLI_LOST_HOST_H

#include "cli/admission/signer/signer.h"

/* Finds the only identity with this name in the logs of the signer and its pools, and then clears
 * c->failure. NO: no log has one. USAGE: there are several, which this lists. *is_logged is false
 * if the logs have only its revocation. */
enum kith_exit kith_loss_find(struct kith_cli *c, const struct kith_signer *signer,
			      const char *name, struct kith_mid *id, bool *is_logged);

/* The cluster before a revocation, after which kithd may stop. */
struct kith_loss {
	struct kith_mid
		successor; /* a live member with the host's name and another logged identity */
	bool has_successor;
};

/* In the following, `cert` is zeroed for a host that kithd does not list. */
struct kith_loss kith_loss_survey(const struct kith_cli *c, const struct kith_signer *signer,
				  const struct kith_mid *id, const struct kith_certificate *cert);
/* Prints each secret with its cure. */
void kith_loss_advise(struct kith_cli *c, const struct kith_signer *signer,
		      const struct kith_mid *id, const struct kith_certificate *cert,
		      const struct kith_loss *loss);
/* If other identities have the name of `m`, even forgotten ones, lists them and asks on a terminal.
 * `r` is the answer to kith.member. REFUSED: the operator did not confirm. USAGE: nobody can be
 * asked. */
enum kith_exit kith_loss_confirm(struct kith_cli *c, const struct kith_signer *signer,
				 const struct kith_listed *m, struct kith_reply *r);

#endif
