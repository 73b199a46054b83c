/* SPDX-License-Identifier: ISC */
/* cli/admission/ticket.h: turns a ticket into this host's identity file. */
#ifndef KITH_CLI_TICKET_H
#define KITH_CLI_TICKET_H

#include "cli/admission/admit.h"

/* Makes of a ticket the identity file of this host. `name`: what it is to be called, or NULL: the system's
 * name if the ticket allows it, else one made of the ticket's pattern. `identity`: the seed of what it has
 * been so far; NULL: the file brings a new one. */
enum kith_exit kith_ticket_use(struct kith_cli *c, const char *name, const uint8_t *identity,
			       struct kith_idfile *f);

#endif
