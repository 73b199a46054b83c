/* SPDX-License-Identifier: ISC */
/* cli/handle/script.h: runs a handler's script once, in its own process group. */
#ifndef KITH_CLI_HANDLE_SCRIPT_H
#define KITH_CLI_HANDLE_SCRIPT_H

#include "cli/handle/handlers.h"
#include "cli/handle/invocation.h"

enum { KITH_SCRIPT_OUTPUT_MAX = 8192, KITH_SCRIPT_TIMED_OUT = 124 /* as timeout(1) */ };

struct kith_script_result {
	int status; /* the exit status, 128 plus a signal, or KITH_SCRIPT_TIMED_OUT */
	size_t len;
	char output[KITH_SCRIPT_OUTPUT_MAX + 1]; /* the end of stdout and stderr together */
};

/* Waits until the script has exited and its output is closed. Returns 0, EINTR if a stop signal
 * interrupted it, or the errno of a failed start. */
int kith_script_run(const struct kith_handler *h, const struct kith_invocation *in,
		    struct kith_script_result *result);

#endif
