/* SPDX-License-Identifier: ISC */
/*
 * `kith config check|show`: the configuration as kithd itself reads it, by
 * running kithd --check or kithd --print-config.
 */
#include "cli/verbs/verb.h"

#include "cli/common/answer.h"
#include "cli/host/place.h"
#include "cli/host/spawn.h"
#include "cli/common/text.h"
#include "cli/rpc/ask.h"
#include "files/ini.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LINE_MAX_LEN = 2 * KITH_INI_LINE_MAX }; /* a setting and its origin */

static const struct kith_flag kith_config_flags[] = {
	{"config", 'c', "FILE", "configuration file (default: the one kithd reads)"},
	{"state", 0, "DIR", "state directory (default: the one kithd uses)"},
	{"draft", 0, NULL, "check without an identity, as on a host that has not joined"},
	{NULL, 0, NULL, NULL},
};

/* Returns false for a directory of another host, as behind a forwarded socket, and for the system's
 * if the user has a member of their own. */
static bool is_local_state(const struct kith_cli *c, const char *state)
{
	char usual[KITH_PLACE_MAX];

	return *state == '/' && access(state, F_OK) == 0 &&
	       (!kith_place_state_of(c->socket, usual) || !kith_place_is_system(state) ||
		kith_place_is_system(usual));
}

/* If a kithd answers, copies its state directory, and its file unless `file` is set. */
static void ask_paths(struct kith_cli *c, char file[KITH_PLACE_MAX], char state[KITH_PLACE_MAX])
{
	KITH_SCOPED_REPLY(r);

	if (kith_ask_try(c, "kith.status", NULL, NULL, &r)) {
		const char *its_file = kith_reply_text(&r, r.root, "daemon.config_path", "");
		const char *its_state = kith_reply_text(&r, r.root, "daemon.state_dir", "");

		if (is_local_state(c, its_state))
			snprintf(state, KITH_PLACE_MAX, "%s", its_state);
		/* kithd runs without its default file, but refuses an absent file that is named. */
		if (*state != '\0' && *file == '\0' && *its_file == '/' && access(its_file, F_OK) == 0)
			snprintf(file, KITH_PLACE_MAX, "%s", its_file);
	}
}

static enum kith_exit run(struct kith_cli *c, const struct kith_args *a, const char *what,
			  struct kith_spawned *s)
{
	char kithd[KITH_PLACE_MAX], file[KITH_PLACE_MAX] = "", state[KITH_PLACE_MAX] = "";
	char mode[32], file_flag[] = "-c", state_flag[] = "--state";
	const char *given = kith_args_get(a, "config"), *given_state = kith_args_get(a, "state");
	char *argv[7] = {kithd, mode}, **next = argv + 2;

	snprintf(mode, sizeof(mode), "%s", what);
	if (given != NULL && (size_t)snprintf(file, sizeof(file), "%s", given) >= sizeof(file))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL, "--config: the path is too long");
	if (given_state == NULL)
		ask_paths(c, file, state);
	else if (!kith_place_state(given_state, state))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--state: the path is empty or too long");
	if (given != NULL || *file != '\0') {
		*next++ = file_flag;
		*next++ = file;
	}
	if (*state != '\0') {
		*next++ = state_flag;
		*next = state;
	}
	if (!kith_place_kithd(c, kithd))
		return kith_cli_fail(c, KITH_EXIT_UNREACHABLE, "no_kithd",
				     "this command reads local files, so run it on the member's host; "
				     "or set KITHD to the path of kithd",
				     "cannot find kithd in this program's directory or in PATH");
	return kith_spawn_run(c, argv, s);
}

/* kithd's exit codes (sysexits) as ours. */
static enum kith_exit exit_of(int status)
{
	switch (status) {
	case 0:
		return KITH_EXIT_YES;
	case 2:
		return KITH_EXIT_USAGE;
	case 77:
		return KITH_EXIT_FORBIDDEN;
	case 78:
		return KITH_EXIT_CONFIG;
	default:
		return KITH_EXIT_BUG;
	}
}

/* Takes the next line off *text; false at the end. */
static bool next_line(const char **text, char line[LINE_MAX_LEN])
{
	size_t len = strcspn(*text, "\n");

	if (**text == '\0')
		return false;
	snprintf(line, LINE_MAX_LEN, "%.*s", (int)(len < LINE_MAX_LEN ? len : LINE_MAX_LEN - 1), *text);
	*text += len + ((*text)[len] == '\n');
	return true;
}

