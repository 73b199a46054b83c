/* SPDX-License-Identifier: ISC */
/*
 * `kith run --service NAME COMMAND...`: a program that is offered while it runs.
 *
 *	start -> ready? (at once, or its port takes a connection) -> registered, bound to a connection
 *	that stays open -> TERM or INT: drained, then signalled -> it ends: withdrawn, as the connection
 *	closes; so it is when kith is killed. When kithd restarts, it is registered again.
 */
#include "cli/verbs/verb.h"

#include "base/addr.h"
#include "cli/rpc/ask.h"
#include "cli/host/child.h"
#include "cli/rpc/define.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	TIMEOUT_MS = 2000,  /* of a question to kithd: signals wait meanwhile */
	PROBE_MS = 100,     /* between two looks whether the port is open, and the bound of one */
	RETRY_MS = 250,     /* when kithd is not there: so long, and twice as long each time */
	RETRY_MAX_MS = 5000
};

static const struct kith_flag kith_run_flags[] = {
	{"service", 'S', "NAME[:PORT]", "the service's name and port (required)"},
	KITH_DEFINE_FLAGS
	{"ready-tcp", 0, NULL, "register once the port accepts a connection"},
	{"grace", 'g', "DUR", "delay between the drain and the signal (default 0s)"},
	{NULL, 0, NULL, NULL},
};

struct run {
	struct kith_cli *c;          /* borrowed, as args */
	const struct kith_args *args;
	char name[KITH_DEFINE_NAME_MAX];
	unsigned long port;          /* 0: none */
	int64_t grace_ms;
	bool wants_port;             /* --ready-tcp, and it is not open yet */
	struct kith_child child;
	struct kith_caller k;        /* open while it is registered */
	bool is_registered, was_registered;
	bool is_refused;             /* at its first try: the command is ended */
	int64_t try_ms, retry_ms;    /* when it is tried again; how long after that */
	int stop;                    /* the signal that ends it, once it came; sent at: */
	int64_t stop_ms;             /* INT64_MAX: it is sent */
	char told[sizeof(((struct kith_failure *)0)->message)]; /* last, so that it is told once */
};

/* --- the command line ------------------------------------------------------------------------ */

static enum kith_exit read_flags(struct run *run)
{
	const char *service = kith_args_get(run->args, "service"), *grace = kith_args_get(run->args, "grace");
	enum kith_exit got;

	if (run->c->json)
		return kith_cli_fail(run->c, KITH_EXIT_USAGE, "usage", NULL,
				     "run: --json is not supported, because standard output belongs to "
				     "the command");
	if (service == NULL)
		return kith_cli_fail(run->c, KITH_EXIT_USAGE, "usage",
				     "example: kith run --service web:8080 -- COMMAND",
				     "run: --service is missing");
	got = kith_define_read(run->c, "--service", service, run->name, &run->port);
	if (got != KITH_EXIT_YES)
		return got;
	run->wants_port = kith_args_has(run->args, "ready-tcp");
	if (run->wants_port && run->port == 0)
		return kith_cli_fail(run->c, KITH_EXIT_USAGE, "usage", "use --service NAME:PORT",
				     "--ready-tcp: no port to wait for");
	if (grace != NULL && !kith_duration_parse(grace, &run->grace_ms))
		return kith_cli_fail(run->c, KITH_EXIT_USAGE, "usage", NULL,
				     "--grace: '%s' is not a duration: use 5s, 1m or 2h", grace);
	return KITH_EXIT_YES;
}

/* --- is it ready? ---------------------------------------------------------------------------- */

static bool takes_connection(const struct kith_addr *a)
{
	struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(a->port)};
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(a->port)};
	const bool is_v4 = a->family == 4;
	const int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct pollfd p = {.fd = fd, .events = POLLOUT};
	socklen_t size = sizeof(int);
	int error = 0;

	if (fd < 0)
		return false;
	memcpy(&v4.sin_addr, a->ip, 4);
	memcpy(&v6.sin6_addr, a->ip, 16);
	if (connect(fd, is_v4 ? (const struct sockaddr *)&v4 : (const struct sockaddr *)&v6,
		    is_v4 ? sizeof(v4) : sizeof(v6)) != 0)
		error = errno;
	if (error == EINPROGRESS &&
	    (poll(&p, 1, PROBE_MS) != 1 || getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0))
		error = ETIMEDOUT;
	close(fd);
	return error == 0;
}

