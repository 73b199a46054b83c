/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/signer.h: all that a command knows of a signing key: its file, its signing
 * log, and the authorities, revocations, cluster keys and hubs of one kithd. The log and the kithd
 * may be absent. Checks read this view, and ask kithd nothing.
 */
#ifndef KITH_CLI_SIGNER_H
#define KITH_CLI_SIGNER_H

#include "cli/admission/signer/chain.h"

/* A revocation as kithd reports it, without a signature. */
struct kith_reported {
	struct kith_mid by, target;
};

struct kith_signer {
	/* The caller sets these, and zeroes the rest. */
	const struct kith_authority_file *file; /* borrowed */
	const struct kith_admit *only; /* skip a log that mentions neither this host nor the key */
	bool needs_all_revocations;    /* not only those that count against this key's signatures */

	struct kith_signed log;
	struct kith_reply known;     /* kith.authorities; empty without a kithd */
	struct kith_failure silence; /* why `known` is empty */
	struct kith_chain chain;     /* as kithd has it */
	struct kith_chain current; /* with the file's later scopes, which a new host brings along */
	struct kith_hub_list hubs; /* of a partial mesh, verified; empty for a file without keys */
	struct kith_reported *revocations; /* owned */
	size_t revocation_count;
};

/* The value of `only` for a command that concerns no host. */
extern const struct kith_admit kith_signer_no_host;

/* Succeeds without a kithd, unless it `needs_kithd`. Close *s even after a failure. */
enum kith_exit kith_signer_open(struct kith_cli *c, struct kith_signer *s, bool needs_kithd);
/* Replaces kithd's part of the view, but keeps the known revocations. */
enum kith_exit kith_signer_ask(struct kith_cli *c, struct kith_signer *s, bool needs_kithd);
/* Records why no kithd has answered, if none has. */
enum kith_exit kith_signer_need_kithd(struct kith_cli *c, const struct kith_signer *s);
void kith_signer_close(struct kith_signer *s);

/* Returns whether kithd knows a key on the signer's path, and so belongs to its cluster. */
bool kith_signer_reaches_cluster(const struct kith_signer *s);
/* Returns the place of a cluster key in kithd's list, or -1. The first key sends. */
int kith_signer_key_place(const struct kith_signer *s, const uint8_t key[KITH_KEY_LEN]);
/* Returns whether `by` is `issuer`, above it, or outside the chain, such as the root that the
 * signer replaces. */
bool kith_signer_may_revoke(const struct kith_signer *s, const struct kith_mid *by,
			    const struct kith_mid *issuer);
/* Returns whether kithd reports a revocation of `target` from such a key. */
bool kith_signer_is_revoked(const struct kith_signer *s, const struct kith_mid *target,
			    const struct kith_mid *issuer);
/* NO: `name` has found this member only as a prefix of its id, or as a ticket's host, and the log
 * gives that name to another id. */
enum kith_exit kith_signer_check_name(struct kith_cli *c, const struct kith_signer *s,
				      const char *name, const struct kith_listed *m);

#endif