/* "FILE:LINE: message"; file is cut off in place. Without a place *number is 0. */
static const char *split_problem(char *line, const char **file, unsigned long *number)
{
	char *colon = strchr(line, ':'), *end;

	*file = NULL;
	*number = 0;
	if (colon == NULL || !isdigit((unsigned char)colon[1]))
		return line;
	*number = strtoul(colon + 1, &end, 10);
	if (end[0] != ':' || end[1] != ' ')
		return *number = 0, line;
	*colon = '\0';
	*file = line;
	return end + 2;
}

static void write_problems(struct kith_answer *an, const char *name, const char *text)
{
	char line[LINE_MAX_LEN];

	kith_write_key_array(&an->w, name);
	while (next_line(&text, line)) {
		unsigned long number;
		const char *file, *message = split_problem(line, &file, &number);

		kith_write_map(&an->w);
		kith_answer_text(an, "file", file);
		if (number > 0)
			kith_write_key_u64(&an->w, "line", number);
		else
			kith_write_key_null(&an->w, "line");
		kith_write_key_text(&an->w, "message", message);
		kith_write_end(&an->w);
	}
	kith_write_end(&an->w);
}

static unsigned count_lines(const char *text)
{
	char line[LINE_MAX_LEN];
	unsigned count = 0;

	while (next_line(&text, line))
		count++;
	return count;
}

/* kithd found mistakes, and tells them a line each. */
static enum kith_exit report(struct kith_cli *c, const struct kith_spawned *s)
{
	enum kith_exit exit = exit_of(s->status);
	const char *code = exit == KITH_EXIT_CONFIG ? "config"
			   : exit == KITH_EXIT_FORBIDDEN ? "denied" : "kithd_failed";
	unsigned count = count_lines(s->err);
	char message[128], line[LINE_MAX_LEN], clean[LINE_MAX_LEN];
	const char *text = s->err;
	struct kith_answer an;

	if (exit == KITH_EXIT_CONFIG)
		snprintf(message, sizeof(message), "%u error%s", count, count == 1 ? "" : "s");
	else
		snprintf(message, sizeof(message), "kithd could not read the configuration");
	if (c->json) {
		kith_answer_init(&an, false);
		kith_write_key_map(&an.w, "error");
		kith_write_key_text(&an.w, "code", code);
		kith_write_key_text(&an.w, "message", message);
		kith_write_key_text(&an.w, "hint", "");
		kith_write_key_u64(&an.w, "exit", exit);
		kith_write_end(&an.w);
		write_problems(&an, "problems", s->err);
		c->failure.is_told = kith_answer_print(&an, c) == KITH_EXIT_YES;
	}
	while (!c->json && next_line(&text, line))
		fprintf(c->err, "%s\n", kith_clean(line, clean, sizeof(clean)));
	return kith_cli_fail(c, exit, code, NULL, "%s", message);
}

/* No mistake; kithd may still have something to remark. */
static enum kith_exit check(struct kith_cli *c, const struct kith_spawned *s)
{
	char line[LINE_MAX_LEN], clean[LINE_MAX_LEN];
	const char *text = s->err;
	struct kith_answer an;

	if (!c->json) {
		while (next_line(&text, line))
			kith_cli_say(c, "%s", kith_clean(line, clean, sizeof(clean)));
		kith_cli_say(c, "the configuration is valid");
		return KITH_EXIT_YES;
	}
	kith_answer_init(&an, true);
	write_problems(&an, "problems", "");
	write_problems(&an, "remarks", s->err);
	return kith_answer_print(&an, c);
}

static char *trim(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t");
}

struct setting {
	char section[LINE_MAX_LEN];
	const char *key, *value, *origin; /* value NULL: not set */
};

/* One line of kithd --print-config: "[section]", "key = value ; origin", ";key = ; not set". False:
 * no setting. */
static bool read_setting(char *line, struct setting *s)
{
	bool unset = *line == ';';
	char *text = trim(line + unset), *equals = strchr(text, '='), *origin;

	if (*text == '[') {
		snprintf(s->section, sizeof(s->section), "%.*s", (int)strcspn(text + 1, "]"), text + 1);
		return false;
	}
	if (equals == NULL)
		return false;
	origin = strstr(equals, " ;");
	if (origin != NULL)
		*origin = '\0';
	*equals = '\0';
	s->key = trim(text);
	text = trim(equals + 1);
	if (strcmp(s->key, "check.exec") != 0)
		text = kith_ini_unquote(text);
	s->origin = origin != NULL ? trim(origin + 2) : NULL;
	unset |= s->origin != NULL && strcmp(s->origin, "not set") == 0; /* a cleared default */
	s->value = unset ? NULL : text;
	return true;
}

