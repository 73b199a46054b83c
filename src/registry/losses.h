/* SPDX-License-Identifier: ISC */
/* registry/losses.h: names the ports, addresses and checks that a new definition drops. */
#ifndef KITH_QUERY_LOSSES_H
#define KITH_QUERY_LOSSES_H

#include "registry/definition.h"

struct kith_losses {
	char text[240]; /* zero it to start; it ends in "..." if it is cut */
};

/* Appends a clause such as "db: dropped port 5432" if `d` drops anything. `old` may be NULL. */
void kith_losses_add(struct kith_losses *losses, const struct kith_definition *old,
		     const struct kith_definition *d);

#endif
