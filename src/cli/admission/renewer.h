/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/renewer.h: a renewer is a delegated authority that `kith renew --auto` uses from a
 * timer. Its file is on a member's host, outside the daemon's state directory.
 */
#ifndef KITH_CLI_RENEWER_H
#define KITH_CLI_RENEWER_H

#include "cli/admission/admit.h"

/* Delegates to a new renewer within `scope`, and prints its file. `name` may be NULL. */
enum kith_exit kith_renewer_create(struct kith_cli *c, const struct kith_authority_file *parent,
				   const char *name, struct kith_vouching *scope);
/* The same, but returns the file in *f, which the caller wipes. */
enum kith_exit kith_renewer_sign(struct kith_cli *c, const struct kith_authority_file *parent,
				 const char *name, struct kith_vouching *scope,
				 struct kith_authority_file *f);
/* Returns whether the default directory holds a readable renewer, and sets *id if so. */
bool kith_renewer_installed(const struct kith_cli *c, struct kith_mid *id);
/* Calls `renew` with the file of --install, once that is installed. Otherwise calls it with the
 * file of --authority, or with the renewer and each pool in that or the default directory. */
typedef enum kith_exit (*kith_renewer_f)(struct kith_cli *c, const struct kith_args *a,
					 const struct kith_authority_file *f);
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
