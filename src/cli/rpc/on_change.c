/* SPDX-License-Identifier: ISC */
#include "cli/rpc/on_change.h"

#include "base/mem.h"
#include "cli/common/answer.h"
#include "seal/hash.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

enum {
	PAUSE_MS = 100, /* between two listings, so that a busy cluster costs kithd little */
	RETRY_MS = 5000,
	WAIT_MS = 60000,
	DIGEST_BYTES = 16
};

struct follower {
	struct kith_cli *cli;
	const struct kith_listing *what;
	const char *command;
	uint8_t digest[DIGEST_BYTES]; /* of the last list */
	bool is_taken;		      /* the command has succeeded with that list */
};

/* Mixes in the fields that count as a change. Notes, round-trip times and suspicions change by
 * themselves. So does the order of --near, which the exclusive or ignores. */
static bool add_to_digest(uint8_t digest[DIGEST_BYTES], struct kith_value instance)
{
	static const char *const keys[] = {"name",   "id",     "node",	     "zone", "addrs",
					   "port",   "ports",  "tags",	     "meta", "weight",
					   "health", "usable", "maintenance"};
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

/* Waits for the command's end, and reports a failure. A request to stop waits too, or this run
 * could overlap the first run of a restarted kith. */
static bool run(const struct follower *f, const struct kith_pages *p)
{
	struct kith_cli piped = *f->cli;
	void (*on_sigpipe)(int);
	sigset_t stops, before;
	bool is_written;
	int status;

	piped.out = popen(f->command, "w"); /* NOLINT(cert-env33-c): the user's own shell command */
	if (piped.out == NULL) {
		kith_cli_say(f->cli, "kith: cannot start the command: %s", strerror(errno));
		return false;
	}
	sigemptyset(&stops);
	sigaddset(&stops, SIGTERM);
	sigaddset(&stops, SIGHUP);
	sigprocmask(SIG_BLOCK, &stops, &before); /* after popen(), or the command inherits it */
	on_sigpipe = signal(SIGPIPE, SIG_IGN);	 /* the command need not read the list */
	is_written = kith_pages_print_json(&piped, p, f->what) == KITH_EXIT_YES;
	(void)fflush(piped.out);
	status = pclose(piped.out);
	(void)signal(SIGPIPE, on_sigpipe);
	sigprocmask(SIG_SETMASK, &before, NULL);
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
	uint8_t digest[DIGEST_BYTES] = {0};
	struct kith_value instance;

	for (size_t page = 0; page < p->count; page++) {
		struct kith_value_walk walk = kith_pages_walk(p, page, f->what);

		while (kith_value_next(&walk, &instance))
			if (!add_to_digest(digest, instance))
				return kith_cli_fail_errno(f->cli, ENOMEM, NULL,
							   "cannot list the services");
	}
	f->is_taken = (f->is_taken && memcmp(digest, f->digest, sizeof(digest)) == 0) || run(f, p);
	memcpy(f->digest, digest, sizeof(digest));
	if (f->is_taken)
		return await_change(f->cli, kith_reply_uint(p->all[0].root, "index", 0));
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
			return got;
		if (got != KITH_EXIT_YES && !is_reported)
			kith_cli_say(c, "kith: %s; waiting for kithd", c->failure.message);
		is_reported = got != KITH_EXIT_YES;
		c->failure = (struct kith_failure){.exit = KITH_EXIT_YES};
		(void)poll(NULL, 0, PAUSE_MS);
	}
}
