/* SPDX-License-Identifier: ISC */
/*
 * host/rotation.h: stores rotated cluster keys, in the saver's thread.
 *
 * The snapshot comes first, because it holds the revocations. The state file `rotation` then
 * commits the step. The identity file follows if it is writable, so that it loses the former key,
 * and the member can start from it if the state file is lost.
 */
#ifndef KITH_HOST_ROTATION_H
#define KITH_HOST_ROTATION_H

#include "host/snapshot.h"
#include <kith/rotation.h>

/* The owner sets the first four fields, which are borrowed, and zeroes the rest. */
struct kith_rotation_store {
	struct kith_snapshot *snapshot; /* with the node and the saver */
	const struct kith_state *state;
	void (*on_done)(void *ctx, const char *why); /* `why` is NULL if the keys are on disk */
	void *ctx;
	uint32_t revision; /* the last that needs no further write */
	bool is_restored;  /* the next write only completes one that a crash may have interrupted */
	uint32_t tried_revision;
	kith_us retry_at;		   /* of that revision; the first retry does not wait */
	struct kith_rotation_write *write; /* owned; in progress, or NULL */
};

/* Loads the file, after the snapshot. After KITH_FILE_BAD the node can still start. */
enum kith_file_result kith_rotation_store_restore(struct kith_rotation_store *s,
						  struct kith_report *r);
/* Starts a write if one is due. Call it in each turn of the loop; `path` names the identity file. */
void kith_rotation_store_turn(struct kith_rotation_store *s, const char *path);
/* Call it after the saver has ended. */
void kith_rotation_store_fini(struct kith_rotation_store *s);

#endif
