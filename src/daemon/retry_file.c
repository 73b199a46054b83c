/* SPDX-License-Identifier: ISC */
#include "daemon/retry_file.h"

#include "daemon/daemon.h"
#include "query/state/retries.h"

static const char first_line[] = "kith-retries 1\n";

static void work(void *daemon)
{
	struct kith_daemon *d = daemon;
	struct kith_retry_file *f = &d->retry_file;
	struct kith_report r = {0};
	char path[KITH_PATH_MAX];

	kith_state_path(&d->state, KITH_STATE_RETRIES, path);
	f->is_on_disk = kith_kept_write(path, first_line, &f->batch, &r) == KITH_FILE_OK;
	kith_kept_batch_free(&f->batch);
	kith_report_clear(&r);
}

static void done(void *daemon)
{
	struct kith_daemon *d = daemon;

	kith_retries_written(&d->app.retries, d->retry_file.is_on_disk);
}

static bool add(void *batch, struct kith_bytes entry)
{
	return kith_kept_add(batch, entry);
}

void kith_retry_file_save(void *daemon)
{
	struct kith_daemon *d = daemon;
	struct kith_retry_file *f = &d->retry_file;

	if (!kith_retries_write(&d->app.retries, add, &f->batch)) {
		kith_kept_batch_free(&f->batch);
		kith_retries_written(&d->app.retries, false);
		return;
	}
	f->task = (struct kith_saver_task){.work = work, .done = done, .ctx = d};
	kith_saver_run(d->saver, &f->task);
}

void kith_retry_file_restore(struct kith_daemon *d)
{
	struct kith_report r = {0};
	struct kith_kept_log log;
	char path[KITH_PATH_MAX];

	kith_state_path(&d->state, KITH_STATE_RETRIES, path);
	if (kith_kept_read(path, first_line, &log, &r) == KITH_FILE_ABSENT)
		return;
	for (size_t i = 0; i < log.count; i++)
		if (!kith_retries_restore(&d->app.retries, log.entries[i]))
			kith_report_add(&r, path, 0, "cannot restore entry %zu", i + 1);
	if (r.count > 0)
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", kith_report_text(&r)));
	kith_report_clear(&r);
	kith_kept_log_free(&log);
}
