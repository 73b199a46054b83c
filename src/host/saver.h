/* SPDX-License-Identifier: ISC */
/*
 * host/saver.h: the one thread that writes to the state directory, since fsync() on a busy disk
 * takes seconds and the protocol must not stand still meanwhile. A job is handed over, written, and
 * its end told in the loop. Of each kind one waits at most: a newer epoch and newer services replace it,
 * more entries of what is kept are added to it.
 */
#ifndef KITH_HOST_SAVER_H
#define KITH_HOST_SAVER_H

#include "base/list.h"
#include "files/kept.h"

struct kith_saver;

enum kith_save { KITH_SAVE_EPOCH, KITH_SAVE_SERVICES, KITH_SAVE_KEPT, KITH_SAVE_COUNT };

/* A job ended; text: its sentences, "" when all went well. Called in the loop. */
typedef void (*kith_saved_f)(void *ctx, enum kith_save what, uint64_t token,
			     enum kith_file_result result, const char *text);

/* dir and mid are copied. NULL: no memory, descriptor or thread. */
struct kith_saver *kith_saver_new(const char *dir, const struct kith_mid *mid, kith_saved_f on_saved,
				  void *ctx);
/* The descriptor is readable when a job has ended. kith_saver_collect() then calls on_saved. */
int kith_saver_fd(const struct kith_saver *s);
void kith_saver_collect(struct kith_saver *s);
/* Finishes what waits, tells nobody, and ends the thread. */
void kith_saver_free(struct kith_saver **s);

void kith_saver_epoch(struct kith_saver *s, uint32_t epoch, uint64_t token);
/* All entries of what is offered. They are moved, b is empty after. */
void kith_saver_services(struct kith_saver *s, struct kith_kept_batch *b, uint64_t token);
/* Adds entries to those of the last kith_saver_services(), and empties b. Returns false, and changes
 * nothing, without such a call or without memory. */
bool kith_saver_add_services(struct kith_saver *s, struct kith_kept_batch *b, uint64_t token);
/* Entries to add to what is kept, or, whole, to replace it with. They are moved, b is empty after;
 * without memory they are lost, which on_saved tells as KITH_FILE_OS. */
void kith_saver_kept(struct kith_saver *s, struct kith_kept_batch *b, bool whole, uint64_t token);

/* Other disk work. `work` runs in the thread, after all earlier jobs above; then `done` in the loop. */
struct kith_saver_task {
	struct kith_link link;
	void (*work)(void *ctx), (*done)(void *ctx);
	void *ctx;
};
/* Borrows the task until it calls `done`, which may be NULL. */
void kith_saver_run(struct kith_saver *s, struct kith_saver_task *task);

#endif
