/* SPDX-License-Identifier: ISC */
/* `kith help`: prints the help from the table of verbs. */
#include "cli/verbs/verb.h"

#include "base/check.h"
#include "cli/common/answer.h"

enum { LEFT_WIDTH = 24, TOPIC_VERBS_MAX = 12 };

/* The layout of the help. Every verb is in one topic; tests/cli/help.sh checks that. */
static const struct topic {
	const char *title;
	unsigned main_count; /* the short help describes this many verbs, and only names the rest */
	const char *verbs[TOPIC_VERBS_MAX];
} topics[] = {
	{"monitoring", 3, {"status", "members", "why", "history", "watch", "wait", "ping", "rtt", "stats"}},
	{"discovery", 3,
	 {"services", "register", "drain", "undrain", "deregister", "run", "check", "override", "dns",
	  "pick", "containers"}},
	{"resilience", 0, {"proxy", "report", "failover", "promote"}},
	{"membership", 6, {"init", "admit", "join", "leave", "forget", "revoke", "ticket", "release", "tag"}},
	{"events", 0, {"event", "query", "handle"}},
	{"security", 0, {"renew", "key", "authority", "issued"}},
	{"other", 0,
	 {"demo", "start", "chaos", "config", "reload", "remote", "completion", "help", "version"}},
	{NULL, 0, {NULL}},
};

static const char usage[] = "usage: kith [flags] [VERB] [flags] [arguments]\n";
static const char footer[] = "Help for one verb: kith help VERB. Manual: man kith\n";

static const struct kith_flag kith_help_flags[] = {
	{"all", 'a', NULL, "list all verbs, the global flags and the exit codes"},
	{NULL, 0, NULL, NULL},
};

static void print_flags(FILE *f, const struct kith_flag *flags, const char *names)
{
	for (; flags != NULL && flags->name != NULL; flags++) {
		char left[64];
		int len = flags->letter != 0
				  ? snprintf(left, sizeof(left), "-%c, --%s", flags->letter, flags->name)
				  : snprintf(left, sizeof(left), "    --%s", flags->name);

		if (flags->value != NULL)
			snprintf(left + len, sizeof(left) - (size_t)len, " %s", flags->value);
		if (kith_flag_is_among(flags, names))
			fprintf(f, "  %-*s  %s\n", LEFT_WIDTH, left, flags->help);
	}
}

/* A verb with subcommands leaves its flags to their help. `sub` may be NULL. */
static void help_verb(struct kith_cli *c, const struct kith_verb *v, const struct kith_subcommand *sub)
{
	const char *flags = sub != NULL ? sub->flags : v->flags != NULL ? "*" : "";
	const char *args = sub != NULL ? sub->args : v->args;

	fprintf(c->out, "usage: kith %s%s%s%s%s%s\n\n%s\n", v->name, sub != NULL ? " " : "",
		sub != NULL ? sub->name : "", *flags != '\0' ? " [flags]" : "", *args != '\0' ? " " : "",
		args, sub != NULL ? sub->help : v->help);
	if (v->example != NULL)
		fprintf(c->out, "\nexample:\n  kith %s %s\n", v->name, v->example);
	if (sub == NULL && v->subcommands != NULL) {
		fprintf(c->out, "\nEach subcommand has its own flags: kith help %s SUBCOMMAND\n", v->name);
	} else if (*flags != '\0') {
		fputs("\nflags:\n", c->out);
		print_flags(c->out, v->flags, flags);
	}
	fputs("\nGlobal flags: kith help --all. Manual: man kith\n", c->out);
}

static void print_verb(FILE *f, const struct kith_verb *v)
{
	char left[64];

	if (snprintf(left, sizeof(left), "%s %s", v->name, v->args) > LEFT_WIDTH)
		fprintf(f, "  %s %s\n  %*s  %s\n", v->name, v->args, LEFT_WIDTH, "", v->synopsis);
	else
		fprintf(f, "  %-*s  %s\n", LEFT_WIDTH, left, v->synopsis);
}

static void print_topic(struct kith_cli *c, const struct topic *t, unsigned count)
{
	fprintf(c->out, "\n%s:\n", t->title);
	for (unsigned i = 0; i < count && t->verbs[i] != NULL; i++) {
		const struct kith_verb *v = kith_verb_find(c->verbs, t->verbs[i]);

		KITH_ASSERT(v != NULL);
		print_verb(c->out, v);
	}
}

