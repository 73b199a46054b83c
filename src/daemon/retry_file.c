/* SPDX-License-Identifier: ISC */
#include "daemon/retry_file.h"

#include "api/state/retries.h"
#include "daemon/daemon.h"

static bool add(void *batch, struct kith_bytes entry)
{
	return kith_kept_add(batch, entry);
}

static bool fill(struct kith_daemon *d, struct kith_kept_batch *batch)
{
	struct kith_retries *all = &d->app.retries;

	if (all->started == all->revision) /* a repeated write must also count as in progress */
		all->revision++;
	return kith_retries_write(all, add, batch);
}

static void on_written(struct kith_daemon *d, bool is_on_disk)
{
	kith_retries_written(&d->app.retries, is_on_disk);
}

static bool restore(struct kith_daemon *d, struct kith_bytes entry)
{
	return kith_retries_restore(&d->app.retries, entry);
}

static const struct kith_stored_kind kind = {KITH_STATE_RETRIES, "kith-retries 1\n", fill,
					     on_written, restore};

void kith_retry_file_save(void *daemon)
{
	struct kith_daemon *d = daemon;

	kith_stored_save(d, &d->retry_file, &kind);
}

enum kith_file_result kith_retry_file_restore(struct kith_daemon *d, struct kith_report *r)
{
	return kith_stored_restore(d, &kind, r);
}
