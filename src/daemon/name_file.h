/* SPDX-License-Identifier: ISC */
/*
 * Persists which members arrived under a name that another member had (kith_directory_place()). An
 * entry is a member's id and its place, a u32. Each write replaces the whole file.
 */
#ifndef KITH_DAEMON_NAME_FILE_H
#define KITH_DAEMON_NAME_FILE_H

#include "host/saver.h"

struct kith_daemon;

struct kith_name_file {
	struct kith_saver_task task;
	struct kith_kept_batch batch; /* the saver's thread owns it and is_on_disk during a write */
	bool is_on_disk;
	uint64_t writing, written; /* the directory's names.changes */
	kith_us due;		   /* of the next write; KITH_NEVER while one runs */
};

/* Call it after the node's snapshot is restored. */
void kith_name_file_restore(struct kith_daemon *d);
/* Starts a write if a place has changed; once in each turn of the loop. */
void kith_name_file_turn(struct kith_daemon *d);

#endif
