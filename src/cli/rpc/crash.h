/* SPDX-License-Identifier: ISC */
/* cli/rpc/crash.h: reports to kithd that the program of kith run has crashed. */
#ifndef KITH_CLI_CRASH_H
#define KITH_CLI_CRASH_H

#include "cli/rpc/ask.h"

/* Withdraws the session's service with its exit status, unless that is 0 or the status of a signal
 * that asks for an end. Awaits no answer, so that a hanging kithd cannot delay the program's restart.
 * Close `k` next, which also withdraws the service if the report is lost. */
void kith_crash_report(struct kith_caller *k, const char *id, int status);

#endif
