/* SPDX-License-Identifier: ISC */
/* kith completion: generates a shell's completion from the table of verbs. */
#include "cli/verbs/completion.h"

#include "cli/common/answer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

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
		fputs("\t\twords=$(\"$1\"" KITH_COMPLETION_NAMES("members") ")\n", f);
		if (v->operands == KITH_OPERANDS_FILTERS)
			fputs("\t\twords=\"$words " KITH_COMPLETION_FILTERS "\"\n", f);
		break;
	case KITH_OPERANDS_SERVICES:
		fputs("\t\twords=$(\"$1\"" KITH_COMPLETION_NAMES("services") ")\n", f);
		break;
	case KITH_OPERANDS_NAMES:
		fputs("\t\twords=$(\"$1\"" KITH_COMPLETION_NAMES("members") "\n", f);
		fputs("\t\t\t\"$1\"" KITH_COMPLETION_NAMES("services") ")\n", f);
		break;
	case KITH_OPERANDS_LOCAL_IDS:
		fprintf(f, "\t\twords=\"$(\"$1\"%s) %s\"\n", KITH_COMPLETION_LOCAL_IDS,
			v->words != NULL ? v->words : "");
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
		fputs("\t\tfor ((i++; i < COMP_CWORD; i++)); do\n"
		      "\t\t\t[[ \" $words \" == *\" ${COMP_WORDS[i]} \"* ]] && words= files=yes\n"
		      "\t\tdone\n",
		      f);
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

static void print_bash(FILE *f, const struct kith_verb *const *verbs)
{
	fputs("# bash completion of kith; made by: kith completion bash\n_kith() {\n"
	      "\tlocal cur=${COMP_WORDS[COMP_CWORD]} verb= words= files= flags verbs skip= list i\n"
	      "\tflags=\"",
	      f);
	print_words(f, kith_global_flags);
	fputs("\"\n\tverbs=\"", f);
	for (size_t i = 0; verbs[i] != NULL; i++)
		fprintf(f, "%s%s", i == 0 ? "" : " ", verbs[i]->name);
	fputs("\"\n\tfor ((i = 1; i < COMP_CWORD; i++)); do\n\t\tif [[ $skip ]]; then skip=; "
	      "continue; fi\n"
	      "\t\tcase ${COMP_WORDS[i]} in\n\t\t-s|-t",
	      f);
	print_values(f, kith_global_flags);
	fputs(") skip=yes ;;\n\t\t-*) ;;\n\t\t*) verb=${COMP_WORDS[i]}; break "
	      ";;\n\t\tesac\n\tdone\n"
	      "\tcase $verb in\n\t'') words=$verbs ;;\n",
	      f);
	for (size_t i = 0; verbs[i] != NULL; i++)
		print_case(f, verbs[i]);
	fputs("\tesac\n\tcase ${COMP_WORDS[COMP_CWORD - 1]} in\n"
	      "\t--socket|--state|--config|--authority|-s|-a) files=yes words= ;;\n"
	      "\t--color) words=\"" KITH_COMPLETION_COLORS "\" files= ;;\n\tesac\n"
	      "\t[[ $cur == -* ]] && words=$flags files=\n"
	      "\t# Other hosts choose the names, and compgen -W would run a command in one.\n"
	      "\tread -rd '' -a list <<<\"$words\"\n"
	      "\tCOMPREPLY=()\n"
	      "\tfor i in \"${list[@]}\"; do [[ $i == \"$cur\"* ]] && COMPREPLY+=(\"$i\"); done\n"
	      "\t[[ $files ]] && mapfile -t COMPREPLY < <(compgen -f -- \"$cur\")\n"
	      "}\ncomplete -o filenames -F _kith kith\n",
	      f);
}

static const struct shell {
	const char *name;
	void (*print)(FILE *f, const struct kith_verb *const *verbs);
} shells[] = {
	{"bash", print_bash},
	{"zsh", kith_completion_zsh},
	{"fish", kith_completion_fish},
	{NULL, NULL},
};

static enum kith_exit kith_cmd_completion(struct kith_cli *c, const struct kith_args *a)
{
	const struct shell *shell = shells;
	struct kith_answer an;
	char *text = NULL;
	size_t len = 0;
	FILE *f;

	while (shell->name != NULL && strcmp(a->operands[0], shell->name) != 0)
		shell++;
	if (shell->name == NULL)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use bash, zsh or fish",
				     "no completion for '%s'", a->operands[0]);
	if (!c->json) {
		shell->print(c->out, c->verbs);
		return KITH_EXIT_YES;
	}
	f = open_memstream(&text, &len);
	if (f == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot generate the completion");
	shell->print(f, c->verbs);
	fclose(f);
	kith_answer_init(&an, true);
	kith_answer_text(&an, "shell", shell->name);
	kith_answer_text(&an, "completion", text);
	free(text);
	return kith_answer_print(&an, c);
}

const struct kith_verb kith_verb_completion = {
	.group = "manage",
	.name = "completion",
	.args = "bash|zsh|fish",
	.synopsis = "print the shell completion script",
	.help = "Prints the completion script. The Debian package installs all three. Otherwise:\n"
		"  kith completion bash >/etc/bash_completion.d/kith\n"
		"  kith completion zsh >/usr/local/share/zsh/site-functions/_kith\n"
		"  kith completion fish >/etc/fish/completions/kith.fish",
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_WORDS,
	.words = "bash zsh fish",
	.via = kith_via_ignored,
	.run = kith_cmd_completion,
};
