/* SPDX-License-Identifier: ISC */
/*
 * cli/handle/worker.h: the process of one handler. It follows kithd and runs the script for one
 * record after the other. It has no queue: the backlog stays in kithd.
 */
#ifndef KITH_CLI_HANDLE_WORKER_H
#define KITH_CLI_HANDLE_WORKER_H

#include "cli/common/cli.h"
#include "cli/handle/handlers.h"

struct kith_worker_options {
	const char *state_dir; /* NULL: stores nothing */
	bool replay;	       /* a new handler also gets the stored events */
};

/* Runs until a signal or a fatal error. SIGHUP lets the current script finish first. */
enum kith_exit kith_worker_run(struct kith_cli *c, const struct kith_handler *h,
			       const struct kith_worker_options *options);

#endif
