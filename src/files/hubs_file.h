/* SPDX-License-Identifier: ISC */
/*
 * files/hubs_file.h: the state file `hubs`.
 *
 *	version = 1
 *	newest = BASE64		the newest signed list that the member knows
 *	proven = BASE64		the last list of which a hub has answered; absent before that
 */
#ifndef KITH_FILES_HUBS_FILE_H
#define KITH_FILES_HUBS_FILE_H

#include "base/hub_list.h"
#include "files/state.h"

struct kith_hubs_file {
	struct kith_hub_list newest, proven;
};

/* Both leave *f empty after a failure. Neither verifies a signature. */
enum kith_file_result kith_hubs_file_parse(const char *path, const char *text, size_t len,
					   struct kith_hubs_file *f, struct kith_report *r);
enum kith_file_result kith_hubs_file_read(const struct kith_state *state, struct kith_hubs_file *f,
					  struct kith_report *r);
enum kith_file_result kith_hubs_file_write(const struct kith_state *state,
					   const struct kith_hubs_file *f, struct kith_report *r);

#endif
