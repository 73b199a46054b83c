/* SPDX-License-Identifier: ISC */
/* files/ticket_name.h: the names of members that join with a ticket. */
#ifndef KITH_FILES_TICKET_NAME_H
#define KITH_FILES_TICKET_NAME_H

#include <kith/trust.h>

/* Returns whether the name is valid and matches a pattern of the ticket's delegation. */
bool kith_ticket_allows(const char *name, const struct kith_vouching *v);
/* Makes a name from the first pattern, with eight digits of the member's id for its star. */
void kith_ticket_name(const struct kith_vouching *v, const struct kith_mid *mid,
		      char name[KITH_NAME_MAX + 1]);

#endif
