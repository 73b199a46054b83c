/* SPDX-License-Identifier: ISC */
#include "cli/cmd_help.h"

#include "base/check.h"
#include "cli/answer.h"

#include <config.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

enum { LEFT_WIDTH = 24, TOPIC_VERBS_MAX = 12 };

/* The layout of the help. Every verb is in one topic; tests/cli/help.sh checks that. */
static const struct topic {
	const char *title;
	unsigned main_count; /* the short help describes this many verbs, and only names the rest */
	const char *verbs[TOPIC_VERBS_MAX];
} topics[] = {
	{"monitoring", 3, {"status", "members", "why", "watch", "wait", "ping", "rtt", "stats"}},
	{"discovery", 2,
	 {"services", "register", "deregister", "run", "check", "drain", "undrain", "dns", "pick"}},
	{"membership", 5, {"init", "admit", "join", "leave", "revoke", "ticket", "forget", "release", "tag"}},
	{"security", 0, {"renew", "key", "authority", "issued"}},
	{"other", 0, {"demo", "config", "reload", "completion", "help", "version"}},
	{NULL, 0, {NULL}},
};

static const char usage[] = "usage: kith [flags] [VERB] [flags] [arguments]\n";
static const char footer[] = "Help for one verb: kith help VERB. Manual: man kith\n";

const struct kith_flag kith_help_flags[] = {
	{"all", 'a', NULL, "list all verbs, the global flags and the exit codes"},
	{NULL, 0, NULL, NULL},
};

static void print_flags(FILE *f, const struct kith_flag *flags)
{
	for (; flags != NULL && flags->name != NULL; flags++) {
		char left[64];
		int len = flags->letter != 0
				  ? snprintf(left, sizeof(left), "-%c, --%s", flags->letter, flags->name)
				  : snprintf(left, sizeof(left), "    --%s", flags->name);

		if (flags->value != NULL)
			snprintf(left + len, sizeof(left) - (size_t)len, " %s", flags->value);
		fprintf(f, "  %-*s  %s\n", LEFT_WIDTH, left, flags->help);
	}
}

static void help_verb(struct kith_cli *c, const struct kith_verb *v)
{
	fprintf(c->out, "usage: kith %s%s%s%s\n\n%s\n", v->name,
		v->flags != NULL ? " [flags]" : "", *v->args != '\0' ? " " : "", v->args, v->help);
	if (v->flags != NULL) {
		fputs("\nflags:\n", c->out);
		print_flags(c->out, v->flags);
	}
	fputs("\nGlobal flags: kith help --all. Manual: man kith\n", c->out);
}

static void print_verb(FILE *f, const struct kith_verb *v)
{
	char left[64];

	if (snprintf(left, sizeof(left), "%s %s", v->name, v->args) > LEFT_WIDTH)
		fprintf(f, "  %s\n  %*s  %s\n", left, LEFT_WIDTH, "", v->synopsis);
	else
		fprintf(f, "  %-*s  %s\n", LEFT_WIDTH, left, v->synopsis);
}

static void print_topic(FILE *f, const struct topic *t, unsigned count)
{
	fprintf(f, "\n%s:\n", t->title);
	for (unsigned i = 0; i < count && t->verbs[i] != NULL; i++) {
		const struct kith_verb *v = kith_verb_find(t->verbs[i]);

		KITH_ASSERT(v != NULL);
		print_verb(f, v);
	}
}

