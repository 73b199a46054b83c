/* SPDX-License-Identifier: ISC */
/* cli/admission/signer/hubs.h: compares the signed hubs of an authority file with the cluster's. */
#ifndef KITH_CLI_SIGNER_HUBS_H
#define KITH_CLI_SIGNER_HUBS_H

#include "cli/admission/signer/signer.h"

bool kith_signer_owns_hubs(const struct kith_signer *s, const struct kith_hub_list *l);
/* Returns the list in an answer to kith.hubs, or an empty one unless it is genuine and in force. */
struct kith_hub_list kith_signer_read_hubs(const struct kith_signer *s, struct kith_reply *r);
/* Returns the number of the file's list, or 0 if it has none, or that of a replaced authority. */
uint64_t kith_signer_filed_hubs_number(const struct kith_signer *s);
/* Warns, also with --quiet and --json, if the cluster has moved on to other hubs. */
void kith_signer_warn_of_older_hubs(const struct kith_cli *c, const struct kith_signer *s);

#endif
