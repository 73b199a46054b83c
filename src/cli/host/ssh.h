/* SPDX-License-Identifier: ISC */
/*
 * cli/host/ssh.h: reaches another host with the ssh in PATH. ssh keeps the terminal for its prompts
 * and standard error for its messages, and ends when kith does.
 */
#ifndef KITH_CLI_SSH_H
#define KITH_CLI_SSH_H

#include "cli/common/cli.h"

enum { KITH_SSH_LINE_MAX = 384 };

struct kith_ssh_step {
	const char *purpose; /* completes "HOST could not ..." */
	const char *script;  /* a constant for sh; values belong in the input */
	const char *hint;    /* for its failure */
};

/* USAGE: ssh or a shell could take `login` for more than a destination. */
enum kith_exit kith_ssh_check(struct kith_cli *c, const char *flag, const char *login);
/* Runs the step as root, through sudo for any other login. `line` gets the last line of its output,
 * because a login script may print others. UNREACHABLE: ssh failed. REFUSED: the script did. */
enum kith_exit kith_ssh_run(struct kith_cli *c, const char *login, const struct kith_ssh_step *step,
			    const char *input, char line[KITH_SSH_LINE_MAX]);
/* Points c->socket at the socket `remote` of the host c->via, until this process ends. */
enum kith_exit kith_ssh_forward(struct kith_cli *c, const char *remote);

#endif
