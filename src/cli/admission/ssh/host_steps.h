/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/ssh/host_steps.h: the steps of `kith admit --ssh` that run on the admitted host.
 *
 *	step      request                  reply
 *	describe  nonce                    key, proof; of a member also cluster, certificate,
 *	                                   vouchings and revoked
 *	install   file, first, keeps_keys  restarted
 *	start                              started
 *	mend      file, drops_seeds        keys, seeds (each true if it changed), alone
 *	renewer   file, or nothing         id and orphaned, for a renewer; kithd learns of it
 */
#ifndef KITH_CLI_HOST_STEPS_H
#define KITH_CLI_HOST_STEPS_H

#include "cli/common/answer.h"

/* A host signs the workstation's nonce under this label, which no message of the cluster has. */
#define KITH_LABEL_ADMISSION "kth.admit2"

/* Adds the step's keys to the reply, and records a failure in c. */
void kith_target_run(struct kith_cli *c, const char *step, struct kith_reply *request,
		     struct kith_writer *reply);

#endif
