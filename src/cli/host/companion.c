/* SPDX-License-Identifier: ISC */
#include "cli/host/companion.h"

#include "cli/host/place.h"
#include <stdlib.h>
#include <unistd.h>

enum { KILL_AFTER_MS = 10000 };

/* Ctrl-C must not stop kithd before the program, and only the program reports to systemd. An
 * announced restart would end as a failure, because this member may never return. */
static bool prepare(const void *)
{
	return setsid() >= 0 && unsetenv("NOTIFY_SOCKET") == 0 &&
	       setenv("KITHD_TIMING_RESTART_GRACE", "0s", 0) == 0;
}

enum kith_exit kith_companion_start(struct kith_child *daemon, struct kith_cli *c, const char *file)
{
	const char *socket = c->default_socket.own[0] != '\0' ? c->default_socket.own : c->socket;
	char self[KITH_PLACE_MAX];
	const char *argv[] = {
		kith_place_self(c, self), "start", "--socket", socket, "--", file, NULL};
	const struct kith_program program = {.argv = (char *const *)(void *)argv,
					     .output = STDERR_FILENO,
					     .kill_after_ms = KILL_AFTER_MS,
					     .is_companion = true,
					     .prepare = prepare};
	const int error = kith_child_start(daemon, &program);

	c->socket = socket;
	if (error != 0)
		return kith_cli_fail_errno(c, error, NULL, "cannot run %s start", self);
	return KITH_EXIT_YES;
}
