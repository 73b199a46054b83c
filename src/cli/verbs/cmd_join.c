/* SPDX-License-Identifier: ISC */
/*
 * `kith join FILE|-` installs an identity file, with no daemon running;
 * `kith join ADDR...` asks the running daemon to join through more seeds.
 */
#include "cli/verbs/cmd_join.h"
#include "cli/verbs/verb.h"

#include "cli/rpc/ask.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/install/install.h"
#include "seal/hash.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
	JOIN_WAIT_MS = 10000,    /* how long kithd is to wait for seeds */
	JOIN_TIMEOUT_MS = 15000, /* and we for kithd */
	JOIN_WAIT_MAX_MS = 60000 /* kithd's own bound */
};

static const struct kith_flag kith_join_flags[] = {
	{"state", 0, "DIR", "the state directory to install a file into"},
	{"config", 0, "DIR", "the directory of kith.conf"},
	{"ticket", 0, NULL, "require FILE to be a ticket"},
	{"force", 0, NULL, "install FILE even if it is older, ends sooner or has former keys"},
	{"first", 0, NULL, "this is a new cluster's first host: be ready without a peer"},
	{"name", 'n', "NAME", "member name, with a ticket (default: the host name, or generated)"},
	{NULL, 0, NULL, NULL},
};

/* --- join FILE ------------------------------------------------------------------------------- */

static enum kith_exit parse(struct kith_cli *c, const char *name, const char *text, size_t len,
			    struct kith_idfile *f)
{
	struct kith_report report = {.text = NULL};
	enum kith_file_result result = kith_idfile_parse(name, text, len, f, &report);
	enum kith_exit got = KITH_EXIT_YES;

	if (result != KITH_FILE_OK)
		got = kith_admit_file_failure(c, result, &report, name,
					      "use the file that kith admit printed, unchanged");
	kith_report_clear(&report);
	return got;
}

enum kith_exit kith_join_read(struct kith_cli *c, const char *path, struct kith_idfile *f)
{
	char buf[KITH_IDFILE_TEXT_MAX + 1], *text = NULL;
	struct kith_report report = {.text = NULL};
	enum kith_file_result result;
	enum kith_exit got;
	size_t len = 0;

	if (strcmp(path, "-") == 0) {
		got = kith_admit_read_input(c, buf, sizeof(buf) - 1, &len);
		buf[len] = '\0';
		if (got == KITH_EXIT_YES)
			got = parse(c, "-", buf, len, f);
		kith_wipe(buf, sizeof(buf));
		return got;
	}
	result = kith_file_read(path, 0, &text, &len, &report);
	if (result != KITH_FILE_OK) {
		got = kith_admit_file_failure(c, result, &report, path, NULL);
		kith_report_clear(&report);
		return got;
	}
	got = parse(c, path, text, len, f);
	kith_file_free(&text, len);
	return got;
}

