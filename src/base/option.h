/* SPDX-License-Identifier: ISC */
/*
 * base/option.h: recognises an option in the place of a value.
 *
 * getopt takes any next word as an option's value, so a forgotten value or an empty shell variable
 * would swallow the following option. The programs refuse that, and accept all other words.
 */
#ifndef KITH_BASE_OPTION_H
#define KITH_BASE_OPTION_H

#include <stdbool.h>

/* Returns whether the word is --NAME, --NAME=VALUE, or the -- that ends the options. */
bool kith_option_is_long(const char *word, const char *name, bool may_abbreviate);
/* Returns whether the word is a group of these options, such as -q, -qj or -t5s. `letters` is as
 * for getopt, without a prefix. A word with a blank is free text. */
bool kith_option_is_short(const char *word, const char *letters);

#endif
