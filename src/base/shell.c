/* SPDX-License-Identifier: ISC */
#include "base/shell.h"

#include <string.h>

void kith_text_shell(struct kith_text *t, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
				    "=_-.,:/@%+";

	if (*word != '\0' && word[strspn(word, plain)] == '\0') {
		kith_text_str(t, word);
		return;
	}
	kith_text_str(t, "'");
	for (; *word != '\0'; word++)
		if (*word == '\'')
			kith_text_str(t, "'\\''");
		else
			kith_text_mem(t, word, 1);
	kith_text_str(t, "'");
}

const char *kith_shell_word(const char *prefix, const char *word, char out[KITH_SHELL_WORD_MAX])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_SHELL_WORD_MAX);
	if (word != NULL) {
		kith_text_str(&t, prefix);
		kith_text_shell(&t, word);
	}
	return out;
}

const char *kith_shell_operand(const char *word, char out[KITH_SHELL_WORD_MAX])
{
	return kith_shell_word(word != NULL && *word == '-' ? " -- " : " ", word, out);
}
