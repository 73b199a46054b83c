/* SPDX-License-Identifier: ISC */
/*
 * Persists which members arrived under a name that another member had (kith_directory_place()). An
 * entry is a member's id and its place, a u32. Each write replaces the whole file.
 */
#ifndef KITH_DAEMON_NAME_FILE_H
#define KITH_DAEMON_NAME_FILE_H

#include "daemon/stored.h"

struct kith_name_file {
	struct kith_stored file;
	uint64_t changes; /* the directory's names.changes at the last write */
};

/* Call it after the node's snapshot is restored. */
void kith_name_file_restore(struct kith_daemon *d);
/* Starts a write if a place has changed; once in each turn of the loop. */
void kith_name_file_turn(struct kith_daemon *d);

#endif
