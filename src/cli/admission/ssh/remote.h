/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/ssh/remote.h: the workstation's part of `kith admit --ssh`. It verifies what the
 * host has, and signs what the host lacks. The host finishes each step (host_steps.h) even if the
 * connection ends, so a repetition continues an interrupted run.
 */
#ifndef KITH_CLI_REMOTE_H
#define KITH_CLI_REMOTE_H

#include "cli/admission/signer/signer.h"

/* Admits the host of --ssh as *m, and sets m->identity. The signer's view then comes from that
 * host's kithd. `listed` is the certificate that kithd lists under that name, or NULL. */
enum kith_exit kith_remote_admit(struct kith_cli *c, const struct kith_args *a,
				 struct kith_signer *signer, const struct kith_certificate *listed,
				 struct kith_admit *m);

#endif
