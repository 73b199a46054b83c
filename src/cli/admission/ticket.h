/* SPDX-License-Identifier: ISC */
/* cli/admission/ticket.h: turns a ticket into this host's identity file. */
#ifndef KITH_CLI_TICKET_H
#define KITH_CLI_TICKET_H

#include "cli/admission/install.h"

/* Makes of a ticket the identity file of this host. `name`: what it is to be called, or NULL: the system's
 * name if the ticket allows it, else one made of the ticket's pattern. `identity`: the seed of what it has
 * been so far; NULL: the file brings a new one. */
enum kith_exit kith_ticket_use(struct kith_cli *c, const char *name, const uint8_t *identity,
			       struct kith_idfile *f);
/* Moves the running member of a state directory to the ticket *f. It replaces the
 * failure of kith_install_open() with its own result, unless the member did not join with a ticket. */
enum kith_exit kith_ticket_roll_over(struct kith_cli *c, struct kith_install *in, const char *name,
				     struct kith_idfile *f);

#endif
