/* SPDX-License-Identifier: ISC */
#include "cli/rpc/on_change.h"

#include "base/mem.h"
#include "cli/common/answer.h"
#include "cli/host/child.h"
#include "cli/host/ssh.h"
#include "seal/hash.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
	PAUSE_MS = 100, /* between two listings, so that a busy cluster costs kithd little */
	RETRY_MS = 5000,
	WAIT_MS = 60000,
	QUIET_PERIODS_MAX = 4, /* so that steady changes cannot postpone a run for ever */
	DIGEST_BYTES = 16
};

struct follower {
	struct kith_cli *cli;
	const struct kith_listing *what;
	const char *command;
	int64_t quiet_ms, timeout_ms; /* 0: none */
	uint8_t seen[DIGEST_BYTES];   /* the digest of the last list */
	uint8_t given[DIGEST_BYTES];  /* that of the command's last list */
	bool is_taken;		      /* the command has succeeded with its last list */
	int64_t changed_ms;	      /* when the list last changed */
	int64_t outdated_ms;	      /* when it began to differ from the command's, or 0 */
};

/* Mixes in the fields that count as a change. Notes, round-trip times and suspicions change by
 * themselves. So does the order of --near, which the exclusive or ignores. */
static bool add_to_digest(uint8_t digest[DIGEST_BYTES], struct kith_value instance)
{
	static const char *const keys[] = {
		"name", "id",	"node",	  "zone",   "addrs",  "port",	     "ports",
		"tags", "meta", "weight", "health", "usable", "maintenance", "weight_percent"};
	uint8_t hash[DIGEST_BYTES];
	struct kith_buf fields;
	struct kith_writer w;
	bool is_whole;

	kith_buf_init(&fields, &kith_alloc_libc, SIZE_MAX / 4);
	kith_write_init(&w, &kith_form_json, &fields);
	kith_write_array(&w);
	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		kith_write_value(&w, kith_reply_get(instance, keys[i]));
	if (!kith_reply_bool(instance, "usable", true))
		kith_write_value(&w, kith_reply_get(instance, "reason"));
	kith_write_end(&w);
	is_whole = kith_write_done(&w);
	kith_hash(hash, sizeof(hash), "kth.on-change", NULL, 0,
		  &(struct kith_bytes){fields.p, fields.len}, 1);
	for (size_t i = 0; i < DIGEST_BYTES; i++)
		digest[i] ^= hash[i];
	kith_buf_fini(&fields);
	return is_whole;
}

static const int stop_signals[] = {SIGTERM, SIGHUP, SIGINT, SIGQUIT};

/* Returns true if the command succeeded. A signal ends kith only after the command, or this run
 * could overlap the first run of a restarted kith. */
static bool await_command(const struct follower *f, struct kith_child *child, int signals)
{
	const int64_t deadline_ms = f->timeout_ms > 0 ? kith_now_ms() + f->timeout_ms : INT64_MAX;
	struct kith_signal s;
	bool is_late;
	int stop = 0;

	while (!child->has_exited && kith_now_ms() < deadline_ms) {
		struct pollfd p[] = {{signals, POLLIN, 0}, {child->link, POLLIN, 0}};

		kith_poll_until(p, 2, deadline_ms);
		kith_child_update(child);
		while (kith_signals_next(signals, &s)) {
			stop = s.number;
			if (stop == SIGTERM || stop == SIGHUP) /* these let the run finish */
				continue;
			if (!kith_child_has_received(child, &s))
				kith_child_signal_all(child, stop);
			kith_child_end(child);
		}
	}
	is_late = !child->has_exited;
	if (is_late)
		kith_child_end(child);
	else
		kith_child_release(child);
	kith_child_wait(child);
	if (stop != 0)
		kith_signals_obey(stop);
	if (is_late)
		kith_cli_say(f->cli,
			     "kith: the command timed out after %gs; it runs again in %d seconds",
			     (double)f->timeout_ms / 1000, RETRY_MS / 1000);
	else if (child->status != 0)
		kith_cli_say(f->cli,
			     "kith: the command failed with status %d; it runs again in %d seconds",
			     child->status, RETRY_MS / 1000);
	return !is_late && child->status == 0;
}

/* Returns 0 or an errno. */
static int start_command(const struct follower *f, const struct kith_pages *p,
			 struct kith_child *child)
{
	struct kith_program program = {.script = f->command,
				       .kill_after_ms = KITH_SCRIPT_KILL_AFTER_MS};
	struct kith_cli redirected = *f->cli;
	int error = ENOMEM;

	redirected.out = kith_child_new_input();
	if (redirected.out == NULL)
		return errno;
	program.input = fileno(redirected.out);
	if (kith_pages_print_json(&redirected, p, f->what) == KITH_EXIT_YES &&
	    kith_child_rewind(redirected.out))
		error = kith_child_start(child, &program);
	fclose(redirected.out);
	return error;
}

static bool run(const struct follower *f, const struct kith_pages *p)
{
	struct kith_child child = {.link = -1};
	bool has_succeeded = false;
	int signals, error;
	sigset_t stops;

	sigemptyset(&stops);
	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		sigaddset(&stops, stop_signals[i]);
	signals = kith_signals_open(&stops);
	error = signals >= 0 ? start_command(f, p, &child) : errno;
	if (error == 0)
		has_succeeded = await_command(f, &child, signals);
	else
		kith_cli_say(f->cli, "kith: cannot start the command: %s", strerror(error));
	if (signals >= 0)
		close(signals);
	kith_signals_unblock();
	return has_succeeded;
}

