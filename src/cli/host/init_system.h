/* SPDX-License-Identifier: ISC */
/* cli/host/init_system.h: the commands with which this host's init system controls kithd. */
#ifndef KITH_CLI_INIT_SYSTEM_H
#define KITH_CLI_INIT_SYSTEM_H

#include "cli/common/cli.h"

/* Each command is for sh, and serves as a hint too. */
struct kith_init_system {
	const char *marker; /* a path that exists while the system runs */
	const char *enable; /* starts kithd now and at each boot */
	const char *start, *stop, *show_log;
	/* Both are NULL unless the system holds kithd's listeners across a restart. */
	const char *is_active, *begin_restart;
};

/* Returns the running init system, or systemd if kith knows none. */
const struct kith_init_system *kith_init_system(void);
bool kith_init_system_runs(void);
/* Returns the command that starts the addressed member. No init system knows a user's own. */
const char *kith_init_system_start(const struct kith_cli *c);
/* Follows a printed hint that names systemd's commands with their equivalents for a user's member. */
void kith_init_system_amend(const struct kith_cli *c, FILE *out, int indent, const char *hint);
/* Returns true if kith-renew.timer is installed under a running systemd. */
bool kith_init_system_renews(void);
/* Runs a command, and returns true if it succeeds. Its output goes to standard error. */
bool kith_init_system_run(const char *command);

#endif