/* At an address that it is offered at, else at those of loopback. */
static bool is_open(const struct run *run)
{
	static const char *const loopback[] = {"127.0.0.1", "::1"};
	const uint16_t port = (uint16_t)run->port;
	bool has_addr = false, is = false;
	struct kith_addr a;
	const char *text;
	unsigned at = 0;

	while (!is && (text = kith_args_next(run->args, "addr", &at)) != NULL) {
		if (kith_addr_scan(text, port, &a) != 0)
			continue;
		has_addr = true;
		is = takes_connection(&a);
	}
	for (int i = 0; i < 2 && !has_addr && !is; i++)
		is = kith_addr_scan(loopback[i], port, &a) == 0 && takes_connection(&a);
	return is;
}

/* --- registered ------------------------------------------------------------------------------ */

/* What failed is told, once, and forgotten: the run goes on. */
static void tell(struct run *run)
{
	struct kith_failure *f = &run->c->failure;

	if (strcmp(run->told, f->message) != 0)
		kith_cli_report(run->c);
	memcpy(run->told, f->message, sizeof(run->told));
	*f = (struct kith_failure){.exit = KITH_EXIT_YES};
}

static enum kith_exit enroll(struct run *run)
{
	struct kith_reply r;
	struct kith_ask q;
	enum kith_exit got;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_bool(&q.w, "session", true);
	got = kith_define_write(run->c, run->args, run->name, run->port, &q.w);
	kith_write_end(&q.w);
	if (got == KITH_EXIT_YES)
		got = kith_caller_open(&run->k, run->c);
	if (got == KITH_EXIT_YES)
		got = kith_caller_call(&run->k, "kith.register", &q.buf, &r);
	kith_buf_fini(&q.buf);
	kith_reply_fini(&r);
	if (got != KITH_EXIT_YES)
		kith_caller_close(&run->k);
	return got;
}

static void try_to_enroll(struct run *run)
{
	const enum kith_exit got = enroll(run);

	if (got == KITH_EXIT_YES) {
		run->is_registered = run->was_registered = true;
		run->retry_ms = RETRY_MS;
		run->told[0] = '\0';
		kith_cli_say(run->c, "kith: %s is registered on this host", run->name);
		return;
	}
	/* What kithd refuses at the first try is a mistake of whoever wrote the command line. */
	if (got != KITH_EXIT_UNREACHABLE && got != KITH_EXIT_TIMEOUT && !run->was_registered) {
		run->is_refused = true;
		run->stop = SIGTERM;
		run->stop_ms = kith_now_ms();
		return;
	}
	tell(run);
	run->try_ms = kith_now_ms() + run->retry_ms;
	run->retry_ms = 2 * run->retry_ms < RETRY_MAX_MS ? 2 * run->retry_ms : RETRY_MAX_MS;
}

/* kithd sends nothing that was not asked for: what can be read is the end. */
static void lose(struct run *run)
{
	kith_caller_close(&run->k);
	run->is_registered = false;
	run->try_ms = kith_now_ms() + RETRY_MS;
	kith_cli_say(run->c,
		     "kith: lost the connection to kithd; %s will be registered again when kithd is back",
		     run->name);
}

/* Skips the back-off, because a kithd that has restarted lists the service already. */
static void reconnect(struct run *run)
{
	if (run->is_registered && poll(&(struct pollfd){.fd = run->k.x.fd, .events = POLLIN}, 1, 0) > 0)
		lose(run);
	if (!run->is_registered)
		try_to_enroll(run);
}

