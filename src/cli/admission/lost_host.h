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
/* Prints each secret with its cure. `cert` is zeroed for a host that kithd does not list. */
void kith_loss_advise(struct kith_cli *c, const struct kith_signer *signer,
		      const struct kith_mid *id, const struct kith_certificate *cert);

#endif
