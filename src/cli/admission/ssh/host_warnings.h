/* SPDX-License-Identifier: ISC */
/* cli/admission/ssh/host_warnings.h: names the work that remains after a host's admission. */
#ifndef KITH_CLI_HOST_WARNINGS_H
#define KITH_CLI_HOST_WARNINGS_H

#include "cli/admission/signer/chain.h"

/* Names each root in `known`, the host's answer to kith.authorities, that is outside the chain. */
void kith_host_warn_of_roots(struct kith_cli *c, const char *name, struct kith_reply *known,
			     const struct kith_chain *chain);
void kith_host_warn_of_namesakes(struct kith_cli *c, const char *name, const char *host_id);

#endif
