/* SPDX-License-Identifier: ISC */
/*
 * cli/rpc/undo.h: builds the command line that undoes a change of several instances.
 *
 * Instances that were in the same state share a command. It repeats the operator's filter if that
 * selects exactly them, also after the change. Otherwise it lists their hosts and ids.
 */
#ifndef KITH_CLI_UNDO_H
#define KITH_CLI_UNDO_H

#include "cli/rpc/choice.h"

enum kith_undone { KITH_UNDONE_DRAIN, KITH_UNDONE_UNDRAIN, KITH_UNDONE_OVERRIDE };

/* The caller sets the first two, and zeroes the rest. */
struct kith_undo {
	enum kith_undone kind;
	const struct kith_args *args;
	bool is_partial; /* the filter selects more than has changed; the caller may set it too */
	bool lacks_memory;
	struct kith_undo_step *steps; /* owned */
	size_t count;
};

/* Adds the "instances" of a host's reply. `node` is borrowed, and NULL without --everywhere. */
void kith_undo_add(struct kith_undo *u, const char *node, struct kith_reply *r);
/* Frees the steps. Returns the line, which the caller frees; NULL if nothing has changed. */
char *kith_undo_finish(struct kith_undo *u, const struct kith_cli *c);
/* Prints the line, which may be NULL. */
void kith_undo_print(struct kith_cli *c, const char *line);
/* Prints the line for the reply of one host, unless the run is quiet. */
void kith_undo_say(struct kith_cli *c, enum kith_undone kind, const struct kith_args *a,
		   struct kith_reply *r);

#endif