static void help_short(struct kith_cli *c)
{
	fputs(usage, c->out);
	for (const struct topic *t = topics; t->title != NULL; t++)
		if (t->main_count > 0)
			print_topic(c, t, t->main_count);
	fputs("\nexamples:\n"
	      "  kithd --dev                      try a member, without root\n"
	      "  kith members                     list the members\n"
	      "  kith register web:80             register a service\n"
	      "  kith admit NAME --ssh root@NAME  add a host\n"
	      "  kith why NODE                    explain a host's failure\n"
	      "  kith revoke NODE                 remove a host permanently\n"
	      "\nmore verbs:\n",
	      c->out);
	for (const struct topic *t = topics; t->title != NULL; t++) {
		fprintf(c->out, "  %-12s", t->title);
		for (unsigned i = t->main_count; i < TOPIC_VERBS_MAX && t->verbs[i] != NULL; i++)
			fprintf(c->out, " %s", t->verbs[i]);
		fputc('\n', c->out);
	}
	fputs("\nAll verbs, global flags (--json, --socket) and exit codes: kith help --all\n", c->out);
	fputs(footer, c->out);
}

static void help_all(struct kith_cli *c)
{
	fputs(usage, c->out);
	for (const struct topic *t = topics; t->title != NULL; t++)
		print_topic(c, t, TOPIC_VERBS_MAX);
	fputs("\nflags, before or after the verb:\n", c->out);
	print_flags(c->out, kith_global_flags, "*");
	fputs("\nexit codes:\n", c->out);
#define X(name, number, meaning) fprintf(c->out, "  %2d  %s\n", number, meaning);
	KITH_EXITS(X)
#undef X
	fprintf(c->out, "\n%s", footer);
}

static void write_flags(struct kith_answer *an, const struct kith_flag *flags)
{
	kith_write_key_array(&an->w, "flags");
	for (; flags != NULL && flags->name != NULL; flags++) {
		char letter[2] = {flags->letter, '\0'};

		kith_write_map(&an->w);
		kith_write_key_text(&an->w, "name", flags->name);
		kith_answer_text(an, "letter", flags->letter != 0 ? letter : NULL);
		kith_answer_text(an, "value", flags->value);
		kith_write_key_text(&an->w, "help", flags->help);
		kith_write_end(&an->w);
	}
	kith_write_end(&an->w);
}

static enum kith_exit help_json(struct kith_cli *c, const struct kith_verb *only)
{
	struct kith_answer an;

	kith_answer_init(&an, true);
	kith_write_key_array(&an.w, "verbs");
	for (size_t i = 0; c->verbs[i] != NULL; i++) {
		const struct kith_verb *v = c->verbs[i];

		if (only != NULL && only != v)
			continue;
		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "name", v->name);
		kith_write_key_text(&an.w, "group", v->group);
		kith_write_key_text(&an.w, "args", v->args);
		kith_write_key_text(&an.w, "synopsis", v->synopsis);
		kith_write_key_text(&an.w, "help", v->help);
		write_flags(&an, v->flags);
		kith_write_end(&an.w);
	}
	kith_write_end(&an.w);
	write_flags(&an, kith_global_flags);
	return kith_answer_print(&an, c);
}

/* Prints the help of one verb, or the short help when verb is NULL. */
static enum kith_exit kith_help(struct kith_cli *c, const struct kith_verb *verb, const char *subcommand)
{
	const struct kith_subcommand *sub = NULL;

	if (subcommand != NULL && kith_subcommand_find(c, verb, subcommand, &sub) != KITH_EXIT_YES)
		return KITH_EXIT_USAGE;
	if (c->json)
		return help_json(c, verb);
	if (verb != NULL)
		help_verb(c, verb, sub);
	else
		help_short(c);
	return KITH_EXIT_YES;
}

static enum kith_exit kith_cmd_help(struct kith_cli *c, const struct kith_args *a)
{
	const struct kith_verb *verb, *guess;
	char hint[64];

	if (a->operand_count == 0 && kith_args_has(a, "all") && !c->json) {
		help_all(c);
		return KITH_EXIT_YES;
	}
	if (a->operand_count == 0)
		return kith_help(c, NULL, NULL);
	verb = kith_verb_find(c->verbs, a->operands[0]);
	if (verb != NULL)
		return kith_help(c, verb, a->operand_count > 1 ? a->operands[1] : NULL);
	guess = kith_verb_guess(c->verbs, a->operands[0]);
	snprintf(hint, sizeof(hint), guess != NULL ? "did you mean kith help %s?" : "%s",
		 guess != NULL ? guess->name : "kith help lists the verbs");
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint, "unknown verb '%s'", a->operands[0]);
}

const struct kith_verb kith_verb_help = {
	.group = "manage",
	.name = "help",
	.args = "[VERB [SUBCOMMAND]]",
	.synopsis = "list the verbs, or describe one",
	.help = "Shows the main verbs, or the help of VERB, like --help. --json prints all verbs\n"
		"and flags as one document.",
	.flags = kith_help_flags,
	.operands_max = 2,
	.operands = KITH_OPERANDS_VERBS,
	.via = kith_via_ignored,
	.run = kith_cmd_help,
};