static enum kith_exit tell(struct kith_cli *c, const struct kith_install *in,
			   const struct kith_enrolment *e, const char *path)
{
	static const char hint[] = "to install it as it is: kith join --force FILE";
	const struct kith_idfile *f = &e->plan.file;
	const struct kith_certificate cert = kith_admit_certificate(f);
	const bool is_ahead = e->plan.verdict == KITH_PLAN_POOLED || e->plan.verdict == KITH_PLAN_EARLIER;
	const bool is_done = is_ahead || e->in.is_running;
	const bool is_changed = e->changes_file || e->completes || in->config_written;
	char start[2 * KITH_PLACE_MAX + 64], end[KITH_DATE_TEXT], host[KITH_NAME_MAX + 1];
	struct kith_answer an;

	kith_install_start(in, start, sizeof(start));
	kith_admit_date(cert.not_after, end);
	if (kith_enrol_may_be_copy(e, host))
		fprintf(c->err,
			"kith: warning: the host %s keeps the name and identity of %s\n"
			"      If it is a copy, stop kithd and repeat the command with --name %s.\n"
			"      Otherwise, --name %s avoids this warning.\n",
			host, f->name, host, f->name);
	if (e->plan.skips_key)
		kith_cli_say(c, "the file has a former cluster key, so this host keeps its own\n  %s", hint);
	if (is_ahead)
		kith_cli_say(c, "%s has %s, until %s; %s\n  %s", f->name,
			     e->plan.verdict == KITH_PLAN_POOLED ? "its pool's certificate" : "a newer certificate",
			     end,
			     e->changes_keys_or_seeds ? "it took the keys and seeds"
			     : e->changes_defaults    ? "it took the default of node.absence or network.metered"
						      : "nothing changed",
			     hint);
	else if (is_done && !is_changed)
		kith_cli_say(c, "%s is already a member until %s; nothing changed", f->name, end);
	else if (is_done)
		kith_cli_say(c, "%s has taken the %s, and is a member until %s", f->name,
			     e->in.offered.file->has_ticket ? "ticket" : "file", end);
	if (c->json) {
		kith_answer_init(&an, true);
		kith_answer_text(&an, "cluster", f->cluster);
		kith_answer_text(&an, "name", f->name);
		kith_answer_text(&an, "zone", cert.zone);
		kith_answer_time(&an, "not_after", cert.not_after);
		kith_answer_text(&an, "state_dir", in->state_dir);
		kith_answer_text(&an, "config_file",
				 !is_done && in->config_path[0] != '\0' ? in->config_path : NULL);
		kith_answer_text(&an, "next", is_done ? NULL : start);
		kith_write_key_bool(&an.w, "changed", is_changed);
		return kith_answer_print(&an, c);
	}
	if (is_done)
		return KITH_EXIT_YES;
	kith_cli_say(c, "this host is %s in cluster %s", f->name, f->cluster);
	kith_cli_say(c, "  %s  %s", in->state_dir,
		     e->changes_file || e->completes ? "identity, epoch and cluster.join written"
						     : "already has this file; not changed");
	kith_install_say(in, c);
	if (f->seed_count == 0)
		kith_cli_say(c,
			     "  the file lists no seed: start kithd, then run kith join ADDR with any "
			     "member's address");
	if (strcmp(path, "-") != 0)
		kith_cli_say(c, "  %s is no longer needed: remove it", path);
	kith_install_say_next(c, start);
	return KITH_EXIT_YES;
}

struct request {
	const char *state, *config, *name; /* NULL: the default */
	bool needs_ticket, is_forced, is_first;
};

static enum kith_exit check_kind(struct kith_cli *c, const struct request *q, const struct kith_idfile *f)
{
	if (f->has_ticket && q->is_first)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "admit the first host by name",
				     "--first takes no ticket, because a ticket admits many hosts");
	if (f->has_ticket || !q->needs_ticket)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
			     "install it on that host, without --ticket and --name",
			     "this is the identity file of %s, not a ticket", f->name);
}

static enum kith_exit join_file(struct kith_cli *c, const struct request *q, const char *path)
{
	struct kith_enrolment e = {.in = {.name = q->name, .is_forced = q->is_forced},
				   .is_first = q->is_first};
	struct kith_install in = {.is_open = false};
	struct kith_idfile file;
	enum kith_exit got = kith_join_read(c, path, &file);
	struct stat st;

	if (got == KITH_EXIT_YES && stat(path, &st) == 0 && (st.st_mode & 077) != 0)
		kith_cli_say(c, "Other users can read %s: remove it afterwards.", path);
	if (got == KITH_EXIT_YES)
		got = check_kind(c, q, &file);
	if (got == KITH_EXIT_YES)
		got = kith_install_find(&in, c, q->state, q->config);
	if (got == KITH_EXIT_YES)
		got = kith_install_file(&in, c, &file, &e);
	if (got == KITH_EXIT_YES)
		got = tell(c, &in, &e, path);
	kith_install_close(&in);
	kith_enrol_close(&e);
	kith_idfile_wipe(&file);
	return got;
}

/* --- join ADDR ------------------------------------------------------------------------------- */

