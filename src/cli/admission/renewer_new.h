/* SPDX-License-Identifier: ISC */
/* cli/admission/renewer_new.h: creates a renewer. */
#ifndef KITH_CLI_RENEWER_NEW_H
#define KITH_CLI_RENEWER_NEW_H

#include "cli/admission/file/limits.h"
#include "cli/admission/signer/signer.h"

/* A new renewer. It keeps the limits of the one that it replaces; see former_scope.h. */
struct kith_new_renewer {
	const struct kith_args *options;
	const char *name;		 /* or NULL */
	const struct kith_mid *replaces; /* or NULL */
	struct kith_vouching scope;	 /* from the options; signing completes it */
	kith_limit_set widened;		 /* set by signing */
};

/* Delegates to a new renewer, and prints its file. */
enum kith_exit kith_renewer_create(struct kith_cli *c, const struct kith_signer *parent,
				   struct kith_new_renewer *r);
/* The same, but returns the file in *f, which the caller wipes. */
enum kith_exit kith_renewer_sign(struct kith_cli *c, const struct kith_signer *parent,
				 struct kith_new_renewer *r, struct kith_authority_file *f);

#endif
