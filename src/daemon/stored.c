/* SPDX-License-Identifier: ISC */
#include "daemon/stored.h"

#include "daemon/daemon.h"

#include <string.h>

static const double retry_s = 5.;

void kith_stored_report(struct kith_daemon *d, const char *name, bool *is_failing,
			const char *error)
{
	if (error != NULL)
		kith_log(d->host.log, FILE_FAILED, kith_f_text("file", name),
			 kith_f_text("why", error));
	else if (*is_failing)
		kith_log(d->host.log, FILE_WRITTEN, kith_f_text("file", name));
	d->failing_files -= *is_failing;
	*is_failing = error != NULL;
	d->failing_files += *is_failing;
}

/* Runs in the saver's thread. */
static void write_file(void *file)
{
	struct kith_stored *f = file;
	struct kith_report r = {0};
	char path[KITH_PATH_MAX];

	kith_state_path(&f->daemon->state, f->kind->name, path);
	f->is_on_disk = kith_kept_write(path, f->kind->first_line, &f->batch, &r) == KITH_FILE_OK;
	snprintf(f->error, sizeof(f->error), "%.*s", (int)strcspn(kith_report_text(&r), "\n"),
		 kith_report_text(&r));
	kith_kept_batch_free(&f->batch);
	kith_report_clear(&r);
}

static void on_retry(struct ev_loop *, ev_timer *timer, int)
{
	struct kith_stored *f = timer->data;

	kith_stored_save(f->daemon, f, f->kind);
}

static void conclude(struct kith_stored *f, const char *error)
{
	f->is_writing = false;
	kith_stored_report(f->daemon, f->kind->name, &f->is_failing, error);
	if (f->kind->on_written != NULL)
		f->kind->on_written(f->daemon, error == NULL);
	if (error == NULL && !f->is_outdated)
		return;
	ev_timer_init(&f->retry, on_retry, error != NULL ? retry_s : 0., 0.);
	f->retry.data = f;
	ev_timer_start(f->daemon->host.loop, &f->retry);
}

static void on_done(void *file)
{
	struct kith_stored *f = file;

	conclude(f, f->is_on_disk ? NULL : f->error);
}

void kith_stored_save(struct kith_daemon *d, struct kith_stored *f,
		      const struct kith_stored_kind *kind)
{
	f->is_outdated = f->is_writing;
	if (f->is_writing)
		return;
	f->daemon = d;
	f->kind = kind;
	ev_timer_stop(d->host.loop, &f->retry);
	if (kind->fill != NULL && !kind->fill(d, &f->batch)) {
		kith_kept_batch_free(&f->batch);
		conclude(f, "out of memory");
		return;
	}
	f->is_writing = true;
	f->task = (struct kith_saver_task){.work = write_file, .done = on_done, .ctx = f};
	kith_saver_run(d->runtime.saver, &f->task);
}

enum kith_file_result kith_stored_end_read(struct kith_daemon *d, enum kith_file_result result,
					   struct kith_report *found, struct kith_report *why)
{
	const char *text = kith_report_text(found);
	const bool is_unread = kith_file_is_unread(result);

	for (const char *end; is_unread && (end = strchr(text, '\n')) != NULL; text = end + 1)
		kith_report_add(why, NULL, 0, "%.*s", (int)(end - text), text);
	if (!is_unread && found->count > 0)
		kith_log(d->host.log, FILE_IGNORED, kith_f_text("what", text));
	kith_report_clear(found);
	return is_unread ? result : KITH_FILE_OK;
}

enum kith_file_result kith_stored_restore(struct kith_daemon *d,
					  const struct kith_stored_kind *kind,
					  struct kith_report *why)
{
	struct kith_report r = {0};
	struct kith_kept_log log;
	char path[KITH_PATH_MAX];
	enum kith_file_result result;

	kith_state_path(&d->state, kind->name, path);
	result = kith_kept_read(path, kind->first_line, &log, &r);
	for (size_t i = 0; i < log.count; i++)
		if (!kind->restore(d, log.entries[i]))
			kith_report_add(&r, path, 0, "cannot restore entry %zu", i + 1);
	kith_kept_log_free(&log);
	return kith_stored_end_read(d, result, &r, why);
}
