/* SPDX-License-Identifier: ISC */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* memfd_create(), pipe2() */
#endif
#include "cli/handle/script.h"

#include "cli/handle/waiting.h"
#include "client/exchange.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { KILL_AFTER_MS = 5000, NOT_RUN = 126 };

/* A file instead of a pipe: a script that does not read its input cannot block the writer. */
static FILE *make_input(const struct kith_invocation *in)
{
	const int fd = memfd_create("kith-event", MFD_CLOEXEC);
	FILE *f = fd >= 0 ? fdopen(fd, "w") : NULL;

	if (f == NULL) {
		if (fd >= 0)
			close(fd);
		return NULL;
	}
	kith_invocation_write_input(in, f);
	if (fflush(f) == 0 && !ferror(f) && lseek(fd, 0, SEEK_SET) == 0)
		return f;
	fclose(f);
	return NULL;
}

static void become_script(const struct kith_handler *h, const struct kith_invocation *in, int input,
			  int output)
{
	setpgid(0, 0);
	kith_waiting_reset();
	if (dup2(input, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
	    dup2(output, STDERR_FILENO) >= 0 && kith_invocation_export(in))
		execl("/bin/sh", "/bin/sh", "-c", h->script, (char *)NULL);
	dprintf(output, "cannot run /bin/sh: %s\n", strerror(errno));
	_exit(NOT_RUN);
}

static void append(struct kith_script_result *r, const char *text, size_t len)
{
	const size_t excess =
		r->len + len > KITH_SCRIPT_OUTPUT_MAX ? r->len + len - KITH_SCRIPT_OUTPUT_MAX : 0;

	r->len -= excess;
	memmove(r->output, r->output + excess, r->len);
	memcpy(r->output + r->len, text, len);
	r->len += len;
	r->output[r->len] = '\0';
}

/* Leaves the child a zombie, so that the id of its process group stays reserved. */
static bool has_exited(pid_t pid)
{
	siginfo_t info = {0};

	return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
	       info.si_pid != 0;
}

/* Collects output. Returns whether the script ended in time and before a stop, if it heeds one. */
static bool collect(pid_t pid, int output, int64_t within_ms, bool heeds_stop,
		    struct kith_script_result *r)
{
	const int64_t deadline_ms = kith_now_ms() + within_ms;
	char chunk[KITH_SCRIPT_OUTPUT_MAX];

	while (output >= 0 || !has_exited(pid)) {
		ssize_t len;

		if (kith_now_ms() >= deadline_ms || (heeds_stop && kith_got_stop))
			return false;
		if (!kith_wait_input(output, deadline_ms))
			continue;
		len = read(output, chunk, sizeof(chunk));
		if (len > 0)
			append(r, chunk, (size_t)len);
		else
			output = -1;
	}
	return true;
}

static int supervise(const struct kith_handler *h, pid_t pid, int output,
		     struct kith_script_result *r)
{
	char note[64];
	bool has_ended;
	int status = 0;

	setpgid(pid, pid);
	has_ended = collect(pid, output, h->timeout_ms, true, r);
	if (!has_ended) {
		kill(-pid, SIGTERM);
		collect(pid, output, KILL_AFTER_MS, false, r);
		kill(-pid, SIGKILL);
		kill(pid, SIGKILL); /* it may have left its group */
	}
	waitpid(pid, &status, 0);
	r->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	if (has_ended)
		return 0;
	if (kith_got_stop)
		return EINTR;
	r->status = KITH_SCRIPT_TIMED_OUT;
	snprintf(note, sizeof(note), "%stimed out after %gs\n",
		 r->len > 0 && r->output[r->len - 1] != '\n' ? "\n" : "",
		 (double)h->timeout_ms / 1000);
	append(r, note, strlen(note));
	return 0;
}

int kith_script_run(const struct kith_handler *h, const struct kith_invocation *in,
		    struct kith_script_result *result)
{
	FILE *input = make_input(in);
	int output[2], error;
	pid_t pid;

	*result = (struct kith_script_result){0};
	if (input == NULL)
		return errno;
	if (pipe2(output, O_CLOEXEC) != 0) {
		error = errno;
		fclose(input);
		return error;
	}
	pid = kith_fork_bound();
	if (pid == 0)
		become_script(h, in, fileno(input), output[1]);
	error = errno;
	fclose(input);
	close(output[1]);
	if (pid > 0)
		error = supervise(h, pid, output[0], result);
	close(output[0]);
	return error;
}
