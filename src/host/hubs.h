/* SPDX-License-Identifier: ISC */
/*
 * host/hubs.h: gives the node its seeds, and in a partial mesh follows the signed list of hubs.
 *
 * - A first list converts a full mesh, and the stored list selects the partial mesh at each start.
 * - The list replaces the seeds of the identity file, but not the configured ones.
 * - directory/hub_rule.h decides how long the former hubs stay seeds.
 *
 * The saver's thread writes the state file `hubs`, which commits each change. The identity file
 * follows if it is writable, so that the member can start from it if the state file is lost.
 */
#ifndef KITH_HOST_HUBS_H
#define KITH_HOST_HUBS_H

#include "directory/hub_rule.h"
#include "files/hubs_file.h"
#include "host/saver.h"
#include "host/seeds.h"

enum kith_hubs_news {
	KITH_HUBS_NEW_LIST, /* the text has the seeds of the list */
	KITH_HUBS_ANSWERED, /* likewise */
	KITH_HUBS_WRITTEN   /* the text is NULL, or explains the failure */
};

/* Only the saver's thread uses this while a write is under way. */
struct kith_hubs_write {
	struct kith_saver_task task;
	struct kith_hubs_file file;
	bool is_stored, is_complete;
	char why[300];
};

/* The owner sets the first group, whose pointers are borrowed, and zeroes the rest. */
struct kith_hubs {
	struct kith_node *node;
	struct kith_seeder *seeder;
	struct kith_saver *saver;
	const struct kith_state *state;
	const char *join_path;
	void (*on_news)(void *ctx, enum kith_hubs_news news, const char *text);
	void *ctx;
	bool prefers_configured; /* these seeds come before the file's */

	struct kith_hubs_file lists;
	struct kith_seeds_list of_file, configured;
	char lingering[KITH_LINGERING_MAX][KITH_SEED_TEXT_MAX + 1];
	size_t lingering_count;
	bool keeps_former; /* a former hub is a seed, because the newest list is not proven */
	bool is_started, is_unstored, is_writing;
	kith_us due, write_due;
	struct kith_hubs_write write;
};

/* Loads the state file, after the snapshot. The member can start after any failure. */
void kith_hubs_restore(struct kith_hubs *h, struct kith_report *r);
/* Takes the identity file, at the start and after each change. Returns as kith_seeder_set(). */
size_t kith_hubs_set(struct kith_hubs *h, const struct kith_idfile *id,
		     const struct kith_seeds_list *configured);
/* Takes only the list of an identity file that has changed. */
void kith_hubs_offer(struct kith_hubs *h, const struct kith_idfile *id);
/* Call it in every turn. A partial mesh has a turn in each period, so this needs no deadline. */
void kith_hubs_tick(struct kith_hubs *h);

/* Returns whether a member's files have signed hubs, which select the partial mesh unless a setting
 * chooses the mesh. The state file counts only with the list of a conversion, because it outlasts a
 * return to a full mesh. `state` may be NULL. */
bool kith_hubs_are_stored(const struct kith_idfile *id, const struct kith_state *state);
/* Adds the seeds and hubs of a member's files. `state` may be NULL. */
void kith_hubs_add_stored(struct kith_seeds_list *to, const struct kith_idfile *id,
			  const struct kith_state *state);

#endif
