/* SPDX-License-Identifier: ISC */
#include "cli/host/libexec.h"
#include "host/program.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

enum kith_exit kith_libexec_run(struct kith_cli *c, const char *name, const char *const *words)
{
	char path[PATH_MAX];
	const char **argv;
	size_t count = 0;
	int error;

	while (words[count] != NULL)
		count++;
	argv = (const char **)calloc(count + 3, sizeof(*argv));
	if (argv == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot run %s", name);
	argv[0] = kith_program_find(name, path);
	argv[1] = c->socket_flag != NULL ? c->socket : "";
	memcpy((void *)(argv + 2), (const void *)words, count * sizeof(*argv));
	execv(path, (char *const *)(void *)argv);
	error = errno;
	free((void *)argv);
	return kith_cli_fail_errno(
		c, error, "install the package kithd, or build it with the default options",
		"cannot run %s", path);
}
