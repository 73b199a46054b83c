/* SPDX-License-Identifier: ISC */
/*
 * Runs a command below a supervisor process, which ends everything that the command started.
 *
 * The supervisor is a child subreaper, so it inherits even processes that left their group.
 * It is kithd's own program, started again under another name, and so holds no secret.
 *
 * The command travels in the environment. In the arguments of the supervisor or the shell, it
 * would let a check such as `pgrep -f NAME` find itself. Where other processes are hidden, that
 * check would fail for a live server, so there the arguments have the command too, and the status
 * warns.
 */
#include "daemon/checks/sandbox.h"
#include "daemon/checks/spawn.h"
#include "fetch/words.h"
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { USUAL_UMASK = 022, USUAL_DESCRIPTORS = 1024 };

#define COMMAND_VARIABLE "KITH_EXEC"

static const char supervisor_name[] = "kith-exec";

static void set_usual_limits(void)
{
	struct rlimit files;

	(void)umask(USUAL_UMASK);
	if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur > USUAL_DESCRIPTORS) {
		files.rlim_cur = USUAL_DESCRIPTORS;
		(void)setrlimit(RLIMIT_NOFILE, &files);
	}
}

/* Copies the environment, because setenv() is not safe beside kithd's other threads. */
static int spawn_with_command(pid_t *pid, const char *program, const char *const argv[],
			      const char *command, int output)
{
	static const char prefix[] = COMMAND_VARIABLE "=";
	size_t count = 0;
	char **environment;
	int error = ENOMEM;

	while (environ[count] != NULL)
		count++;
	environment = (char **)calloc(count + 2, sizeof *environment);
	if (environment != NULL && asprintf(&environment[0], "%s%s", prefix, command) >= 0) {
		for (size_t from = 0, to = 1; from < count; from++)
			if (strncmp(environ[from], prefix, strlen(prefix)) != 0)
				environment[to++] = environ[from];
		error = kith_spawn(pid, program, argv, environment, -1, output, output);
		free(environment[0]);
	}
	free((void *)environment);
	return error;
}

int kith_spawn_shell(pid_t *pid, const char *command, int output)
{
	static const char script[] = "eval \"unset " COMMAND_VARIABLE "; $" COMMAND_VARIABLE "\"";
	const char *const argv[] = {"/bin/sh", "-c",
				    kith_sandbox_hides_processes() ? command : script, NULL};

	return spawn_with_command(pid, argv[0], argv, command, output);
}

/* Leaves the shell unreaped, so that its process group id cannot be reused yet. */
static int wait_for_shell(pid_t shell)
{
	sigset_t wanted;

	sigemptyset(&wanted);
	sigaddset(&wanted, SIGCHLD);
	sigaddset(&wanted, SIGTERM);
	while (sigwaitinfo(&wanted, NULL) != SIGTERM) {
		siginfo_t info = {0};

		if (waitid(P_PID, (id_t)shell, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
		    info.si_pid == 0)
			continue;
		if (info.si_code != CLD_EXITED || kith_shell_reports_kill(info.si_status))
			return KITH_COMMAND_KILLED;
		return info.si_status < KITH_COMMAND_FAILED ? info.si_status : KITH_COMMAND_FAILED;
	}
	return KITH_COMMAND_NOT_RUN;
}

/* Kills and reaps a process if it is a child; waitpid() fails for every other process. */
static bool end_child(pid_t pid)
{
	const pid_t reaped = waitpid(pid, NULL, WNOHANG);

	if (reaped != 0)
		return reaped == pid;
	return kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid;
}

/* Returns true if it ended a child, which may have left children of its own. */
static bool end_children(void)
{
	DIR *processes = opendir("/proc");
	const struct dirent *entry;
	bool any = false;

	if (processes == NULL)
		return false;
	while ((entry = readdir(processes)) != NULL) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0 && end_child(pid))
			any = true;
	}
	closedir(processes);
	return any;
}

static void end_descendants(pid_t shell)
{
	(void)kill(-shell, SIGKILL);
	(void)end_child(shell);
	for (;;) {
		const pid_t reaped = waitpid(-1, NULL, WNOHANG);

		if (reaped < 0 || (reaped == 0 && !end_children()))
			return;
	}
}

static int supervise(pid_t daemon_pid, const char *command)
{
	sigset_t all;
	pid_t shell;
	int error, result;

	sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, NULL);
	(void)prctl(PR_SET_NAME, supervisor_name, 0, 0, 0);
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM, 0, 0, 0);
	if (getppid() != daemon_pid)
		return KITH_COMMAND_NOT_RUN;
	set_usual_limits();
	error = kith_spawn_shell(&shell, command, STDOUT_FILENO);
	if (error != 0) {
		fprintf(stderr, "cannot run /bin/sh: %s\n", strerror(error));
		return kith_is_shortage(error) ? KITH_COMMAND_NOT_RUN : KITH_COMMAND_FAILED;
	}
	result = wait_for_shell(shell);
	end_descendants(shell);
	return result;
}

void kith_supervise_if_asked(int argc, char **argv)
{
	const char *command = getenv(COMMAND_VARIABLE);

	if (argc >= 2 && command != NULL && strcmp(argv[0], supervisor_name) == 0)
		_exit(supervise((pid_t)strtol(argv[1], NULL, 10), command));
}

int kith_spawn_command(pid_t *pid, const char *command, int output)
{
	char self[16];
	const char *const argv[] = {supervisor_name, self,
				    kith_sandbox_hides_processes() ? command : NULL, NULL};

	snprintf(self, sizeof self, "%d", (int)getpid());
	return spawn_with_command(pid, "/proc/self/exe", argv, command, output);
}
