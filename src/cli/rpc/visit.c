/* SPDX-License-Identifier: ISC */
#include "cli/rpc/visit.h"

#include "cli/host/keeper.h"
#include "cli/host/signals.h"
#include "cli/host/ssh.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LOGIN_BYTES = 512 };

/* Both ends are the same program, so the texts that `failure` points to are at the same addresses. */
struct result {
	struct kith_failure failure;
	size_t reply_bytes; /* they follow */
};

/* --- in the new process --- */

/* Keeps the user of `via`, and the port of a URL. */
static void make_login(const char *via, const char *node, char out[LOGIN_BYTES])
{
	static const char scheme[] = "ssh://";
	const bool is_url = strncmp(via, scheme, strlen(scheme)) == 0;
	const char *at = strrchr(via, '@');
	const char *host = at != NULL ? at + 1 : via + (is_url ? strlen(scheme) : 0);
	const char *port = is_url ? strrchr(host, ':') : NULL;

	snprintf(out, LOGIN_BYTES, "%.*s%s%s", (int)(host - via), via, node,
		 port != NULL && strchr(port, ']') == NULL ? port : "");
}

static void log_in_early(struct kith_cli *c, struct kith_ssh ssh_wanted, struct kith_ssh *ssh)
{
	const int errors = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3),
		  none = open("/dev/null", O_WRONLY | O_CLOEXEC);

	*ssh = ssh_wanted;
	ssh->never_prompts = true;
	if (errors >= 0 && none >= 0 && dup2(none, STDERR_FILENO) >= 0) {
		if (kith_ssh_open(c, ssh) != KITH_EXIT_YES)
			kith_ssh_close(c);
		(void)dup2(errors, STDERR_FILENO);
	}
	c->failure = (struct kith_failure){};
}

/* A name may lead to another machine, through DNS or ssh_config. */
static enum kith_exit identify(struct kith_cli *c, const struct kith_owner_host *host)
{
	struct kith_reply r;
	enum kith_exit got = kith_ask_plain(c, "kith.status", NULL, NULL, &r);

	if (got == KITH_EXIT_YES &&
	    strcmp(kith_reply_text(&r, r.root, "self.id", ""), host->node_id) != 0)
		got = kith_cli_fail(
			c, KITH_EXIT_REFUSED, "wrong_member",
			"correct that name in DNS or in ssh_config, then repeat this command",
			"the login %s reaches another member: %s, with the id %s", c->via->login,
			kith_reply_text(&r, r.root, "self.name", "?"),
			kith_reply_text(&r, r.root, "self.id", "?"));
	kith_reply_fini(&r);
	return got;
}

static bool send_all(int fd, const void *p, size_t len)
{
	return len == 0 || send(fd, p, len, MSG_NOSIGNAL) == (ssize_t)len;
}

static void visit(int fd, struct kith_cli c, const struct kith_choice *s,
		  const struct kith_owner_host *host, kith_change_f *change, bool is_next)
{
	char login[LOGIN_BYTES], turn;
	const struct kith_ssh wanted = {
		.flag = "--everywhere", .login = login, .socket = c.socket_flag};
	struct kith_ssh ssh = wanted;
	struct kith_reply r;
	enum kith_exit got = KITH_EXIT_YES;

	make_login(c.via != NULL ? c.via->login : "", host->node, login);
	c.quiet = true;
	c.json = c.names_member = false;
	c.failure = (struct kith_failure){};
	c.via = host->is_self ? c.via : NULL;
	if (!host->is_self && !is_next)
		log_in_early(&c, wanted, &ssh);
	if (read(fd, &turn, 1) != 1)
		return;
	if (!host->is_self && c.via == NULL) {
		ssh = wanted;
		got = kith_ssh_open(&c, &ssh);
	}
	if (got == KITH_EXIT_YES && !host->is_self)
		got = identify(&c, host);
	c.failure.outcome = "not_sent";
	kith_reply_init(&r);
	if (got == KITH_EXIT_YES && change != NULL)
		(void)change(&c, s, &r);
	if (!host->is_self && c.failure.exit != KITH_EXIT_YES)
		kith_ssh_close(&c); /* so that the messages of ssh come first */
	const struct result result = {c.failure, r.is_complete ? r.len : 0};

	if (send_all(fd, &result, sizeof(result)))
		(void)send_all(fd, r.bytes, result.reply_bytes);
}

/* --- in the command --- */

enum kith_exit kith_visit_begin(struct kith_visit *v, struct kith_cli *c, const struct kith_args *a,
				const struct kith_owner_host *host, kith_change_f *change,
				bool is_next)
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
		return kith_cli_fail_errno(c, errno, NULL, "cannot create a socket");
	fflush(NULL);
	signal(SIGCHLD, SIG_DFL);
	*v = (struct kith_visit){.pid = kith_fork_bound(), .fd = pair[0]};
	if (v->pid == 0) { /* its ssh ends with it */
		close(pair[0]);
		signal(SIGTERM, SIG_DFL);
		kith_signals_unblock();
		visit(pair[1], *c, &(struct kith_choice){a, host->ids, host->id_count}, host,
		      change, is_next);
		_exit(0);
	}
	close(pair[1]);
	if (v->pid > 0)
		return KITH_EXIT_YES;
	v->pid = 0;
	close(pair[0]);
	return kith_cli_fail_errno(c, errno, NULL, "cannot start a process");
}

void kith_visit_release(const struct kith_visit *v)
{
	(void)send_all(v->fd, "", 1);
}

void kith_visit_read(const struct kith_visit *v, struct kith_failure *f, struct kith_reply *r)
{
	struct result result;
	uint8_t bytes[BUFSIZ];
	size_t used;

	kith_reply_init(r);
	if (recv(v->fd, &result, sizeof(result), MSG_WAITALL) != (ssize_t)sizeof(result)) {
		*f = (struct kith_failure){.exit = KITH_EXIT_TIMEOUT,
					   .code = "interrupted",
					   .outcome = "unknown",
					   .message = "the login has ended without a result"};
		return;
	}
	*f = result.failure;
	for (ssize_t len; result.reply_bytes > 0; result.reply_bytes -= (size_t)len) {
		len = recv(v->fd, bytes, sizeof(bytes), 0);
		if (len <= 0 || kith_reply_feed(r, bytes, (size_t)len, &used) != 0)
			return;
	}
}

void kith_visit_end(struct kith_visit *v)
{
	if (v->pid == 0)
		return;
	kill(v->pid, SIGKILL);
	waitpid(v->pid, NULL, 0);
	close(v->fd);
	v->pid = 0;
}