static void help_short(struct kith_cli *c)
{
	fputs(usage, c->out);
	for (const struct topic *t = topics; t->title != NULL; t++)
		if (t->main_count > 0)
			print_topic(c->out, t, t->main_count);
	fputs("\nexamples:\n"
	      "  kith members                 see the members\n"
	      "  kith register web:80         register a service\n"
	      "  kith admit NAME >FILE        let a host in; on that host: kith join FILE\n"
	      "  kith why NODE                find out why a host is called failed\n"
	      "  kith revoke NODE             remove a host permanently\n"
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
		print_topic(c->out, t, TOPIC_VERBS_MAX);
	fputs("\nflags, before or after the verb:\n", c->out);
	print_flags(c->out, kith_global_flags);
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
	for (const struct kith_verb *v = kith_verbs; v->name != NULL; v++) {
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

enum kith_exit kith_help(struct kith_cli *c, const struct kith_verb *verb)
{
	if (c->json)
		return help_json(c, verb);
	if (verb != NULL)
		help_verb(c, verb);
	else
		help_short(c);
	return KITH_EXIT_YES;
}

enum kith_exit kith_cmd_help(struct kith_cli *c, const struct kith_args *a)
{
	const struct kith_verb *verb, *guess;
	char hint[64];

	if (a->operand_count == 0 && kith_args_has(a, "all") && !c->json) {
		help_all(c);
		return KITH_EXIT_YES;
	}
	if (a->operand_count == 0)
		return kith_help(c, NULL);
	verb = kith_verb_find(a->operands[0]);
	if (verb != NULL)
		return kith_help(c, verb);
	guess = kith_verb_guess(a->operands[0]);
	snprintf(hint, sizeof(hint), guess != NULL ? "did you mean kith help %s?" : "%s",
		 guess != NULL ? guess->name : "kith help lists the verbs");
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", hint, "unknown verb '%s'", a->operands[0]);
}

enum kith_exit kith_cmd_version(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_answer an;

	(void)a;
	if (!c->json) {
		fprintf(c->out, "kith %s\n", PACKAGE_VERSION);
		return KITH_EXIT_YES;
	}
	kith_answer_init(&an, true);
	kith_answer_text(&an, "version", PACKAGE_VERSION);
	return kith_answer_print(&an, c);
}

/* --- completion ------------------------------------------------------------------------------ */

static void print_words(FILE *f, const struct kith_flag *flags)
{
	for (; flags != NULL && flags->name != NULL; flags++)
		fprintf(f, " --%s", flags->name);
}

static void print_case(FILE *f, const struct kith_verb *v)
{
	fprintf(f, "\t%s)\n\t\tflags=\"$flags", v->name);
	print_words(f, v->flags);
	fputs("\"\n", f);
	switch (v->operands) {
	case KITH_OPERANDS_MEMBERS:
	case KITH_OPERANDS_FILTERS:
		/* Silent and quick when kithd is down. */
		fputs("\t\twords=$(\"$1\" --timeout 200ms --plain members --all 2>/dev/null | cut -f2)\n", f);
		if (v->operands == KITH_OPERANDS_FILTERS)
			fputs("\t\twords=\"$words not state=alive state=suspect state=failed state=left "
			      "state=restarting\"\n", f);
		break;
	case KITH_OPERANDS_SERVICES:
		fputs("\t\twords=$(\"$1\" --timeout 200ms --plain services --all 2>/dev/null | cut -f2)\n", f);
		break;
	case KITH_OPERANDS_FILES:
	case KITH_OPERANDS_COMMAND:
		fputs("\t\tfiles=yes\n", f);
		break;
	case KITH_OPERANDS_VERBS:
		fputs("\t\twords=$verbs\n", f);
		break;
	case KITH_OPERANDS_WORDS:
		fprintf(f, "\t\twords=\"%s\"\n", v->words);
		break;
	case KITH_OPERANDS_NONE:
		break;
	}
	fputs("\t\t;;\n", f);
}

static void print_values(FILE *f, const struct kith_flag *flags)
{
	for (; flags != NULL && flags->name != NULL; flags++)
		if (flags->value != NULL)
			fprintf(f, "|--%s", flags->name);
}

static void print_bash(FILE *f)
{
	fputs("# bash completion of kith; made by: kith completion bash\n_kith() {\n"
	      "\tlocal cur=${COMP_WORDS[COMP_CWORD]} verb= words= files= flags verbs skip= i\n"
	      "\tflags=\"", f);
	print_words(f, kith_global_flags);
	fputs("\"\n\tverbs=\"", f);
	for (const struct kith_verb *v = kith_verbs; v->name != NULL; v++)
		fprintf(f, "%s%s", v == kith_verbs ? "" : " ", v->name);
	fputs("\"\n\tfor ((i = 1; i < COMP_CWORD; i++)); do\n\t\tif [[ $skip ]]; then skip=; continue; fi\n"
	      "\t\tcase ${COMP_WORDS[i]} in\n\t\t-s|-t", f);
	print_values(f, kith_global_flags);
	fputs(") skip=yes ;;\n\t\t-*) ;;\n\t\t*) verb=${COMP_WORDS[i]}; break ;;\n\t\tesac\n\tdone\n"
	      "\tcase $verb in\n\t'') words=$verbs ;;\n", f);
	for (const struct kith_verb *v = kith_verbs; v->name != NULL; v++)
		print_case(f, v);
	fputs("\tesac\n\tcase ${COMP_WORDS[COMP_CWORD - 1]} in\n"
	      "\t--socket|--state|--config|--authority|-s|-a) files=yes words= ;;\n"
	      "\t--color) words=\"auto always never\" ;;\n\tesac\n"
	      "\t[[ $cur == -* ]] && words=$flags files=\n"
	      "\tmapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$cur\")\n"
	      "\t[[ $files ]] && mapfile -t COMPREPLY < <(compgen -f -- \"$cur\")\n"
	      "}\ncomplete -o filenames -F _kith kith\n", f);
}

enum kith_exit kith_cmd_completion(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_answer an;
	char *text = NULL;
	size_t len = 0;
	FILE *f;

	if (strcmp(a->operands[0], "bash") != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use kith completion bash",
				     "no completion for '%s'", a->operands[0]);
	if (!c->json) {
		print_bash(c->out);
		return KITH_EXIT_YES;
	}
	f = open_memstream(&text, &len);
	if (f == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot generate the completion");
	print_bash(f);
	fclose(f);
	kith_answer_init(&an, true);
	kith_answer_text(&an, "shell", "bash");
	kith_answer_text(&an, "completion", text);
	free(text);
	return kith_answer_print(&an, c);
}
