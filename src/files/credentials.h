/* SPDX-License-Identifier: ISC */
/*
 * files/credentials.h: the only writer of a host's identity file and of the files that depend on
 * it. A caller opens, which locks and reads; then it edits a copy, stores that, and closes.
 *
 * One rename of the identity file commits a change. The member can start after every other step
 * too.
 */
#ifndef KITH_FILES_CREDENTIALS_H
#define KITH_FILES_CREDENTIALS_H

#include "files/state.h"

enum { KITH_CREDENTIALS_WAIT_MS = 5000 };

struct kith_credentials {
	const struct kith_state *state; /* borrowed; NULL while closed */
	int lock_fd;
	char path[KITH_PATH_MAX];
	struct kith_idfile file; /* as it was read, like `former` */
	/* The file old-keys: each key that the host has dropped or no longer sends with. */
	struct kith_former_keys former;
	/* The lock file's content, with which a repeated command finishes an interrupted one. */
	struct {
		char is_unconfirmed; /* the running member may not use the stored file yet */
		char dropped_id[8];  /* of the last cluster key that was dropped */
	} note;
};

/* A state file ends with its owner. All other files belong to the machine, and stay. */
enum kith_file_owner {
	KITH_OF_CERTIFICATE = 1 << 0,
	KITH_OF_IDENTITY = 1 << 1,
	KITH_OF_CLUSTER = 1 << 2,
};

/* Takes the lock, and reads `path`, or cluster.join if that is NULL. The caller may still store a
 * file after KITH_FILE_ABSENT and KITH_FILE_BAD. Close *c in any case. */
enum kith_file_result kith_credentials_open(struct kith_credentials *c, const struct kith_state *s,
					    const char *path, int64_t wait_ms,
					    struct kith_report *r);
void kith_credentials_close(struct kith_credentials *c);
/* Replaces the file, and records the keys that `f` gives up. */
enum kith_file_result kith_credentials_store(const struct kith_credentials *c,
					     const struct kith_idfile *f, struct kith_report *r);
/* Restores the file and the former keys as they were read. Returns false if it cannot. */
bool kith_credentials_undo(const struct kith_credentials *c);
/* Writes c->note, without a sync: a power cut restarts the member anyway. */
enum kith_file_result kith_credentials_note(const struct kith_credentials *c,
					    struct kith_report *r);
/* Stores `f`, and gives its identity, whose id is `mid`, a file of its own unless one exists. */
enum kith_file_result kith_credentials_install(const struct kith_credentials *c,
					       const struct kith_idfile *f,
					       const struct kith_mid *mid, struct kith_report *r);
/* Copies the stopped member `old` to the state directory `former`, and makes room for another. */
enum kith_file_result kith_credentials_set_aside(const struct kith_credentials *c,
						 const struct kith_idfile *old, const char *former,
						 struct kith_report *r);
/* Removes the files of one owner. */
enum kith_file_result kith_credentials_reset(const struct kith_credentials *c,
					     enum kith_file_owner owner, struct kith_report *r);

#endif
