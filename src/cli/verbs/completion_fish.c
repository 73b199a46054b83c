/* SPDX-License-Identifier: ISC */
/* The completion of fish. */
#include "cli/verbs/completion.h"

static void end_with_description(FILE *f, const char *text)
{
	fputs(" -d '", f);
	for (; *text != '\0'; text++)
		fprintf(f, "%s%c", *text == '\'' || *text == '\\' ? "\\" : "", *text);
	fputs("'\n", f);
}

/* Starts a rule for one verb; "" is the place before the verb, and NULL is everywhere. */
static void start_rule(FILE *f, const char *verb)
{
	fputs("complete -c 'kith'", f);
	if (verb != NULL)
		fprintf(f, " -n '__kith_verb_is %s'", verb);
}

static void print_flags(FILE *f, const char *verb, const struct kith_flag *flag)
{
	for (; flag != NULL && flag->name != NULL; flag++) {
		start_rule(f, verb);
		fprintf(f, " -l %s", flag->name);
		if (flag->letter != 0)
			fprintf(f, " -s %c", flag->letter);
		if (flag->value != NULL)
			fputs(kith_flag_takes_path(flag) ? " -r -F" : " -x", f);
		if (strcmp(flag->name, "color") == 0)
			fputs(" -a '" KITH_COMPLETION_COLORS "'", f);
		end_with_description(f, flag->help);
	}
}

static void print_verbs(FILE *f, const char *after, const struct kith_verb *const *verbs)
{
	for (; *verbs != NULL; verbs++) {
		start_rule(f, after);
		fprintf(f, " -a %s", (*verbs)->name);
		end_with_description(f, (*verbs)->synopsis);
	}
}

static void print_operands(FILE *f, const struct kith_verb *v)
{
	start_rule(f, v->name);
	if (v->operands == KITH_OPERANDS_WORDS)
		fprintf(f, " -a '(string split -- \" \" \"%s\")'\n",
			v->words); /* a word may hold > */
	else if (v->operands == KITH_OPERANDS_MEMBERS)
		fputs(" -a '(__kith_names members)'\n", f);
	else if (v->operands == KITH_OPERANDS_FILTERS)
		fputs(" -a '(__kith_names members) " KITH_COMPLETION_FILTERS "'\n", f);
	else if (v->operands == KITH_OPERANDS_SERVICES)
		fputs(" -a '(__kith_names services)'\n", f);
	else if (v->operands == KITH_OPERANDS_NAMES)
		fputs(" -a '(__kith_names members) (__kith_names services)'\n", f);
	else if (v->operands == KITH_OPERANDS_LOCAL_IDS)
		fprintf(f, " -a '(__kith_local_ids) %s'\n", v->words != NULL ? v->words : "");
	else
		fputs(" -a '(__fish_complete_path (commandline -ct))'\n", f);
}

void kith_completion_fish(FILE *f, const struct kith_verb *const *verbs)
{
	fputs("function __kith_names\n"
	      "\tset -l program (commandline -opc)[1]\n"
	      "\t$program" KITH_COMPLETION_NAMES("$argv") "\nend\n",
	      f);
	fputs("function __kith_local_ids\n"
	      "\tset -l program (commandline -opc)[1]\n"
	      "\t$program" KITH_COMPLETION_LOCAL_IDS "\n"
	      "end\n"
	      "function __kith_verb_is -a verb\n"
	      "\tset -l is_value yes\n"
	      "\tfor word in (commandline -opc)\n"
	      "\t\tif test $is_value = yes\n"
	      "\t\t\tset is_value no\n"
	      "\t\telse if contains -- $word",
	      f);
	for (const struct kith_flag *flag = kith_global_flags; flag->name != NULL; flag++) {
		if (flag->value != NULL)
			fprintf(f, " --%s", flag->name);
		if (flag->value != NULL && flag->letter != 0)
			fprintf(f, " -%c", flag->letter);
	}
	fputs("\n\t\t\tset is_value yes\n"
	      "\t\telse if not string match -q -- '-*' $word\n"
	      "\t\t\ttest \"$word\" = \"$verb\"\n"
	      "\t\t\treturn $status\n"
	      "\t\tend\n"
	      "\tend\n"
	      "\ttest -z \"$verb\"\n"
	      "end\n",
	      f);
	start_rule(f, NULL);
	fputs(" -f\n", f);
	print_flags(f, NULL, kith_global_flags);
	print_verbs(f, "", verbs);
	for (size_t i = 0; verbs[i] != NULL; i++) {
		print_flags(f, verbs[i]->name, verbs[i]->flags);
		if (verbs[i]->operands == KITH_OPERANDS_VERBS)
			print_verbs(f, verbs[i]->name, verbs);
		else if (verbs[i]->operands != KITH_OPERANDS_NONE)
			print_operands(f, verbs[i]);
	}
}
