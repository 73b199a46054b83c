/* SPDX-License-Identifier: ISC */
/* `kith check`: how the checks of this host are, and a service that says how it is. */
#include "cli/verbs/verb.h"

#include "base/url.h"
#include "cli/rpc/change.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_MAX_LEN = 200 };

static const struct kith_flag kith_check_flags[] = {
	{"note", 'm', "TEXT", "reason, shown to all members unless the check passes"},
	{NULL, 0, NULL, NULL},
};

/* --- how they are ---------------------------------------------------------------------------- */

static enum kith_color color_of(const char *health)
{
	return strcmp(health, "passing") == 0	? KITH_COLOR_GOOD
	       : strcmp(health, "warning") == 0 ? KITH_COLOR_WARN
						: KITH_COLOR_BAD;
}

/* Omits a URL's credentials and query, because people paste this table into reports. */
static const char *without_secrets(struct kith_reply *r, const char *text)
{
	const size_t size = 2 * strlen(text) + LINE_MAX_LEN;
	char *out = malloc(size);
	struct kith_text t;

	if (out == NULL)
		return "?";
	kith_text_init(&t, out, size);
	kith_url_add_without_secrets(&t, text);
	text = kith_reply_keep(r, kith_bytes_of(out), "?");
	free(out);
	return text;
}

static const char *first_line(struct kith_reply *r, const char *text)
{
	return kith_ask_printf(r, "%.*s", (int)strcspn(text, "\r\n"), text);
}

static void add_row(struct kith_table *t, struct kith_reply *r, struct kith_value check,
		    bool has_short_target)
{
	const char *output = kith_reply_text(r, check, "output", "");
	const char *health = kith_reply_text(r, check, "health", "?");
	const char *service = kith_reply_text(r, check, "service", "");
	const char *tag = kith_reply_text(r, check, "tag", NULL);
	const char *line = first_line(r, has_short_target ? without_secrets(r, output) : output);
	char since[KITH_AGE_TEXT_MAX];
	const char *cells[] = {
		health,
		*service != '\0' ? service : "(host)",
		kith_reply_text(r, check, "kind", "?"),
		kith_ask_since(kith_reply_text(r, check, "since", ""), since),
		line,
		kith_reply_text(r, check, "id", "?"),
		kith_reply_text(r, check, "target", ""),
	};

	if (has_short_target) {
		cells[4] = without_secrets(r, cells[6]);
		cells[5] = line;
	}
	if (tag != NULL) {
		const char *answer = kith_reply_text(r, check, "answer", "");
		const bool is_superseded = strcmp(answer, "superseded") == 0;
		const bool is_tagged = strcmp(health, "passing") == 0 && !is_superseded;
		const char *shown = has_short_target && !is_tagged ? answer : "";

		cells[0] = is_tagged ? "tagged" : "untagged";
		cells[has_short_target ? 5 : 4] =
			kith_ask_printf(r, "%s%s%s%s%s", tag, shown[0] != '\0' ? ": " : "", shown,
					line[0] != '\0' ? ": " : "", line);
	}
	kith_table_row(t, tag != NULL ? KITH_COLOR_GOOD : color_of(health), cells);
}

static bool is_drained(const struct kith_reply *r, const char *service)
{
	struct kith_bytes state;

	return kith_value_text(kith_value_get(kith_reply_get(r->root, "states"), service), &state) &&
	       kith_bytes_are(state, "drained");
}

static enum kith_exit print(struct kith_cli *c, struct kith_reply *r)
{
	static const char *const few[] = {"STATE", "SERVICE", "KIND", "SINCE", "OUTPUT", NULL};
	static const char *const usual[] = {"STATE", "SERVICE", "KIND", "SINCE", "TARGET", "OUTPUT", NULL};
	static const char *const many[] = {"STATE", "SERVICE", "KIND", "SINCE", "OUTPUT", "ID", "TARGET", NULL};
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "checks"));
	struct kith_value check;
	KITH_SCOPED_TABLE(t);
	bool failed, has_drained = false;

	kith_table_init(&t, c->verbose ? many : c->plain ? few : usual);
	while (kith_value_next(&walk, &check)) {
		add_row(&t, r, check, t.heads == usual);
		has_drained |= is_drained(r, kith_reply_text(r, check, "service", ""));
	}
	failed = t.failed;
	if (t.rows > 0)
		kith_table_print(&t, c);
	else
		kith_cli_say(c, "kith: no service of this host has a check");
	if (has_drained)
		kith_cli_say(c, "kith: the result of a drained service may be older than your work on it\n"
				"      to check it anew and put it back: kith undrain --wait");
	return failed ? kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the checks") : KITH_EXIT_YES;
}

static enum kith_exit list(struct kith_cli *c, const char *id)
{
	KITH_SCOPED_REPLY(r);
	enum kith_exit got = kith_ask_plain(c, "kith.checks", "id", id, &r);

	if (got == KITH_EXIT_YES)
		got = c->json ? kith_answer_value(c, r.root) : print(c, &r);
	return got;
}

/* --- saying it ------------------------------------------------------------------------------- */

static const struct {
	const char *word, *health;
} words[] = {{"pass", "passing"}, {"warn", "warning"}, {"fail", "critical"}};
enum { WORDS = sizeof(words) / sizeof(words[0]) };

static enum kith_exit report(struct kith_cli *c, const char *id, const char *health, const char *note)
{
	char service[LINE_MAX_LEN];
	KITH_SCOPED_REPLY(r);
	struct kith_ask q;
	enum kith_exit got;
	const char *name;

	kith_ask_init(&q);
	kith_write_key_text(&q.w, "id", id);
	kith_write_key_text(&q.w, "health", health);
	if (note != NULL)
		kith_write_key_text(&q.w, "note", note);
	/* A failure could end the loop that sends the heartbeats of a working service. */
	c->accepts_unstored = strcmp(health, "critical") != 0;
	got = kith_ask(&q, c, "kith.check", &r);
	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, r.root);
	} else if (got == KITH_EXIT_YES) {
		name = kith_reply_text(&r, r.root, "checked.service", ""); /* a host's check has none */
		kith_cli_say(c, "%s is %s", kith_clean(*name != '\0' ? name : id, service, sizeof(service)),
			     health);
	}
	kith_change_warn(c, &r);
	return got;
}

static enum kith_exit kith_cmd_check(struct kith_cli *c, const struct kith_args *a)
{
	if (a->operand_count < 2)
		return list(c, a->operand_count > 0 ? a->operands[0] : NULL);
	for (size_t i = 0; i < WORDS; i++)
		if (strcmp(a->operands[1], words[i].word) == 0)
			return report(c, a->operands[0], words[i].health, kith_args_get(a, "note"));
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use kith check ID pass, warn or fail",
			     "unknown check result '%s'", a->operands[1]);
}

const struct kith_verb kith_verb_check = {
	.group = "change",
	.name = "check",
	.args = "[ID [pass|warn|fail]]",
	.synopsis = "show local health checks, or report a result",
	.help = "Lists this host's health checks with the first line of their last output;\n"
		"--json has the full output. ID selects a service or a check. With pass, warn or\n"
		"fail, reports the result of a ttl check: call it from a timer or from the\n"
		"service itself.\n"
		"SINCE is the time in this state. --plain prints state, service, kind, age and\n"
		"output, and with -v also id and target. A reported result is on disk when the\n"
		"command returns.",
	.example = "backup fail --note 'the disk is full'",
	.flags = kith_check_flags,
	.operands_max = 2,
	.operands = KITH_OPERANDS_LOCAL_IDS,
	.words = "pass warn fail",
	.run = kith_cmd_check,
};