static void drain(struct run *run)
{
	struct kith_reply r;
	struct kith_ask q;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "id", kith_define_id(run->args, run->name));
	kith_write_key_bool(&q.w, "on", true);
	kith_write_key_text(&q.w, "reason", KITH_DRAIN_STOPPING);
	kith_write_end(&q.w);
	if (kith_caller_call(&run->k, "kith.maintenance", &q.buf, &r) != KITH_EXIT_YES)
		tell(run);
	kith_buf_fini(&q.buf);
	kith_reply_fini(&r);
}

/* --- the loop -------------------------------------------------------------------------------- */

static void take_signal(struct run *run, int number)
{
	if (number != SIGTERM && number != SIGINT) {
		if (!run->child.has_it)
			kill(run->child.pid, number);
		return;
	}
	if (run->stop == 0 && run->was_registered)
		reconnect(run);
	/* The second one has no patience. */
	run->stop_ms = kith_now_ms();
	if (run->stop == 0 && run->is_registered) {
		drain(run);
		run->stop_ms = kith_now_ms() + run->grace_ms;
	}
	if (run->child.has_it) /* and a second one would have no patience there */
		run->stop_ms = INT64_MAX;
	run->stop = number;
}

/* What is due. When it is to be called again, in milliseconds; -1: when something comes. */
static int step(struct run *run)
{
	int64_t now = kith_now_ms(), next = INT64_MAX;

	if (run->stop == 0 && !run->is_registered && now >= run->try_ms) {
		if (run->wants_port && !is_open(run)) {
			run->try_ms = kith_now_ms() + PROBE_MS;
		} else {
			run->wants_port = false;
			try_to_enroll(run);
		}
		now = kith_now_ms();
	}
	if (run->stop != 0 && now >= run->stop_ms) {
		kill(run->child.pid, run->stop);
		run->stop_ms = INT64_MAX;
	}
	if (run->stop != 0)
		next = run->stop_ms;
	else if (!run->is_registered)
		next = run->try_ms;
	if (next == INT64_MAX)
		return -1;
	return next <= now ? 0 : next - now > 60000 ? 60000 : (int)(next - now);
}

static void loop(struct run *run)
{
	while (!run->child.has_ended) {
		const int timeout_ms = step(run);
		struct pollfd p[2] = {
			{.fd = run->child.signals, .events = POLLIN},
			{.fd = run->is_registered ? run->k.x.fd : -1, .events = POLLIN},
		};
		int number;

		if (poll(p, 2, timeout_ms) < 0 && errno != EINTR)
			break;
		if (p[1].revents != 0)
			lose(run);
		while ((number = kith_child_signal(&run->child)) != 0)
			take_signal(run, number);
	}
}

static enum kith_exit kith_cmd_run(struct kith_cli *c, const struct kith_args *a)
{
	struct run run = {.c = c,
			  .args = a,
			  .k = {.x = {.fd = -1}},
			  .retry_ms = RETRY_MS,
			  .stop_ms = INT64_MAX};
	enum kith_exit got = read_flags(&run);

	if (got == KITH_EXIT_YES)
		got = kith_child_start(&run.child, c, a->operands);
	if (got != KITH_EXIT_YES)
		return got;
	if (!c->timeout_given)
		c->timeout_ms = TIMEOUT_MS;
	c->accepts_unstored = true; /* a full disk must not end the program */
	loop(&run);
	kith_caller_close(&run.k);
	return run.is_refused ? c->failure.exit : (enum kith_exit)run.child.status;
}

const struct kith_verb kith_verb_run = {
	.group = "change",
	.name = "run",
	.args = "COMMAND...",
	.synopsis = "register a service while a program runs",
	.help = "Starts COMMAND and registers the service: at once, or with --ready-tcp when its\n"
		"port accepts a connection. SIGTERM and SIGINT drain the service and are then\n"
		"passed to COMMAND. The service is deregistered when either process exits, for\n"
		"any reason. Exits with the status of COMMAND. Put kith's flags before it:\n"
		"  kith run --service web:8080 --ready-tcp ./web -x",
	.flags = kith_run_flags,
	.operands_min = 1,
	.operands_max = -1,
	.operands = KITH_OPERANDS_COMMAND,
	.run = kith_cmd_run,
};
