/* SPDX-License-Identifier: ISC */
/* cli/verbs/completion.h: generates the completion of zsh and fish from the table of verbs. */
#ifndef KITH_CLI_COMPLETION_H
#define KITH_CLI_COMPLETION_H

#include "cli/verbs/verb.h"

#include <string.h>

#define KITH_COMPLETION_COLORS "auto always never"
#define KITH_COMPLETION_FILTERS                                                                    \
	"not state=alive state=suspect state=failed state=left state=restarting"

/* Each follows the program's name in a script, and is silent and quick when kithd is down. */
#define KITH_COMPLETION_NAMES(verb) " --timeout 200ms --plain " verb " --all 2>/dev/null | cut -f2"
/* Only a local service has an origin, which is column 14. */
#define KITH_COMPLETION_LOCAL_IDS                                                                  \
	" --timeout 200ms --plain services --all --verbose 2>/dev/null | "                         \
	"awk -F '\\t' '$14 ~ /[a-z]/ { print $10 }'"

static inline bool kith_flag_takes_path(const struct kith_flag *flag)
{
	return flag->value != NULL &&
	       (strcmp(flag->value, "FILE") == 0 || strcmp(flag->value, "DIR") == 0 ||
		strcmp(flag->value, "PATH") == 0);
}

void kith_completion_zsh(FILE *f, const struct kith_verb *const *verbs);
void kith_completion_fish(FILE *f, const struct kith_verb *const *verbs);

#endif
