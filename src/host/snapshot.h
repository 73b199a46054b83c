/* SPDX-License-Identifier: ISC */
/*
 * host/snapshot.h: restores a node's members and services, and decides when to save them.
 *
 * Changes are appended to the file `kept`, which is rewritten when half of it is obsolete.
 * The saver's thread does the writing.
 */
#ifndef KITH_HOST_SNAPSHOT_H
#define KITH_HOST_SNAPSHOT_H

#include "files/state.h"
#include "host/saver.h"
#include <kith/kith.h>

struct kith_snapshot {
	struct kith_node *node;		   /* borrowed */
	struct kith_saver *saver;	   /* borrowed */
	kith_us due;			   /* when to call kith_snapshot_step() */
	bool is_lost;			   /* the next save must rewrite the file */
	uint64_t stored_ticket;		   /* of the last successful write */
	enum kith_file_result read_result; /* an unread file is never written */

	size_t size, live;  /* bytes in the file; bytes that were current at its last rewrite */
	kith_us saved, gap; /* the last write; the least time until the next */
	struct kith_kept_batch batch; /* owned; the save in progress */
	bool is_saving, is_whole;     /* a whole save replaces the file */
	bool is_alone;		      /* the last save had no running peer */
	uint64_t ticket;	      /* of the last save */
	uint64_t trust_digest;	      /* when it was last compared */
};

/* Initialises *s and loads the file into a node that has not started. Reports damage in r. Returns
 * the number of entries that the node refused. */
uint32_t kith_snapshot_restore(struct kith_snapshot *s, struct kith_node *node,
			       struct kith_saver *saver, const struct kith_state *state,
			       struct kith_report *r);
/* Schedules a save: in a second, or up to a minute after the last one. The first running peer is saved
 * at once, because a host that believes it is alone confirms changes that have reached nobody. */
void kith_snapshot_changed(struct kith_snapshot *s);
/* Schedules a save at once if the node has a new revocation or delegation, because the member that
 * sent it may not return after a power cut. Call it after each input. */
void kith_snapshot_follow_trust(struct kith_snapshot *s);
/* A write has ended. After a failure, the next save rewrites the file. */
void kith_snapshot_saved(struct kith_snapshot *s, uint64_t ticket, bool is_stored);
/* Does about a millisecond of the save that is due. */
void kith_snapshot_step(struct kith_snapshot *s);
/* Passes all changes to the saver. Returns the token of the job that completes the file,
 * or 0 if all is on disk. */
uint64_t kith_snapshot_save(struct kith_snapshot *s);

#endif
