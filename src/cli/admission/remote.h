/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/remote.h: `kith admit --ssh`. The host describes itself, and then gets each thing
 * that it lacks: a certificate, a running kithd, a renewer. Every step is atomic on the host, so a
 * repetition continues an interrupted run.
 */
#ifndef KITH_CLI_REMOTE_H
#define KITH_CLI_REMOTE_H

#include "cli/admission/install.h"

/* On the host: prints its public key, its cluster and its renewer's id, with "-" for an absent one,
 * and a proof that it holds the key. `seed` is its valid identity. */
enum kith_exit kith_remote_describe(struct kith_cli *c, const struct kith_install *in,
				    const uint8_t seed[KITH_KEY_LEN]);
/* On the workstation: admits the host at `login` as *m, and sets m->identity. */
enum kith_exit kith_remote_admit(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_admit *m, const char *login, bool wants_renewer);

#endif
