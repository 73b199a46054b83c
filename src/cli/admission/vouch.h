/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/vouch.h: what authorities say of each other, signed here: that one lets another key, or
 * a ticket, admit hosts inside a scope, and that one counts no more. An authority's file holds how it
 * is vouched for itself; what it admits gets that along, so a new host is believed wherever it joins.
 */
#ifndef KITH_CLI_VOUCH_H
#define KITH_CLI_VOUCH_H

#include "cli/admission/admit.h"
#include "client/reply.h"

/* --name, --zone, --service and --external into a scope that lasts `seconds` from now, inside that of who
 * gives it: what no flag says is as there. CONFIG: a flag says more. */
enum kith_exit kith_vouch_scope(struct kith_cli *c, const struct kith_args *a,
				const struct kith_authority_file *authority, int64_t seconds,
				struct kith_vouching *v);
/* Returns the rights that --no-events, --no-queries and --no-services withhold. */
uint8_t kith_vouch_withheld(const struct kith_args *a);
/* USAGE: --no-services is given with a flag that allows services. */
enum kith_exit kith_vouch_check_flags(struct kith_cli *c, const struct kith_args *a);
/* Returns the authority's own scope; that of a root authority allows everything. */
struct kith_vouching kith_vouch_own_scope(const struct kith_authority_file *authority);
/* A renewer is a delegate without any flag: it may neither delegate nor revoke, and is no ticket. */
bool kith_vouch_is_renewer_file(const struct kith_authority_file *authority);
bool kith_vouch_is_pool_file(const struct kith_authority_file *authority);
/* Returns whether a ticket signed the file's certificate, or the file is a ticket. */
bool kith_vouch_is_of_ticket(const struct kith_idfile *f);
/* The flag by which `v` says more than one with the scope `own` may; NULL: by none. */
const char *kith_vouch_excess(const struct kith_vouching *own, const struct kith_vouching *v);
/* Returns false if no kithd answers. */
bool kith_vouch_is_retired(const struct kith_cli *c, const struct kith_mid *id);
enum kith_exit kith_vouch_refuse_retired(struct kith_cli *c, const struct kith_mid *id);
/* REFUSED: the kithd here, if there is one, knows that the authority with that key is retired. */
enum kith_exit kith_vouch_check_retired(struct kith_cli *c, const uint8_t key[KITH_KEY_LEN]);
/* Members ignore a delegation that ends before the last one to its key, here at former_until_s. Moves the
 * end of *v there if only the signer's own end has cut it short, and otherwise fails with REFUSED. */
enum kith_exit kith_vouch_check_end(struct kith_cli *c, const struct kith_authority_file *authority,
				    struct kith_vouching *v, uint32_t former_until_s);
/* Signs it, unless the signer is retired. `f` gets whom hosts are configured with, and the authority's own
 * path with this at its end. `former_s` is the date of its last delegation to that key, or 0: this one
 * counts as the later, also within a second. `renewer` (may be NULL) names a renewer in the signing log. */
enum kith_exit kith_vouch_sign(struct kith_cli *c, const struct kith_authority_file *authority,
			       const struct kith_vouching *v, uint32_t former_s,
			       const char *renewer, struct kith_idfile *f);
/* Signs a record of this authority, all but whose owner and signature are there. */
enum kith_exit kith_vouch_sign_record(struct kith_cli *c, const struct kith_authority_file *authority,
				      uint8_t *record, size_t len);
/* Tells the kithd here: its answer is the result. Hosts that are admitted with it bring it along, too. */
enum kith_exit kith_vouch_tell(struct kith_cli *c, const struct kith_vouching_line *line);
/* The same where there need not be a kithd. Prints a refusal, and fails only if kithd may have
 * accepted the delegation without storing it. */
enum kith_exit kith_vouch_try_to_tell(struct kith_cli *c, const struct kith_vouching_line *line,
				      bool *is_told);

/* Whom hosts admitted by this authority are configured with, and how it is vouched for, into their file. */
void kith_vouch_path(const struct kith_authority_file *authority, const uint8_t key[KITH_KEY_LEN],
		     struct kith_idfile *f);
bool kith_vouch_read(const struct kith_vouching_line *line, struct kith_vouching *v);
/* Returns the latest end, in unix seconds, of a certificate that is signed now within this scope. */
int64_t kith_vouch_end_s(const struct kith_vouching *v);
/* Makes a certificate end by `until`, and within `hours` unless that is 0. */
void kith_vouch_shorten(struct kith_certificate *cert, uint32_t until, uint16_t hours);
/* Makes a certificate end when its authority may let it, and judges it by all scopes; CONFIG if it says
 * more than one of them may. */
enum kith_exit kith_vouch_narrow(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_certificate *cert);

/* kith.authorities, with the revocations that `by`, an id in hex, has signed; NULL: none. */
enum kith_exit kith_vouch_ask(struct kith_cli *c, const char *by, struct kith_reply *r);
/* The one with this id in hex; no value if there is none. Where several vouch for it, or did, it is as the
 * one says who counts. */
struct kith_value kith_vouch_find(struct kith_reply *r, const char *id);
/* Checks that kithd accepts this authority, unless it is the member's issuer (in hex, "" if unknown). */
enum kith_exit kith_vouch_check(struct kith_cli *c, const struct kith_authority_file *authority,
				const char *name, const char *issuer);
/* Warns on standard error, even with --quiet or --json, that a certificate of an authority takes
 * a host out of its ticket. `ticket` is the ticket's id in hex. */
void kith_vouch_warn_leaves_ticket(struct kith_cli *c, const char *name,
				   const uint8_t identity[KITH_KEY_LEN], const char *ticket);

#endif
