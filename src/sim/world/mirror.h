/* SPDX-License-Identifier: ISC */
/*
 * sim/world/mirror.h: the invariant that a list built from service events equals the node's table.
 *
 * The mirror reads an instance again at each event, as a program would. It may lag behind only in the
 * new and changed instances of a failed or quarantined member, whose events wait for its return.
 */
#ifndef KITH_SIM_MIRROR_H
#define KITH_SIM_MIRROR_H

#include <kith/kith.h>

struct mirror_row;

/* All zero is an empty list. The functions end the program without memory. */
struct mirror {
	struct mirror_row *rows; /* owned hash */
};

void mirror_clear(struct mirror *m);
/* Replaces the list with the table. After a start, an agent omits the failed members' instances. */
void mirror_read(struct mirror *m, const struct kith_node *node, bool includes_failed);
void mirror_event(struct mirror *m, const struct kith_node *node, const struct kith_event *e);
/* Returns NULL if the list is right, or else its first error in `text`. Pass all events first. */
const char *mirror_compare(struct mirror *m, const struct kith_node *node, char *text, size_t size);

#endif
