/* SPDX-License-Identifier: ISC */
/* cli/rpc/owners.h: the hosts that have the instances of a name, as one kithd lists them. */
#ifndef KITH_CLI_OWNERS_H
#define KITH_CLI_OWNERS_H

#include "cli/rpc/choice.h"
#include "cli/rpc/pages.h"

struct kith_owner_host {
	const char *node, *node_id;
	const char **ids; /* owned; at least one */
	size_t id_count;
	bool is_self, is_down;
};

struct kith_owner_list {
	struct kith_pages own, checked; /* they hold the texts */
	struct kith_owner_host *all;	/* owned; by name */
	size_t count;
};

/* The usable instances of the name. */
struct kith_usable {
	size_t chosen;
	size_t spare; /* the others, unless they are doubtful or only fail open */
};

/* Finds the instances of the operand that match --where. Hosts that are gone on purpose do not count.
 * Finish *o in any case. */
enum kith_exit kith_owners_find(struct kith_cli *c, const struct kith_args *a,
				struct kith_owner_list *o);
void kith_owners_fini(struct kith_owner_list *o);
/* Asks kithd again. */
enum kith_exit kith_owners_count_usable(struct kith_cli *c, const struct kith_args *a,
					const struct kith_owner_list *o,
					struct kith_usable *usable);

#endif