static bool is_wanted(const struct setting *s, const char *wanted)
{
	char name[2 * LINE_MAX_LEN];

	snprintf(name, sizeof(name), "%s.%s", s->section, s->key);
	return wanted == NULL || strcmp(wanted, name) == 0 || strcmp(wanted, s->section) == 0;
}

static enum kith_exit show_json(struct kith_cli *c, const char *text, const char *wanted)
{
	char line[LINE_MAX_LEN];
	struct setting s = {.section = ""};
	struct kith_answer an;
	unsigned count = 0;
	enum kith_exit got;

	kith_answer_init(&an, true);
	kith_write_key_array(&an.w, "settings");
	while (next_line(&text, line)) {
		if (!read_setting(line, &s) || !is_wanted(&s, wanted))
			continue;
		count++;
		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "section", s.section);
		kith_write_key_text(&an.w, "key", s.key);
		kith_answer_text(&an, "value", s.value);
		kith_answer_text(&an, "origin", s.origin);
		kith_write_end(&an.w);
	}
	kith_write_end(&an.w);
	got = kith_answer_print(&an, c);
	return got == KITH_EXIT_YES && count == 0 ? KITH_EXIT_NO : got;
}

static enum kith_exit show(struct kith_cli *c, const char *text, const char *wanted)
{
	char line[LINE_MAX_LEN], clean[LINE_MAX_LEN];
	struct setting s = {.section = ""};
	unsigned count = 0;

	if (c->json)
		return show_json(c, text, wanted);
	if (wanted == NULL && !c->plain) {
		fputs(text, c->out);
		return KITH_EXIT_YES;
	}
	while (next_line(&text, line)) {
		if (!read_setting(line, &s) || !is_wanted(&s, wanted))
			continue;
		count++;
		fprintf(c->out, "%s.%s\t%s\n", s.section, s.key,
			s.value != NULL ? kith_clean(s.value, clean, sizeof(clean)) : "-");
	}
	if (count > 0)
		return KITH_EXIT_YES;
	kith_cli_say(c, "kith: unknown setting %s; see kith.conf(5)", wanted);
	return KITH_EXIT_NO;
}

static enum kith_exit kith_cmd_config(struct kith_cli *c, const struct kith_args *a)
{
	bool is_check = strcmp(a->operands[0], "check") == 0;
	struct kith_spawned s = {.out = NULL};
	enum kith_exit got;

	if (is_check && a->operand_count > 1)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "name the file with --config FILE",
				     "config check: unexpected argument '%s'", a->operands[1]);
	got = run(c, a, !is_check ? "--print-config" : kith_args_has(a, "draft") ? "--check=draft" : "--check", &s);
	if (got == KITH_EXIT_YES && s.status != 0)
		got = report(c, &s);
	else if (got == KITH_EXIT_YES && is_check)
		got = check(c, &s);
	else if (got == KITH_EXIT_YES)
		got = show(c, s.out, a->operand_count > 1 ? a->operands[1] : NULL);
	kith_spawned_fini(&s);
	return got;
}

static const struct kith_subcommand subcommands[] = {
	{"check", "", 0, 1, "config state draft", "", /* the handler explains an operand */
	 "Runs kithd --check, which reports every error that would stop kithd from\n"
	 "starting. Exits with 78 if there is one."},
	{"show", "[KEY]", 0, 1, "config state", "",
	 "Runs kithd --print-config, which prints every setting with its value and\n"
	 "origin. KEY selects a section or one section.key."},
	{NULL, NULL, 0, 0, NULL, NULL, NULL},
};

const struct kith_verb kith_verb_config = {
	.group = "manage",
	.name = "config",
	.args = "check|show [KEY]",
	.synopsis = "validate or print the effective configuration",
	.help = "check reports the errors of the configuration, and show prints its settings.\n"
		"The defaults of --config and --state are those of the running kithd, unless you\n"
		"give --state.",
	.subcommands = subcommands,
	.flags = kith_config_flags,
	.operands_min = 1,
	.operands_max = 2,
	.operands = KITH_OPERANDS_WORDS,
	.words = "check show",
	.via = kith_via_refused,
	.run = kith_cmd_config,
};
