/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/renewer.h: a renewer is a delegated authority that `kith renew --auto` uses from a
 * timer. Its file is on a member's host, outside the daemon's state directory.
 */
#ifndef KITH_CLI_RENEWER_H
#define KITH_CLI_RENEWER_H

#include "cli/admission/admit.h"
#include "cli/admission/limits.h"

/* A new renewer. It keeps the limits of the one that it replaces; see former.h. */
struct kith_new_renewer {
	const struct kith_args *options;
	const char *name;		 /* or NULL */
	const struct kith_mid *replaces; /* or NULL */
	struct kith_vouching scope;	 /* from the options; signing completes it */
	kith_limit_set widened;		 /* set by signing */
};

/* Delegates to a new renewer, and prints its file. */
enum kith_exit kith_renewer_create(struct kith_cli *c, const struct kith_authority_file *parent,
				   struct kith_new_renewer *r);
/* The same, but returns the file in *f, which the caller wipes. */
enum kith_exit kith_renewer_sign(struct kith_cli *c, const struct kith_authority_file *parent,
				 struct kith_new_renewer *r, struct kith_authority_file *f);
/* Sets the default directory of renewers and pools. Returns false if this user has none. */
bool kith_renewer_directory(const struct kith_cli *c, char path[KITH_PATH_MAX]);
/* Returns whether the default directory holds a readable renewer, and sets *id if so. */
bool kith_renewer_installed(const struct kith_cli *c, struct kith_mid *id);
/* Calls `renew` with the file of --install, once that is installed. Otherwise calls it with the
 * file of --authority, or with the renewer and each pool in that or the default directory.
 * `widened` compares an installed file with the one that it replaced. */
typedef enum kith_exit (*kith_renewer_f)(struct kith_cli *c, const struct kith_args *a,
					 const struct kith_authority_file *f,
					 kith_limit_set widened);
enum kith_exit kith_renewer_each(struct kith_cli *c, const struct kith_args *a,
				 kith_renewer_f renew);
/* Returns whether at most a third of the certificate's lifetime is left. */
bool kith_renewer_is_due(const struct kith_certificate *cert, int64_t now_s);
/* Sets the serial and expiry of the certificate that follows `old`, and ends by `until`. */
void kith_renewer_set_dates(const struct kith_certificate *old, const struct kith_mid *renewer,
			    uint32_t until, struct kith_admit *m);
/* Sets the dates with which a pool replaces a ticket's certificate. Returns whether that is due. */
bool kith_renewer_first_dates(const struct kith_certificate *old, const struct kith_vouching *pool,
			      struct kith_admit *m);

#endif
