/* SPDX-License-Identifier: ISC */
/* kith handle: runs scripts for events and queries. */
#include "base/text.h"
#include "cli/common/answer.h"
#include "cli/handle/supervisor.h"
#include "cli/handle/waiting.h"
#include "cli/host/place.h"
#include "cli/verbs/verb.h"
#include "files/disk.h"
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

static const struct kith_flag flags[] = {
	{"file", 0, "FILE", "read the handlers from FILE (default: handlers.conf)"},
	{"from", 0, "SENDERS", "members that may trigger the HANDLER operands"},
	{"state", 0, "DIR", "store each handler's position in DIR"},
	{"replay", 0, NULL, "give a new handler the events of the last hour too"},
	{"check", 0, NULL, "validate the handlers and exit"},
	{NULL, 0, NULL, NULL},
};

static void read_file(const struct kith_args *a, struct kith_handlers *all,
		      struct kith_report *report)
{
	char dir[KITH_PLACE_MAX], usual[KITH_PLACE_MAX + sizeof("/handlers.conf")], *text;
	const char *path = kith_args_get(a, "file");
	enum kith_file_result result;
	size_t len;

	if (path == NULL && !kith_place_config(NULL, dir)) {
		kith_report_add(report, NULL, 0, "HOME is not set: use --file FILE");
		return;
	}
	if (path == NULL) {
		snprintf(usual, sizeof(usual), "%s/handlers.conf", dir);
		path = usual;
	}
	result = kith_file_read(path, 0, &text, &len, report);
	if (result == KITH_FILE_ABSENT)
		kith_report_add(report, path, 0,
				"no such file: create it, or pass a handler as an argument");
	if (result != KITH_FILE_OK)
		return;
	kith_handlers_parse(all, path, (struct kith_bytes){(const uint8_t *)text, len}, report);
	kith_file_free(&text, len);
}

static void read_operands(const struct kith_args *a, struct kith_handlers *all,
			  struct kith_report *report)
{
	char from[2 * KITH_HANDLER_LINE_MAX]; /* the parser reports the excess */
	const char *value;
	struct kith_text t;

	kith_text_init(&t, from, sizeof(from));
	for (unsigned at = 0; (value = kith_args_next(a, "from", &at)) != NULL;) {
		kith_text_str(&t, value);
		kith_text_str(&t, " ");
	}
	for (int i = 0; i < a->operand_count && report->count == 0; i++)
		kith_handlers_add(all, a->operands[i], t.len > 0 ? from : NULL, report);
}

/* Returns the handlers, to be freed; or NULL and a failure. */
static struct kith_handlers *load(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_handlers *all = calloc(1, sizeof(*all));
	const bool has_file = a->operand_count == 0;
	struct kith_report report = {0};

	if (all == NULL) {
		kith_cli_fail_errno(c, ENOMEM, NULL, "cannot read the handlers");
		return NULL;
	}
	if (has_file)
		read_file(a, all, &report);
	else
		read_operands(a, all, &report);
	if (report.count == 0)
		return all;
	kith_cli_fail(c, has_file ? KITH_EXIT_CONFIG : KITH_EXIT_USAGE,
		      has_file ? "config" : "usage", "see man kith-events", "%.*s%s",
		      (int)strcspn(kith_report_text(&report), "\n"), kith_report_text(&report),
		      report.count > 1 ? " (more errors follow it)" : "");
	kith_report_clear(&report);
	free(all);
	return NULL;
}

