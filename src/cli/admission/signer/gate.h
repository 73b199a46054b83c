/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/gate.h: signs certificates, delegations and revocations, and enters them in
 * the signing log. Before each signature, the gate checks in the signer's view that:
 *
 * - the signer and its path are in force, and the host is not revoked;
 * - the scope and the dates fit the file (else CONFIG) and the cluster's delegations;
 * - kithd accepts the cluster key, if the result gives that key away. Outdated hubs then get a
 *   warning.
 *
 * The other failures of these checks are REFUSED. tests/system/admission/gate.py tries them all.
 */
#ifndef KITH_CLI_GATE_H
#define KITH_CLI_GATE_H

#include "cli/admission/signer/signer.h"

struct kith_grant {
	/* The gate narrows the scope of a new ticket to the cluster's limits. */
	struct kith_vouching *scope;
	/* The date of the last delegation to that key, which this one must beat. */
	uint32_t former_s;
	const char *renewer; /* a renewer's name for the signing log, or NULL */
	bool is_inherited;   /* an heir repeats it as it is, and no file results */
};

/* Fills in *f but for its identity. `gives_keys`: the host will use the cluster keys of *f. */
enum kith_exit kith_gate_certify(struct kith_cli *c, const struct kith_signer *s,
				 const struct kith_admit *m, bool gives_keys,
				 struct kith_idfile *f);
/* The same without a view, for a root authority that this command has just created. */
enum kith_exit kith_gate_certify_founder(struct kith_cli *c, const struct kith_authority_file *root,
					 const struct kith_admit *m, struct kith_idfile *f);
/* Fills in *f without a certificate. The new delegation ends its path. */
enum kith_exit kith_gate_delegate(struct kith_cli *c, const struct kith_signer *s,
				  const struct kith_grant *g, struct kith_idfile *f);
/* Needs a kithd in the view. `action` is "revoked" or "retired". Writes the record in hex. */
enum kith_exit kith_gate_revoke(struct kith_cli *c, const struct kith_signer *s, const char *action,
				const struct kith_revocation *what, uint32_t until_s,
				char hex[2 * KITH_REVOCATION_HEIR_LEN + 1]);

/* Single checks, for the commands that give a key away without a signature. */
enum kith_exit kith_gate_check_retired(struct kith_cli *c, const struct kith_signer *s,
				       const struct kith_mid *id);
/* `present` is the certificate that the host has now, or NULL. */
enum kith_exit kith_gate_check_host(struct kith_cli *c, const struct kith_signer *s,
				    const struct kith_admit *m,
				    const struct kith_certificate *present);
enum kith_exit kith_gate_check_scope(struct kith_cli *c, const struct kith_signer *s,
				     const struct kith_certificate *cert);
enum kith_exit kith_gate_check_keys(struct kith_cli *c, const struct kith_signer *s);
enum kith_exit kith_gate_refuse_keys(struct kith_cli *c, const struct kith_authority_file *f);

#endif
