/* SPDX-License-Identifier: ISC */
/* cli/handle/supervisor.h: starts, replaces and stops the worker of each handler. */
#ifndef KITH_CLI_HANDLE_SUPERVISOR_H
#define KITH_CLI_HANDLE_SUPERVISOR_H

#include "cli/handle/worker.h"

/* Set the first two fields and zero the rest. */
struct kith_supervisor {
	struct kith_cli *c;
	struct kith_worker_options options;
	struct kith_supervised *workers; /* owned list */
	bool is_reloading; /* from the first reload on, a new handler's failure stops no other */
};

/* Runs exactly these handlers. Unchanged ones go on undisturbed; others finish their script. */
enum kith_exit kith_supervisor_set(struct kith_supervisor *s, const struct kith_handlers *all);
/* Waits for a signal, or fails when a worker ends unasked. */
enum kith_exit kith_supervisor_wait(struct kith_supervisor *s);
void kith_supervisor_stop(struct kith_supervisor *s);

#endif
