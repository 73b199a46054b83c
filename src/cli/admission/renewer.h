/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/renewer.h: a renewer is a delegated authority that `kith renew --auto` uses from a
 * timer. Its file is on a member's host, outside the daemon's state directory.
 */
#ifndef KITH_CLI_RENEWER_H
#define KITH_CLI_RENEWER_H

#include "cli/admission/file/limits.h"
#include "cli/admission/signer/signer.h"

/* Sets the default directory of renewers and pools. Returns false if this user has none. */
bool kith_renewer_directory(const struct kith_cli *c, char path[KITH_PATH_MAX]);
/* Returns whether this host has a renewer, and sets its id. With `is_orphaned`, it also gives kithd
 * the renewer's delegations, and asks whether kithd has stopped trusting the parent. */
bool kith_renewer_installed(const struct kith_cli *c, struct kith_mid *id, bool *is_orphaned);
/* Calls `renew` with the file of --install, once that is installed. Otherwise calls it with the
 * file of --authority, or with the renewer and each pool in that or the default directory.
 * `widened` compares an installed file with the one that it replaced. */
typedef enum kith_exit (*kith_renewer_f)(struct kith_cli *c, const struct kith_args *a,
					 struct kith_signer *s, kith_limit_set widened);
enum kith_exit kith_renewer_each(struct kith_cli *c, const struct kith_args *a,
				 kith_renewer_f renew);

#endif
