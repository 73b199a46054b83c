/* SPDX-License-Identifier: ISC */
/*
 * cli/admission/current_scope.h: compares a delegate's file with the delegations of a member. A
 * copy of that file keeps its scope when the parent narrows it, and would sign what the cluster
 * refuses.
 */
#ifndef KITH_CLI_CURRENT_SCOPE_H
#define KITH_CLI_CURRENT_SCOPE_H

#include "cli/admission/admit.h"

/* REFUSED: the file allows this host, but kithd has a later scope that does not. Succeeds if no
 * kithd of its cluster answers. */
enum kith_exit kith_current_scope_check(struct kith_cli *c, const struct kith_authority_file *f,
					const struct kith_admit *host);
/* The same for the rights and services of a delegation, such as a ticket. Fewer names or zones
 * leave it usable. */
enum kith_exit kith_current_scope_check_delegate(struct kith_cli *c,
						 const struct kith_authority_file *f,
						 const struct kith_vouching *scope);
/* Sets the host's until_max_s and hours_max, because an inherited key's file lacks the heir's
 * limits. A host without a name stands for all. */
enum kith_exit kith_current_scope_limit_dates(struct kith_cli *c,
					      const struct kith_authority_file *f,
					      struct kith_admit *host);
/* Narrows the ticket's dates, names and zone to kithd's later scope, because its hosts choose
 * theirs from them. REFUSED: the ticket asks for other ones. */
enum kith_exit kith_current_scope_fit_ticket(struct kith_cli *c,
					     const struct kith_authority_file *f,
					     struct kith_vouching *ticket);

#endif
