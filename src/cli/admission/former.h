/* SPDX-License-Identifier: ISC */
/* cli/admission/former.h: finds the limits that a key or a host had before it is signed again. */
#ifndef KITH_CLI_FORMER_H
#define KITH_CLI_FORMER_H

#include "cli/admission/limits.h"
#include "cli/admission/chain.h"

/* Sets *former to the newest scope of a delegate or pool: that in its file, in the parent's signing
 * log, or in a reachable kithd. *rival is the newest of those that this parent has signed, which a
 * new delegation must beat, or zeros. */
enum kith_exit kith_former_delegate(struct kith_cli *c, const struct kith_authority_file *parent,
				    const struct kith_authority_file *file,
				    struct kith_vouching *former, struct kith_delegation *rival);
/* The same for the last renewer with this name, or else with this id; each may be NULL. *former
 * comes in with the new scope, and keeps the limits that no source records. */
enum kith_exit kith_former_renewer(struct kith_cli *c, const struct kith_authority_file *parent,
				   const char *name, const struct kith_mid *id,
				   struct kith_vouching *former);
/* Warns if a new key is a wider twin of an existing one, whose file may only be elsewhere. */
enum kith_exit kith_former_warn_new(struct kith_cli *c, const struct kith_authority_file *parent,
				    const struct kith_vouching *scope);
/* Gives *scope each former limit that no option replaces, unless --reset-scope is given. */
void kith_former_keep(struct kith_cli *c, const struct kith_args *a, const char *name,
		      const struct kith_vouching *former, struct kith_vouching *scope);
/* Names what the new certificate in `f` adds to the log's last one for its key, or else its name.
 */
kith_limit_set kith_former_warn_host(struct kith_cli *c, const struct kith_signed *log,
				     const struct kith_idfile *f);

#endif
