/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/file/passphrase.h: the authority's file under a passphrase: who finds the file admits
 * nobody. The words come from the terminal, or from the first line of the file that --passphrase names;
 * never from the command line or the environment, which other users see.
 */
#ifndef KITH_CLI_PASSPHRASE_H
#define KITH_CLI_PASSPHRASE_H

#include "cli/common/cli.h"
#include "files/authority.h"

/* Opens what was read from `path`: asks if it is sealed. CONFIG: it is not the right passphrase. */
enum kith_exit kith_passphrase_open(struct kith_cli *c, const char *path,
				    struct kith_authority_file *f);
/* Whether somebody is there to ask for a new one. */
bool kith_passphrase_may_ask(void);
/* Seals an authority that has its seed, before it is written to `path`, with a new passphrase: the
 * first line of the file `from`, or asked for if that is NULL. With nobody to ask, or none for an
 * answer, it stays open. */
enum kith_exit kith_passphrase_seal(struct kith_cli *c, const char *path, const char *from,
				    struct kith_authority_file *f);

#endif