/* The default is beside kithd's directory, because kithd's user must not control it. */
static enum kith_exit lock_state(struct kith_cli *c, const char *given, char dir[KITH_PLACE_MAX],
				 int *fd)
{
	static const char suffix[] = "-handle";
	int error;

	if (!kith_place_state(given, dir) || strlen(dir) + sizeof(suffix) > KITH_PLACE_MAX)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use --state DIR",
				     "the path of the state directory is empty or too long");
	if (given == NULL)
		memcpy(dir + strlen(dir), suffix, sizeof(suffix));
	error = kith_place_make(dir, 0700);
	*fd = error == 0 ? open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	if (*fd < 0)
		return kith_cli_fail_errno(c, error != 0 ? error : errno, "use --state DIR",
					   "cannot use %s", dir);
	if (flock(*fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return kith_cli_fail(c, KITH_EXIT_REFUSED, "refused", "stop it, or use --state DIR",
				     "%s is in use by another process", dir);
	return KITH_EXIT_YES;
}

static void reload(struct kith_supervisor *s, const struct kith_args *a)
{
	struct kith_handlers *all = load(s->c, a);

	if (all == NULL) {
		fprintf(s->c->err, "kith: reload failed, nothing changed: %s\n",
			s->c->failure.message);
		s->c->failure = (struct kith_failure){0};
		return;
	}
	s->is_reloading = true;
	if (kith_supervisor_set(s, all) == KITH_EXIT_YES)
		kith_cli_say(s->c, "reloaded; handlers: %u", all->count);
	else
		fprintf(s->c->err, "kith: reload incomplete: %s\n", s->c->failure.message);
	s->c->failure = (struct kith_failure){0};
	free(all);
}

static enum kith_exit serve(struct kith_cli *c, const struct kith_args *a,
			    const struct kith_handlers *all)
{
	struct kith_supervisor s = {.c = c, .options.replay = kith_args_has(a, "replay")};
	const bool has_file = a->operand_count == 0;
	/* Without a file to reload, a hangup stops it, except under nohup(1). */
	const bool reloads = has_file || signal(SIGHUP, SIG_DFL) == SIG_IGN;
	enum kith_exit got = KITH_EXIT_YES;
	char dir[KITH_PLACE_MAX];
	int lock = -1;

	if (has_file || kith_args_has(a, "state")) {
		got = lock_state(c, kith_args_get(a, "state"), dir, &lock);
		s.options.state_dir = dir;
	}
	kith_waiting_init();
	if (all->count == 0)
		kith_cli_say(c, "kith: the file has no handlers; add one and send SIGHUP");
	if (got == KITH_EXIT_YES)
		got = kith_supervisor_set(&s, all);
	while (got == KITH_EXIT_YES) {
		got = kith_supervisor_wait(&s);
		if (got != KITH_EXIT_YES || kith_got_stop || !reloads)
			break;
		reload(&s, a);
	}
	kith_supervisor_stop(&s);
	if (lock >= 0)
		close(lock);
	return got;
}

static enum kith_exit report_valid(struct kith_cli *c, const struct kith_handlers *all)
{
	struct kith_answer answer;

	kith_cli_say(c, "valid; handlers: %u", all->count);
	if (!c->json)
		return KITH_EXIT_YES;
	kith_answer_init(&answer, true);
	kith_write_key_u64(&answer.w, "handlers", all->count);
	return kith_answer_print(&answer, c);
}

static enum kith_exit run(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_handlers *all;
	enum kith_exit got;

	if (a->operand_count > 0 && kith_args_has(a, "file"))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "add the handler to the file",
				     "unexpected argument '%s' with --file", a->operands[0]);
	if (a->operand_count == 0 && kith_args_has(a, "from"))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "in a file, write from = SENDERS",
				     "--from needs a HANDLER argument");
	all = load(c, a);
	if (all == NULL)
		return c->failure.exit;
	got = kith_args_has(a, "check") ? report_valid(c, all) : serve(c, a, all);
	free(all);
	return got;
}

const struct kith_verb kith_verb_handle = {
	.group = "manage",
	.name = "handle",
	.args = "[HANDLER...]",
	.synopsis = "run scripts for events and queries",
	.help = "A HANDLER is [TYPES=]SCRIPT, as in Serf: 'user:deploy=./deploy.sh'. The script\n"
		"gets the payload on standard input; its output answers a query. -v logs it.\n"
		"Without operands, reads handlers.conf from the configuration directory, again\n"
		"on SIGHUP, and resumes at the first missed event. Operands resume only with\n"
		"--state. Runs until stopped, and waits for kithd. See kith-events(7).\n"
		"\n"
		"A reload lets running scripts finish, and an invalid file changes nothing. A\n"
		"script that times out gets the exit status 124, but a daemon that has started\n"
		"its own session keeps running. A query that times out while its handler is busy\n"
		"is skipped. The log shows the output of a failed script even without -v.\n"
		"\n"
		"In SENDERS, an id has 32 hexadecimal digits, as in JSON. issuer= also covers an\n"
		"authority's renewers, and a pool's tickets. If members share a name, only one of\n"
		"them matches it, except for the pattern *; see Names in kith-protocol(7).\n"
		"\n"
		"One run gets the member events of up to 3s; tabs and newlines in their fields\n"
		"appear as \\t and \\n. A missed member-update or member-reap is not delivered,\n"
		"nor is the departure of a member that kithd has forgotten. A change of address\n"
		"causes a member-join and a member-update. If a member departs while another of\n"
		"its name is alive, handlers get a member-join of the live one instead.",
	.flags = flags,
	.operands_max = -1,
	.via = kith_via_refused,
	.asks_own_kithd = true,
	.run = run,
};
