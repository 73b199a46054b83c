/* SPDX-License-Identifier: ISC */
/* Persists the idempotency keys (query/state/retries.h). Each write replaces the whole file. */
#ifndef KITH_DAEMON_RETRY_FILE_H
#define KITH_DAEMON_RETRY_FILE_H

#include "host/saver.h"

struct kith_daemon;

/* The saver's thread owns this during a write. */
struct kith_retry_file {
	struct kith_saver_task task;
	struct kith_kept_batch batch;
	bool is_on_disk;
};

void kith_retry_file_restore(struct kith_daemon *d);
/* The callback `save_retries` of struct kith_rpc_host. */
void kith_retry_file_save(void *daemon);

#endif
