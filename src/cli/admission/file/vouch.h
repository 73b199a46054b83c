/* SPDX-License-Identifier: ISC */
/* cli/admission/file/vouch.h: reads the scope of a delegation from flags or a file, and compares scopes. */
#ifndef KITH_CLI_VOUCH_H
#define KITH_CLI_VOUCH_H

#include "cli/admission/file/admit.h"

/* --name, --zone, --service and --external into a scope that lasts `seconds` from now, inside that of who
 * gives it: what no flag says is as there. CONFIG: a flag says more. */
enum kith_exit kith_vouch_scope(struct kith_cli *c, const struct kith_args *a,
				const struct kith_authority_file *authority, int64_t seconds,
				struct kith_vouching *v);
/* Returns the rights that --no-events, --no-queries and --no-services withhold. */
uint8_t kith_vouch_withheld(const struct kith_args *a);
/* Returns the rights that --events and --queries grant. */
uint8_t kith_vouch_granted(const struct kith_args *a);
/* Events and queries start handlers on other hosts, so a ticket or a pool loses each of these rights
 * that is neither granted by its flag nor among the `inherited` rights of an existing pool. */
void kith_vouch_limit_sending(const struct kith_args *a, uint8_t inherited, struct kith_vouching *v);
/* USAGE: two flags contradict each other. */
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
/* Members ignore a delegation that ends before the last one to its key, here at former_until_s. Moves the
 * end of *v there if only the signer's own end has cut it short, and otherwise fails with REFUSED. */
enum kith_exit kith_vouch_check_end(struct kith_cli *c, const struct kith_authority_file *authority,
				    struct kith_vouching *v, uint32_t former_until_s);

bool kith_vouch_read(const struct kith_vouching_line *line, struct kith_vouching *v);
/* Returns the latest end, in unix seconds, of a certificate that is signed now within this scope. */
int64_t kith_vouch_end_s(const struct kith_vouching *v);
/* Makes a certificate end by `until`, and within `hours` unless that is 0. */
void kith_vouch_shorten(struct kith_certificate *cert, uint32_t until, uint16_t hours);
/* Makes a certificate end when its authority may let it, and judges it by all scopes; CONFIG if it says
 * more than one of them may. */
enum kith_exit kith_vouch_narrow(struct kith_cli *c, const struct kith_authority_file *authority,
				 struct kith_certificate *cert);

/* Warns on standard error, even with --quiet or --json, that a certificate of an authority takes
 * a host out of its ticket. `ticket` is the ticket's id in hex. */
void kith_vouch_warn_leaves_ticket(struct kith_cli *c, const char *name,
				   const uint8_t identity[KITH_KEY_LEN], const char *ticket);

#endif
