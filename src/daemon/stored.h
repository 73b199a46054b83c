/* SPDX-License-Identifier: ISC */
/*
 * daemon/stored.h: a small state file that each write replaces whole, in the format of
 * files/kept.h.
 *
 * The saver's thread writes it. A failed write is logged, shows in the status as disk_failing, and
 * is repeated until it succeeds. Files with a writer of their own share that report.
 */
#ifndef KITH_DAEMON_STORED_H
#define KITH_DAEMON_STORED_H

#include "host/saver.h"
#include <ev.h>

struct kith_daemon;

struct kith_stored_kind {
	const char *name, *first_line;
	/* Optional. Adds the present entries. Returns false without memory. */
	bool (*fill)(struct kith_daemon *d, struct kith_kept_batch *batch);
	/* Optional. Follows each call of `fill`. */
	void (*on_written)(struct kith_daemon *d, bool is_on_disk);
	/* For kith_stored_restore(). Returns false for an unusable entry. */
	bool (*restore)(struct kith_daemon *d, struct kith_bytes entry);
};

/* Starts as all zeros. */
struct kith_stored {
	const struct kith_stored_kind *kind;
	struct kith_daemon *daemon;
	struct kith_saver_task task;
	ev_timer retry;
	bool is_writing, is_outdated, is_failing;
	/* The saver's thread owns these during a write. */
	struct kith_kept_batch batch;
	bool is_on_disk;
	char error[512];
};

/* Starts a write now, or after the one in progress. */
void kith_stored_save(struct kith_daemon *d, struct kith_stored *f,
		      const struct kith_stored_kind *kind);
/* Reads the file if it exists, and logs any damage. Fails, with the reason in `why`, only if the
 * file cannot be read; kithd must not start then, or it would replace a file that may be sound. */
[[nodiscard]] enum kith_file_result kith_stored_restore(struct kith_daemon *d,
							const struct kith_stored_kind *kind,
							struct kith_report *why);
/* Ends a read: moves its findings to `why` and returns `result` if the file is unread. Otherwise
 * it logs them and returns KITH_FILE_OK. */
[[nodiscard]] enum kith_file_result kith_stored_end_read(struct kith_daemon *d,
							 enum kith_file_result result,
							 struct kith_report *found,
							 struct kith_report *why);
/* Reports the end of a write, and updates the file's *is_failing. `error` is NULL after a success. */
void kith_stored_report(struct kith_daemon *d, const char *name, bool *is_failing,
			const char *error);

#endif
