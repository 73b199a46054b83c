/* SPDX-License-Identifier: ISC */
#include "daemon/name_file.h"

#include "base/cur.h"
#include "daemon/daemon.h"
#include "host/clock.h"

#include <string.h>

enum { ENTRY_LEN = sizeof(struct kith_mid) + sizeof(uint32_t) };
#define RETRY (10 * KITH_SECOND)

static const char first_line[] = "kith-names 1\n";

static void work(void *daemon)
{
	struct kith_daemon *d = daemon;
	struct kith_name_file *f = &d->name_file;
	struct kith_report r = {0};
	char path[KITH_PATH_MAX];

	kith_state_path(&d->state, KITH_STATE_NAMES, path);
	f->is_on_disk = kith_kept_write(path, first_line, &f->batch, &r) == KITH_FILE_OK;
	kith_kept_batch_free(&f->batch);
	kith_report_clear(&r);
}

static void done(void *daemon)
{
	struct kith_name_file *f = &((struct kith_daemon *)daemon)->name_file;

	if (f->is_on_disk)
		f->written = f->writing;
	f->due = f->is_on_disk ? 0 : kith_clock_now() + RETRY;
}

static bool add(struct kith_kept_batch *batch, const struct kith_member *m)
{
	uint8_t entry[ENTRY_LEN];

	memcpy(entry, &m->mid, sizeof(m->mid));
	kith_put_u32(entry + sizeof(m->mid), kith_directory_place(m));
	return kith_kept_add(batch, (struct kith_bytes){entry, sizeof(entry)});
}

void kith_name_file_turn(struct kith_daemon *d)
{
	const struct kith_directory *directory = &d->directory;
	struct kith_name_file *f = &d->name_file;

	/* Until the local node is listed, a write would lose its place. */
	if (f->due == KITH_NEVER || f->written == directory->names.changes ||
	    directory->self == NULL || kith_clock_now() < f->due)
		return;
	for (uint32_t i = 0; i < directory->member_count; i++) {
		const struct kith_member *m = kith_directory_by_id(directory, i);

		if (kith_directory_place(m) > 0 && !add(&f->batch, m)) {
			kith_kept_batch_free(&f->batch);
			return;
		}
	}
	f->writing = directory->names.changes;
	f->due = KITH_NEVER;
	f->task = (struct kith_saver_task){.work = work, .done = done, .ctx = d};
	kith_saver_run(d->saver, &f->task);
}

void kith_name_file_restore(struct kith_daemon *d)
{
	struct kith_report r = {0};
	struct kith_kept_log log;
	char path[KITH_PATH_MAX];
	struct kith_mid mid;

	(void)!kith_directory_restore(&d->directory); /* without memory, the serials decide */
	kith_state_path(&d->state, KITH_STATE_NAMES, path);
	if (kith_kept_read(path, first_line, &log, &r) == KITH_FILE_ABSENT)
		return;
	for (size_t i = 0; i < log.count; i++) {
		if (log.entries[i].len < ENTRY_LEN) {
			kith_report_add(&r, path, 0, "cannot restore entry %zu", i + 1);
			continue;
		}
		memcpy(&mid, log.entries[i].p, sizeof(mid));
		kith_directory_restore_place(&d->directory, &mid,
					     kith_get_u32(log.entries[i].p + sizeof(mid)));
	}
	if (r.count > 0)
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", kith_report_text(&r)));
	kith_report_clear(&r);
	kith_kept_log_free(&log);
}
