/* SPDX-License-Identifier: ISC */
/* The completion of zsh. It works both as the file _kith in $fpath and when it is sourced. */
#include "cli/verbs/completion.h"

/* Prints text for a specification of _arguments, inside single quotes. */
static void print_escaped(FILE *f, const char *text)
{
	for (; *text != '\0'; text++) {
		if (*text == '\'')
			fputs("'\\''", f);
		else
			fprintf(f, "%s%c", strchr("[]:\\", *text) != NULL ? "\\" : "", *text);
	}
}

static void print_flags(FILE *f, const struct kith_flag *flag)
{
	for (; flag != NULL && flag->name != NULL; flag++) {
		const bool has_value = flag->value != NULL;

		fputs("\t\t'*'", f);
		if (flag->letter != 0)
			fprintf(f, "{-%c%s,", flag->letter, has_value ? "+" : "");
		fprintf(f, "--%s%s%s'[", flag->name, has_value ? "=" : "",
			flag->letter != 0 ? "}" : "");
		print_escaped(f, flag->help);
		fputc(']', f);
		if (kith_flag_takes_path(flag))
			fputs(":path:_files", f);
		else if (strcmp(flag->name, "color") == 0)
			fputs(":when:(" KITH_COMPLETION_COLORS ")", f);
		else if (has_value)
			fputs(":value: ", f);
		fputs("'\n", f);
	}
}

static void print_verb(FILE *f, const struct kith_verb *v)
{
	static const char *const operands[] = {
		[KITH_OPERANDS_NONE] = "*:argument: ",
		[KITH_OPERANDS_MEMBERS] = "*:member:{_kith_names members}",
		[KITH_OPERANDS_FILTERS] = "*:filter:{_kith_names members $filters}",
		[KITH_OPERANDS_SERVICES] = "*:service:{_kith_names services}",
		[KITH_OPERANDS_NAMES] = "*:name:{_kith_names members; _kith_names services}",
		[KITH_OPERANDS_FILES] = "*:file:_files",
		[KITH_OPERANDS_COMMAND] = "*:::command:_normal",
		[KITH_OPERANDS_VERBS] = "*:verb:{_describe verb verbs}",
	};

	fprintf(f, "\t%s) own=(\n", v->name);
	print_flags(f, v->flags);
	if (v->operands == KITH_OPERANDS_WORDS)
		fprintf(f, "\t\t'1:subcommand:(%s)' '*:argument:_files') ;;\n", v->words);
	else if (v->operands == KITH_OPERANDS_LOCAL_IDS)
		fprintf(f, "\t\t'1:id:_kith_local_ids' '*:argument:(%s)') ;;\n",
			v->words != NULL ? v->words : "");
	else
		fprintf(f, "\t\t'%s') ;;\n", operands[v->operands]);
}

void kith_completion_zsh(FILE *f, const struct kith_verb *const *verbs)
{
	fputs("#compdef kith\n"
	      "_kith_names() {\n"
	      "\tlocal names=$($program" KITH_COMPLETION_NAMES("$1") ")\n",
	      f);
	fputs("\tcompadd -- ${(f)names} ${@:2}\n"
	      "}\n"
	      "_kith_local_ids() {\n"
	      "\tlocal ids=$($program" KITH_COMPLETION_LOCAL_IDS ")\n"
	      "\tcompadd -- ${(f)ids}\n"
	      "}\n"
	      "_kith() {\n"
	      "\tlocal program=$words[1] context state state_descr line\n"
	      "\tlocal -A opt_args\n"
	      "\tlocal -a own filters=(" KITH_COMPLETION_FILTERS ") global=(\n",
	      f);
	print_flags(f, kith_global_flags);
	fputs("\t) verbs=(\n", f);
	for (size_t i = 0; verbs[i] != NULL; i++) {
		fprintf(f, "\t\t'%s:", verbs[i]->name);
		print_escaped(f, verbs[i]->synopsis);
		fputs("'\n", f);
	}
	fputs("\t)\n"
	      "\t_arguments -s $global '(-):verb:{_describe verb verbs}' '(-)*:: :->rest' && "
	      "return\n"
	      "\t[[ $state == rest ]] || return\n"
	      "\tcase $words[1] in\n",
	      f);
	for (size_t i = 0; verbs[i] != NULL; i++)
		print_verb(f, verbs[i]);
	fputs("\tesac\n"
	      "\t_arguments -s -S $global $own\n"
	      "}\n"
	      "if [[ $funcstack[1] == _kith ]]; then _kith \"$@\"; else compdef _kith 'kith'; fi\n",
	      f);
}
