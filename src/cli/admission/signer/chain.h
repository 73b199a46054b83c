/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/signer/chain.h: the cluster's delegations, verified against the anchors of an
 * authority file.
 *
 * The host behind the socket is not trusted, so a command signs nothing on the strength of kithd's
 * answer alone. Any delegate that may delegate can also sign a delegation for a key that is not its
 * own. A key can therefore have several parents, and each question here considers all of them.
 */
#ifndef KITH_CLI_CHAIN_H
#define KITH_CLI_CHAIN_H

#include "cli/admission/log/log_index.h"
#include "cli/admission/signer/calls.h"
#include "cli/admission/signer/delivery.h"
#include "client/reply.h"

#include <string.h>

/* A delegation, or an anchor of the file. */
struct kith_delegation {
	struct kith_mid id, by;
	struct kith_mid heir; /* of a retired authority; zero for none */
	struct kith_vouching scope;
	uint64_t signed_s; /* its seq: the unix second of signing, or one above its predecessor's */
	bool is_anchor, is_retired;
	bool is_outdated; /* the signing log has a later one; see kith_chain_apply_log() */
};

/* kithd lists at most 272, and an heir repeats at most 128. */
enum { KITH_CHAIN_MAX = 448 };

struct kith_chain {
	struct kith_cid cid;
	struct kith_mid own;	   /* the file's authority */
	struct kith_mid principal; /* the same, or for a renewer its parent or that parent's heir */
	bool is_pool;		   /* the file is a pool's */
	size_t count;
	struct kith_delegation all[KITH_CHAIN_MAX];
};

static inline bool kith_same_id(const struct kith_mid *a, const struct kith_mid *b)
{
	return memcmp(a->b, b->b, sizeof(a->b)) == 0;
}

/* The delegations from a key upwards. The path is complete if its last entry is an anchor. */
struct kith_chain_path {
	const struct kith_delegation *all[KITH_VOUCHINGS_MAX + 1];
	size_t count;
};

/* Reads a delegation without checking its signature. */
bool kith_delegation_read(const struct kith_vouching_line *line, struct kith_delegation *d);
/* Returns whether members prefer `a` to `b`: it lasts longer, or as long and is signed later. */
bool kith_delegation_beats(const struct kith_delegation *a, const struct kith_delegation *b);
bool kith_delegation_is_renewer_of(const struct kith_delegation *d, const struct kith_mid *parent);

/* Reads an answer to kith.authorities, which may be empty, and drops what does not verify. */
enum kith_exit kith_chain_read(struct kith_cli *c, const struct kith_authority_file *file,
			       struct kith_reply *r, struct kith_chain *chain);
/* Adds a delegation that a known key has signed, unless the chain has one between the same two. */
void kith_chain_add(struct kith_chain *chain, const struct kith_vouching_line *line);
/* Retires the authorities that the signing log has retired or revoked, in case kithd conceals that.
 * `except` may be NULL. Also marks the outdated delegations of the file's authority. */
void kith_chain_apply_log(struct kith_chain *chain, const struct kith_signed *log,
			  const struct kith_mid *except);
/* Adds a delegation that is about to be signed, or replaces the scope of the existing one. */
void kith_chain_delegate(struct kith_chain *chain, const struct kith_mid *by,
			 const struct kith_vouching *scope);
/* Applies a retirement that the file's authority is about to sign. */
void kith_chain_retire(struct kith_chain *chain, const struct kith_revocation *what);

/* Returns the delegation from `by` to `id`, or NULL. */
const struct kith_delegation *kith_chain_find(const struct kith_chain *chain,
					      const struct kith_mid *by, const struct kith_mid *id);
/* Calls `visit` with each valid path up from `id`, complete or not, until that returns true. */
typedef bool (*kith_chain_path_f)(void *ctx, const struct kith_chain_path *path);
bool kith_chain_walk(const struct kith_chain *chain, const struct kith_mid *id,
		     kith_chain_path_f visit, void *ctx);
/* Returns whether the path is complete, and each of its scopes allows the certificate. */
bool kith_chain_path_allows(const struct kith_chain_path *path,
			    const struct kith_certificate *cert);
/* Returns whether `above` is `id` or on one of its valid paths. NULL stands for any anchor. */
bool kith_chain_is_above(const struct kith_chain *chain, const struct kith_mid *above,
			 const struct kith_mid *id);
/* Returns whether `id` is an anchor, or in an anchor's line of heirs. It may be retired. */
bool kith_chain_is_first_or_heir(const struct kith_chain *chain, struct kith_mid id);
/* Returns whether a valid path allows the certificate. Checks no signature. */
bool kith_chain_allows(const struct kith_chain *chain, const struct kith_certificate *cert);
/* Returns whether the principal issued the certificate, or its renewer, or a pool's own ticket. */
bool kith_chain_is_own(const struct kith_chain *chain, const struct kith_certificate *cert);
bool kith_chain_is_of_ticket(const struct kith_chain *chain, const struct kith_certificate *cert);
/* Checks the signature and the path of a listed certificate. REFUSED: it does not verify. */
enum kith_exit kith_chain_verify(struct kith_cli *c, const struct kith_chain *chain,
				 const struct kith_listed *m);

#endif
