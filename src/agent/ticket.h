/* SPDX-License-Identifier: ISC */
/* agent/ticket.h: turns a ticket into the member's identity file, as `kith join` does. */
#ifndef KITH_AGENT_TICKET_H
#define KITH_AGENT_TICKET_H

#include "files/state.h"

/* Replaces the ticket *f with an identity file for the member of the state directory, or for a new
 * identity, and returns 1. It writes no file. A NULL name keeps or generates the name.
 * Returns 0 if the installed file is to stay, with a message in r unless it is of this ticket.
 * A negative error always has a message. */
KITH_MUST_USE int kith_agent_ticket_use(struct kith_idfile *f, const char *name,
					const struct kith_state *state, struct kith_report *r);
/* Returns the public error for a file's result. */
int kith_agent_file_error(enum kith_file_result result);
/* The same with a new identity, if the directory came from another machine and the ticket is still
 * valid; otherwise returns 0. It sets the former identity aside, so the member must not be running.
 */
KITH_MUST_USE int kith_agent_ticket_use_on_copy(struct kith_idfile *f, const char *name,
						const struct kith_state *state,
						struct kith_report *r);

#endif
