/* SPDX-License-Identifier: ISC */
#include "cli/host/ssh.h"

#include "base/shell.h"
#include "cli/host/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SSH_FAILED = 255, POLL_MS = 10, ARGUMENTS_MAX = 16 };

enum kith_exit kith_ssh_check(struct kith_cli *c, const char *flag, const char *login)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789._-@:/[]";

	/* A ProxyCommand passes the host's name to a shell, and to another ssh. */
	if (*login != '\0' && *login != '-' && strstr(login, "@-") == NULL &&
	    strstr(login, "/-") == NULL && login[strspn(login, allowed)] == '\0')
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
			     "use HOST, USER@HOST or ssh://USER@HOST:PORT",
			     "%s: '%s' is not a destination for ssh", flag, login);
}

static enum kith_exit failed(struct kith_cli *c, const char *login)
{
	return kith_cli_fail(c, KITH_EXIT_UNREACHABLE, "ssh",
			     "check that ssh can log in there, then repeat this command",
			     "the ssh connection to %s failed", login);
}

/* Starts ssh with `fd` as its input and output. Returns its pid, or -1. */
static pid_t start(const struct kith_cli *c, const char *const *words, int fd)
{
	char name[] = "ssh", plain[] = "-Tax", alive[] = "-oServerAliveInterval=15", timeout[48];
	char *argv[ARGUMENTS_MAX] = {name, plain, alive, timeout};
	const pid_t parent = getpid();
	pid_t child;

	snprintf(timeout, sizeof(timeout), "-oConnectTimeout=%lld",
		 (long long)(c->timeout_ms + 999) / 1000);
	for (size_t i = 0; words[i] != NULL; i++)
		memcpy(&argv[4 + i], &words[i], sizeof(*argv)); /* execvp() changes no word */
	signal(SIGCHLD, SIG_DFL);
	child = fork();
	if (child != 0)
		return child;
	signal(SIGTERM, SIG_DFL);
	if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent &&
	    dup2(fd, STDIN_FILENO) >= 0 && dup2(fd, STDOUT_FILENO) >= 0)
		execvp(name, argv);
	perror("kith: cannot run ssh");
	_exit(SSH_FAILED);
}

static void read_last_line(int fd, char line[KITH_SSH_LINE_MAX])
{
	size_t len = 0;
	char byte;

	*line = '\0';
	while (read(fd, &byte, 1) == 1) {
		if (byte == '\n') {
			len = 0;
		} else if (len < KITH_SSH_LINE_MAX - 1) {
			line[len++] = byte;
			line[len] = '\0';
		}
	}
}

enum kith_exit kith_ssh_run(struct kith_cli *c, const char *login, const struct kith_ssh_step *step,
			    const char *input, char line[KITH_SSH_LINE_MAX])
{
	static const char as_root[] =
		"sh -c 'test $(id -u) = 0 || exec sudo -n sh -c \"$0\"; eval \"$0\"' ";
	char command[KITH_SHELL_WORD_MAX];
	const char *const words[] = {"--", login, kith_shell_word(as_root, step->script, command),
				     NULL};
	int pair[2], status = 0;
	pid_t child;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
		return kith_cli_fail_errno(c, errno, NULL, "cannot start ssh");
	child = start(c, words, pair[1]);
	close(pair[1]);
	/* If ssh does not take the input, its exit status shows that. */
	(void)send(pair[0], input, strlen(input), MSG_NOSIGNAL);
	shutdown(pair[0], SHUT_WR);
	read_last_line(pair[0], line);
	close(pair[0]);
	if (child < 0 || waitpid(child, &status, 0) < 0 || !WIFEXITED(status) ||
	    WEXITSTATUS(status) == SSH_FAILED)
		return failed(c, login);
	if (WEXITSTATUS(status) == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "remote", step->hint, "%s could not %s", login,
			     step->purpose);
}

static bool is_listening(const struct sockaddr_un *at)
{
	const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool is_connected;

	if (fd < 0)
		return false;
	is_connected = connect(fd, (const struct sockaddr *)at, sizeof(*at)) == 0;
	close(fd);
	return is_connected;
}

/* The local socket loses its name at once and is used through a descriptor, so that Ctrl-C leaves
 * no file behind. A shared connection is avoided, because it would keep the forwarding. */
enum kith_exit kith_ssh_forward(struct kith_cli *c, const char *remote)
{
	struct sockaddr_un local = {.sun_family = AF_UNIX};
	char directory[] = "/tmp/kith.XXXXXX", forward[2 * sizeof(local.sun_path) + 2];
	const char *const words[] = {"-N",
				     "-Snone",
				     "-oExitOnForwardFailure=yes",
				     "-oLogLevel=ERROR",
				     "-oClearAllForwardings=no",
				     forward,
				     "--",
				     c->via,
				     NULL};
	pid_t child;
	int fd;

	if (*remote != '/' || strchr(remote, ':') != NULL ||
	    strlen(remote) >= sizeof(local.sun_path))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "use a short absolute path without a colon",
				     "--socket: ssh cannot forward '%s'", remote);
	if (mkdtemp(directory) == NULL)
		return kith_cli_fail_errno(c, errno, NULL, "cannot create a directory in /tmp");
	snprintf(local.sun_path, sizeof(local.sun_path), "%s/socket", directory);
	snprintf(forward, sizeof(forward), "-L%s:%s", local.sun_path, remote);
	fd = open("/dev/null", O_RDWR | O_CLOEXEC);
	child = start(c, words, fd);
	close(fd);
	while (!kith_spawn_ended(&child, POLL_MS) && !is_listening(&local))
		continue;
	fd = open(local.sun_path, O_PATH | O_CLOEXEC);
	unlink(local.sun_path);
	rmdir(directory);
	snprintf(c->socket_buf, sizeof(c->socket_buf), "/proc/self/fd/%d", fd);
	c->socket = c->socket_buf;
	return fd >= 0 ? KITH_EXIT_YES : failed(c, c->via);
}
