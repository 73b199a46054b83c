/* SPDX-License-Identifier: ISC */
#include "daemon/checks/spawn.h"
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <unistd.h>

/* All other descriptors of kithd are closed on exec. */
static int set_files(posix_spawn_file_actions_t *files, const int fds[3])
{
	int error = 0;

	for (int i = 0; i < 3 && error == 0; i++)
		error = fds[i] >= 0 ? posix_spawn_file_actions_adddup2(files, fds[i], i)
				    : posix_spawn_file_actions_addopen(files, i, "/dev/null", O_RDWR, 0);
	return error;
}

static int set_signals(posix_spawnattr_t *attr)
{
	sigset_t all, none;
	int error;

	sigfillset(&all);
	sigemptyset(&none);
	error = posix_spawnattr_setflags(attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF |
						       POSIX_SPAWN_SETSIGMASK);
	if (error == 0)
		error = posix_spawnattr_setsigdefault(attr, &all);
	if (error == 0)
		error = posix_spawnattr_setsigmask(attr, &none);
	return error;
}

int kith_spawn(pid_t *pid, const char *program, const char *const argv[], char *const environment[],
	       int in, int out, int err)
{
	const int fds[3] = {in, out, err};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	int error = posix_spawn_file_actions_init(&files);

	if (error != 0)
		return error;
	error = posix_spawnattr_init(&attr);
	if (error == 0) {
		error = set_files(&files, fds);
		if (error == 0)
			error = set_signals(&attr);
		if (error == 0)
			/* It changes nothing of what C's prototype lets it. */
			error = posix_spawn(pid, program, &files, &attr, (char *const *)(uintptr_t)argv,
					    environment);
		posix_spawnattr_destroy(&attr);
	}
	posix_spawn_file_actions_destroy(&files);
	return error;
}
