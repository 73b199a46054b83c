/* SPDX-License-Identifier: ISC */
#include "cli/rpc/on_change.h"

#include "base/mem.h"
#include "cli/common/answer.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

enum {
	PAUSE_MS = 100, /* between two listings, so that a busy cluster costs kithd little */
	RETRY_MS = 5000,
	WAIT_MS = 60000
};

struct follower {
	struct kith_cli *cli;
	const struct kith_listing *what;
	const char *command;
	struct kith_buf
		taken; /* summary of the last list; empty until the command has succeeded with it */
};

/* Writes the fields that count as a change. Notes, round-trip times and suspicions change by
 * themselves. */
static bool summarise(const struct follower *f, const struct kith_pages *p,
		      struct kith_buf *summary)
{
	static const char *const keys[] = {"name",  "id",   "node", "zone",   "addrs",	"port",
					   "ports", "tags", "meta", "weight", "health", "usable"};
	struct kith_value instance;
	struct kith_writer w;

	kith_write_init(&w, &kith_form_json, summary);
	kith_write_array(&w);
	for (size_t page = 0; page < p->count; page++) {
		struct kith_value_walk walk = kith_pages_walk(p, page, f->what);

		while (kith_value_next(&walk, &instance))
			for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
				kith_write_value(&w, kith_reply_get(instance, keys[i]));
	}
	kith_write_end(&w);
	return kith_write_done(&w);
}

/* Waits for the command's end, and reports a failure. */
static bool run(const struct follower *f, const struct kith_pages *p)
{
	struct kith_cli piped = *f->cli;
	void (*on_sigpipe)(int);
	bool is_written;
	int status;

	piped.out = popen(f->command, "w"); /* NOLINT(cert-env33-c): the user's own shell command */
	if (piped.out == NULL) {
		kith_cli_say(f->cli, "kith: cannot start the command: %s", strerror(errno));
		return false;
	}
	on_sigpipe = signal(SIGPIPE, SIG_IGN); /* the command need not read the list */
	is_written = kith_pages_print_json(&piped, p, f->what) == KITH_EXIT_YES;
	(void)fflush(piped.out);
	status = pclose(piped.out);
	(void)signal(SIGPIPE, on_sigpipe);
	if (status != 0)
		kith_cli_say(f->cli,
			     "kith: the command failed with status %d; it runs again in %d seconds",
			     WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
			     RETRY_MS / 1000);
	return is_written && status == 0;
}

static enum kith_exit await_change(struct kith_cli *c, uint64_t index)
{
	const struct kith_watched everything = {
		.kind = NULL}; /* a member's state concerns its services */
	struct kith_caller k;
	struct kith_reply r;
	enum kith_exit got = kith_caller_open(&k, c);

	kith_reply_init(&r);
	if (got == KITH_EXIT_YES)
		got = kith_ask_changes(&k, &everything, &index, WAIT_MS, &r);
	kith_reply_fini(&r);
	kith_caller_close(&k);
	return got;
}

/* Runs the command if the list is new to it, then waits for a reason to list again. */
static enum kith_exit follow(struct follower *f, const struct kith_pages *p)
{
	struct kith_buf summary;
	bool is_taken;

	kith_buf_init(&summary, &kith_alloc_libc, SIZE_MAX / 4);
	if (!summarise(f, p, &summary)) {
		kith_buf_fini(&summary);
		return kith_cli_fail_errno(f->cli, ENOMEM, NULL, "cannot list the services");
	}
	is_taken =
		(summary.len == f->taken.len && memcmp(summary.p, f->taken.p, summary.len) == 0) ||
		run(f, p);
	kith_buf_fini(&f->taken);
	f->taken = summary;
	if (is_taken)
		return await_change(f->cli, kith_reply_uint(p->all[0].root, "index", 0));
	f->taken.len = 0;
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
	(void)signal(SIGCHLD, SIG_DFL); /* if the parent ignored it, pclose() would get no status */
	kith_buf_init(&f.taken, &kith_alloc_libc, 0);
	for (;;) {
		struct kith_pages p = {.all = NULL};

		got = kith_pages_fetch(c, a, what, &p);
		if (got == KITH_EXIT_YES) {
			is_reported = false;
			got = follow(&f, &p);
		}
		kith_pages_fini(&p);
		if (got != KITH_EXIT_YES && got != KITH_EXIT_UNREACHABLE &&
		    got != KITH_EXIT_TIMEOUT)
			break;
		if (got != KITH_EXIT_YES && !is_reported)
			kith_cli_say(c, "kith: %s; waiting for kithd", c->failure.message);
		is_reported = got != KITH_EXIT_YES;
		c->failure = (struct kith_failure){.exit = KITH_EXIT_YES};
		(void)poll(NULL, 0, PAUSE_MS);
	}
	kith_buf_fini(&f.taken);
	return got;
}
