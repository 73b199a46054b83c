/* SPDX-License-Identifier: ISC */
/* Persists the idempotency keys (api/state/retries.h). Each write replaces the whole file. */
#ifndef KITH_DAEMON_RETRY_FILE_H
#define KITH_DAEMON_RETRY_FILE_H

#include "files/disk.h"

struct kith_daemon;

enum kith_file_result kith_retry_file_restore(struct kith_daemon *d, struct kith_report *r);
/* The callback `save_retries` of struct kith_rpc_host. */
void kith_retry_file_save(void *daemon);

#endif
