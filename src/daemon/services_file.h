/* SPDX-License-Identifier: ISC */
/*
 * daemon/services_file.h: tells a complete file `services` from one that has lost entries.
 *
 * Each whole write begins with the entry {"entries": N}, which counts the entries that follow.
 * Older releases read it as an empty entry of the host. Registrations are appended behind those N,
 * and only an appended entry can be unfinished without a loss.
 *
 * The file `has-services` shows that `services` should exist. Its entry is the last epoch in which
 * `services` had a count. Every start raises the epoch, so the entry lapses once an older release,
 * which writes no count, has run.
 */
#ifndef KITH_DAEMON_SERVICES_FILE_H
#define KITH_DAEMON_SERVICES_FILE_H

#include "daemon/stored.h"

struct kith_services_file {
	struct kith_stored mark;
	bool exists, has_count;
	bool is_marked;	       /* `has-services` is on disk, or on its way there */
	uint32_t marked_epoch; /* its entry; 0: none */
	uint32_t epoch;	       /* the one on disk */
};

/* Like kith_kept_read(), without the count's entry. KITH_FILE_BAD: stored entries are lost. */
enum kith_file_result kith_services_file_read(struct kith_daemon *d, struct kith_kept_log *log,
					      struct kith_report *r);
/* Fills an empty batch for a whole write. Returns false without memory. */
bool kith_services_file_collect(const struct kith_daemon *d, struct kith_kept_batch *batch);
/* Brings `has-services` up to date. Call it after a change of `exists`, `has_count` or `epoch`. */
void kith_services_file_mark(struct kith_daemon *d);

#endif
