/* SPDX-License-Identifier: ISC */
/*
 * Persists the history of members' names. Each write replaces a whole file.
 *
 *	names     the members that arrived under a name in use: an id, and its place as a u32
 *	admitted  directory/admitted.h: an id, and a name with its NUL
 */
#ifndef KITH_DAEMON_NAME_FILE_H
#define KITH_DAEMON_NAME_FILE_H

#include "daemon/stored.h"

struct kith_name_file {
	struct kith_stored file, admitted_file;
	uint64_t changes; /* the directory's names.changes at the last write */
	uint64_t admitted_changes;
	kith_us admitted_due;
};

/* Call it after the node's snapshot is restored. */
enum kith_file_result kith_name_file_restore(struct kith_daemon *d, struct kith_report *r);
/* Starts a write if a place or a name has changed; once in each turn of the loop. */
void kith_name_file_turn(struct kith_daemon *d);

#endif