static void exit_by(int number)
{
	_exit(128 + number);
}

/* The first process of a container gets only the signals that it catches, and inherits orphans. */
static void act_as_init(void)
{
	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		if (signal(stop_signals[i], exit_by) == SIG_IGN)
			(void)signal(stop_signals[i], SIG_IGN);
	(void)signal(SIGCHLD, SIG_IGN);
}

static enum kith_exit await_change(struct kith_cli *c, uint64_t index, int64_t wait_ms)
{
	const struct kith_watched everything = {
		.kind = NULL}; /* a member's state concerns its services */
	struct kith_caller k;
	struct kith_reply r;
	enum kith_exit got = kith_caller_open(&k, c);

	kith_reply_init(&r);
	if (got == KITH_EXIT_YES)
		got = kith_ask_changes(&k, &everything, &index,
				       wait_ms < WAIT_MS ? wait_ms : WAIT_MS, &r);
	kith_reply_fini(&r);
	kith_caller_close(&k);
	return got;
}

/* Records the current list, and returns the time until the command is due. */
static int64_t schedule(struct follower *f, const uint8_t digest[DIGEST_BYTES])
{
	const int64_t now_ms = kith_now_ms();
	int64_t quiet_at_ms, latest_ms;

	if (memcmp(digest, f->seen, DIGEST_BYTES) != 0)
		f->changed_ms = now_ms;
	memcpy(f->seen, digest, DIGEST_BYTES);
	if (!f->is_taken)
		return 0;
	if (memcmp(digest, f->given, DIGEST_BYTES) == 0) {
		f->outdated_ms = 0;
		return WAIT_MS;
	}
	if (f->outdated_ms == 0)
		f->outdated_ms = now_ms;
	quiet_at_ms = f->changed_ms + f->quiet_ms;
	latest_ms = f->outdated_ms + QUIET_PERIODS_MAX * f->quiet_ms;
	return (quiet_at_ms < latest_ms ? quiet_at_ms : latest_ms) - now_ms;
}

/* Runs the command if the list is new to it, then waits for a reason to list again. */
static enum kith_exit follow(struct follower *f, const struct kith_pages *p)
{
	uint8_t digest[DIGEST_BYTES] = {0};
	struct kith_value instance;
	int64_t wait_ms, recheck_ms;

	for (size_t page = 0; page < p->count; page++) {
		struct kith_value_walk walk = kith_pages_walk(p, page, f->what);

		while (kith_value_next(&walk, &instance))
			if (!add_to_digest(digest, instance))
				return kith_cli_fail_errno(f->cli, ENOMEM, NULL,
							   "cannot list the services");
	}
	wait_ms = schedule(f, digest);
	if (wait_ms <= 0) {
		f->is_taken = run(f, p);
		memcpy(f->given, digest, sizeof(digest));
		f->outdated_ms = 0;
		wait_ms = WAIT_MS;
	}
	/* Some values of a filter change without an event. */
	recheck_ms = (int64_t)kith_reply_uint(p->all[0].root, "recheck_ms", WAIT_MS);
	wait_ms = recheck_ms < wait_ms ? recheck_ms : wait_ms;
	if (f->is_taken)
		return await_change(f->cli, kith_reply_uint(p->all[0].root, "index", 0), wait_ms);
	(void)poll(NULL, 0, RETRY_MS);
	return KITH_EXIT_YES;
}

enum kith_exit kith_on_change(struct kith_cli *c, const struct kith_args *a,
			      const struct kith_listing *what, const char *command)
{
	struct follower f = {.cli = c, .what = what, .command = command};
	bool is_reported = false;
	enum kith_exit got;

	if (*command == '\0' || c->json)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
				     "to print each list as JSON: --on-change cat",
				     "--on-change needs a command, and cannot be used with --json");
	if (kith_args_duration(c, a, "quiet-period", &f.quiet_ms) != KITH_EXIT_YES ||
	    kith_args_duration(c, a, "command-timeout", &f.timeout_ms) != KITH_EXIT_YES)
		return KITH_EXIT_USAGE;
	if (getpid() == 1)
		act_as_init();
	for (;;) {
		struct kith_pages p = {.all = NULL};

		got = kith_pages_fetch(c, a, what, &p);
		if (got == KITH_EXIT_YES) {
			is_reported = false;
			got = follow(&f, &p);
		}
		kith_pages_fini(&p);
		if (got != KITH_EXIT_YES && (kith_ssh_is_lost(c) || (got != KITH_EXIT_UNREACHABLE &&
								     got != KITH_EXIT_TIMEOUT)))
			return got;
		if (got != KITH_EXIT_YES && !is_reported)
			kith_cli_say(c, "kith: %s; waiting for kithd", c->failure.message);
		is_reported = got != KITH_EXIT_YES;
		c->failure = (struct kith_failure){.exit = KITH_EXIT_YES};
		(void)poll(NULL, 0, PAUSE_MS);
	}
}