static void print_seeds(struct kith_cli *c, struct kith_reply *r)
{
	static const char *const heads[] = {"RESULT", "SEED", "ADDRESS", "DETAIL", NULL};
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "seeds"));
	struct kith_value seed;
	KITH_SCOPED_TABLE(t);

	kith_table_init(&t, heads);
	while (kith_value_next(&walk, &seed)) {
		const char *result = kith_reply_text(r, seed, "result", "pending");
		const char *cells[] = {result, kith_reply_text(r, seed, "text", "?"),
				       kith_reply_text(r, seed, "addr", NULL),
				       kith_reply_text(r, seed, "message", NULL)};

		kith_table_row(&t, strcmp(result, "joined") == 0 ? KITH_COLOR_GOOD : KITH_COLOR_WARN,
			       cells);
	}
	if (t.rows > 0)
		kith_table_print(&t, c);
}

static enum kith_exit join_addrs(struct kith_cli *c, const struct kith_args *a)
{
	uint64_t wait_ms = JOIN_WAIT_MS;
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;

	if (c->timeout_given)
		wait_ms = (uint64_t)c->timeout_ms - (uint64_t)c->timeout_ms / 10;
	else
		c->timeout_ms = JOIN_TIMEOUT_MS;
	kith_ask_init(&q);
	kith_write_key_array(&q.w, "addrs");
	for (int i = 0; i < a->operand_count; i++)
		kith_write_text(&q.w, a->operands[i]);
	kith_write_end(&q.w);
	kith_write_key_u64(&q.w, "wait_ms", wait_ms < JOIN_WAIT_MAX_MS ? wait_ms : JOIN_WAIT_MAX_MS);
	got = kith_ask(&q, c, "kith.join", &r);
	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, r.root);
	} else if (!c->json) {
		print_seeds(c, &r);
		if (got == KITH_EXIT_YES)
			kith_cli_say(c, "%llu of %d answered. Next: kith members",
				     (unsigned long long)kith_reply_uint(r.root, "contacted", 0),
				     a->operand_count);
	}
	return got;
}

/* A file is what stands there, or looks like a path; everything else is an address. */
static bool is_file(const char *operand)
{
	size_t len = strlen(operand);
	struct stat st;

	return strcmp(operand, "-") == 0 || strchr(operand, '/') != NULL ||
	       (len > 5 && strcmp(operand + len - 5, ".join") == 0) || stat(operand, &st) == 0;
}

static enum kith_exit kith_cmd_join(struct kith_cli *c, const struct kith_args *a)
{
	const struct request q = {.state = kith_args_get(a, "state"),
				  .config = kith_args_get(a, "config"),
				  .name = kith_args_get(a, "name"),
				  .is_forced = kith_args_has(a, "force"),
				  .is_first = kith_args_has(a, "first"),
				  .needs_ticket = kith_args_has(a, "ticket") || kith_args_has(a, "name")};

	if (!is_file(a->operands[0])) {
		if (kith_args_has(a, "state") || kith_args_has(a, "config") || kith_args_has(a, "name") ||
		    kith_args_has(a, "ticket") || q.is_forced || q.is_first)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
					     "'%s' is not a file, and these flags need one",
					     a->operands[0]);
		return join_addrs(c, a);
	}
	if (a->operand_count > 1)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith help join",
				     "unexpected argument '%s': give only one identity file",
				     a->operands[1]);
	return join_file(c, &q, a->operands[0]);
}

const struct kith_verb kith_verb_join = {
	.group = "change",
	.name = "join",
	.args = "FILE|-|ADDR...",
	.synopsis = "install an identity file, or contact seeds",
	.help = "With FILE (- for standard input), verifies an identity file or ticket and\n"
		"installs it in the state directory. kithd must be stopped, unless a host that\n"
		"joined with a ticket takes another ticket. The installed file or an older one\n"
		"changes nothing, and succeeds.\n"
		"With ADDR, an address or host name with an optional :port, the running kithd\n"
		"contacts that seed. Exits with 6 if no seed answers.\n"
		"An argument is a FILE if it contains a slash, ends in .join or exists as a file.\n"
		"With --json, changed is false if the host needed nothing.",
	.example = "db-1.join",
	.flags = kith_join_flags,
	.operands_min = 1,
	.operands_max = -1,
	.operands = KITH_OPERANDS_FILES,
	.via = kith_via_refused,
	.run = kith_cmd_join,
};
