/* SPDX-License-Identifier: ISC */
/*
 * kith remote: the other end of --via and of admit --ssh. Each channel starts with a request
 * {"step", "timeout_ms", ...} and its reply {"ok", "error", ...}, both in msgpack. After the step
 * "connect", the channel leads to kithd; cli/admission/ssh/host_steps.h has the other steps.
 */
#include "cli/verbs/verb.h"

#include "cli/admission/ssh/host_steps.h"
#include "cli/host/channels.h"
#include "cli/host/keeper.h"
#include "cli/host/place.h"
#include "cli/host/spawn.h"
#include "cli/rpc/caller.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

static const struct kith_flag remote_flags[] = {
	{"sudo", 0, "WHEN", "become root: always, never (default), or auto if the socket needs it"},
	{NULL, 0, NULL, NULL},
};

static int connect_daemon(struct kith_cli *c)
{
	struct kith_caller k;
	int fd = -1;

	if (kith_caller_open(&k, c) == KITH_EXIT_YES) {
		fd = k.x.fd;
		k.x.fd = -1;
	} else if (k.x.system == EACCES || k.x.system == EPERM) { /* as with a forwarded socket */
		c->failure.exit = KITH_EXIT_UNREACHABLE;
		snprintf(c->failure.code, sizeof(c->failure.code), "daemon_down");
	}
	kith_caller_close(&k);
	return fd;
}

static int answer(void *ctx, struct kith_bytes bytes, struct kith_buf *reply)
{
	const struct kith_cli *run = ctx;
	struct kith_cli c = *run;
	struct kith_answer an;
	KITH_SCOPED_REPLY(request);
	uint64_t timeout_ms;
	const char *step;
	size_t used;
	int fd = -1;

	if (run->socket == run->default_socket.path) /* a step may start the user's kithd */
		c.socket = kith_default_socket_init(&c.default_socket);
	if (bytes.len > 0) /* a bad request names no step */
		(void)kith_reply_feed(&request, bytes.p, bytes.len, &used);
	step = kith_reply_text(&request, request.root, "step", "");
	timeout_ms = kith_reply_uint(request.root, "timeout_ms", (uint64_t)c.timeout_ms);
	c.timeout_ms = timeout_ms < INT32_MAX ? (int64_t)timeout_ms : INT32_MAX;
	kith_write_init(&an.w, &kith_form_msgpack, reply);
	kith_write_map(&an.w);
	if (strcmp(step, "connect") == 0)
		fd = connect_daemon(&c);
	else
		kith_target_run(&c, step, &request, &an.w);
	kith_write_key_bool(&an.w, "ok", c.failure.exit == KITH_EXIT_YES);
	if (c.failure.exit != KITH_EXIT_YES)
		kith_answer_failure(&an, &c.failure);
	kith_write_end(&an.w);
	return fd;
}

/* A step ends even if the session does not last, so that it never leaves kithd stopped. Programs
 * that a step starts must neither read frames nor write between them. */
static enum kith_exit serve(struct kith_cli *c)
{
	const struct kith_channels ends = {.in = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3),
					   .out = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3),
					   .control = -1,
					   .answer = answer,
					   .ctx = c};

	signal(SIGPIPE, SIG_IGN);
	if (dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO) < 0 ||
	    dup2(STDERR_FILENO, STDOUT_FILENO) < 0 ||
	    write(ends.out, KITH_CHANNELS_GREETING, strlen(KITH_CHANNELS_GREETING)) < 0)
		return kith_cli_fail_errno(c, errno, NULL, "cannot use standard input and output");
	kith_channels_run(&ends);
	return KITH_EXIT_YES;
}

static enum kith_exit run_remote(struct kith_cli *c, const struct kith_args *a)
{
	const char *when = kith_args_has(a, "sudo") ? kith_args_get(a, "sudo") : "never";
	const char *socket = kith_args_get(a, "socket");
	const bool is_auto = strcmp(when, "auto") == 0, is_always = strcmp(when, "always") == 0;
	char self[KITH_PLACE_MAX];
	const char *const sudo[] = {"sudo",
				    "-n",
				    kith_place_self(c, self),
				    "remote",
				    socket != NULL ? "--socket" : NULL,
				    socket,
				    NULL};
	int status;

	if (!is_auto && !is_always && strcmp(when, "never") != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--sudo: unknown value '%s': use auto, always or never", when);
	c->json = false;
	c->quiet = true;
	if (geteuid() == 0 || !(is_always || (is_auto && access(c->socket, W_OK) != 0)))
		return serve(c);
	status = kith_spawn_wait(sudo, STDIN_FILENO);
	/* If sudo refuses, the user may still have a lesser access to kithd. */
	if (is_auto && (status == 1 || status == KITH_CHILD_NOT_FOUND))
		return serve(c);
	return status == 0 ? KITH_EXIT_YES : KITH_EXIT_FORBIDDEN;
}

const struct kith_verb kith_verb_remote = {
	.group = "manage",
	.name = "remote",
	.args = "",
	.synopsis = "serve another host's command over ssh",
	.help = "The options --via and --ssh run this verb on the other host. It answers their\n"
		"requests on standard input and output, and is of no use by hand.\n"
		"Their --timeout limits the whole login, including any prompt, but to no less\n"
		"than 10s. If nobody can answer a prompt and there is no --timeout, a login\n"
		"through a jump host or proxy must connect within 30s, unless ssh_config sets\n"
		"ConnectTimeout. If the login cannot run this verb, --via forwards the control\n"
		"socket instead.",
	.flags = remote_flags,
	.via = kith_via_ignored,
	.run = run_remote,
};
