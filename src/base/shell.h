/* SPDX-License-Identifier: ISC */
/* base/shell.h: quotes the words of a suggested command, so that it can be pasted into a shell. */
#ifndef KITH_BASE_SHELL_H
#define KITH_BASE_SHELL_H

#include "base/text.h"

/* Room for a quoted path; a longer result is cut. */
enum { KITH_SHELL_WORD_MAX = 2048 };

/* Appends `word`, in single quotes if the shell would change it. */
void kith_text_shell(struct kith_text *t, const char *word);
/* Writes `prefix` and the quoted word to `out`, or "" if `word` is NULL. Returns `out`. */
const char *kith_shell_word(const char *prefix, const char *word, char out[KITH_SHELL_WORD_MAX]);
/* The same for an operand: the prefix is a blank, or " -- " if the word looks like a flag. */
const char *kith_shell_operand(const char *word, char out[KITH_SHELL_WORD_MAX]);

#endif
