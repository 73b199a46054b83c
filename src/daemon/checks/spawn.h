/* SPDX-License-Identifier: ISC */
/* daemon/checks/spawn.h: another program as a process of its own group, with C's signals. */
#ifndef KITH_DAEMON_SPAWN_H
#define KITH_DAEMON_SPAWN_H

#include <signal.h>
#include <sys/types.h>

/* Its standard input, output and errors; -1: nothing there. 0, or an error of errno. */
int kith_spawn(pid_t *pid, const char *program, const char *const argv[], char *const environment[],
	       int in, int out, int err);

/* Exit codes of a supervisor. It passes on the command's 0 and 1. */
enum {
	KITH_COMMAND_FAILED = 2,
	KITH_COMMAND_NOT_RUN = 3,
	KITH_COMMAND_KILLED = 4,
	KITH_COMMAND_NOT_LOADED = 127 /* from the dynamic linker, which could not load the supervisor */
};

/* Returns true if the exit status of sh reports a command that SIGTERM or SIGKILL ended. */
static inline bool kith_shell_reports_kill(int status)
{
	return status == 128 + SIGTERM || status == 128 + SIGKILL;
}

/* Runs a line for sh below a supervisor, *pid. The supervisor kills all of the command's processes
 * when sh exits, on SIGTERM, and when kithd dies. Returns 0 or an errno value. */
int kith_spawn_command(pid_t *pid, const char *command, int output);
/* Runs the line without a supervisor; *pid leads its process group. */
int kith_spawn_shell(pid_t *pid, const char *command, int output);
/* main() calls this first. It does not return in a process that kith_spawn_command() started. */
void kith_supervise_if_asked(int argc, char **argv);

#endif
