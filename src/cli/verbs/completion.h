/* SPDX-License-Identifier: ISC */
/* cli/verbs/completion.h: generates the completion of zsh and fish from the table of verbs. */
#ifndef KITH_CLI_COMPLETION_H
#define KITH_CLI_COMPLETION_H

#include "cli/verbs/verb.h"

#include <string.h>

#define KITH_COMPLETION_COLORS "auto always never"
#define KITH_COMPLETION_FILTERS                                                                    \
	"not state=alive state=suspect state=failed state=left state=restarting"

static inline bool kith_flag_takes_path(const struct kith_flag *flag)
{
	return flag->value != NULL &&
	       (strcmp(flag->value, "FILE") == 0 || strcmp(flag->value, "DIR") == 0 ||
		strcmp(flag->value, "PATH") == 0);
}

void kith_completion_zsh(FILE *f, const struct kith_verb *const *verbs);
void kith_completion_fish(FILE *f, const struct kith_verb *const *verbs);

#endif
