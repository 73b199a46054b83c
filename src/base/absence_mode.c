/* SPDX-License-Identifier: ISC */
#include "base/absence_mode.h"

#include <string.h>

static const char words[KITH_ABSENCE_MODE_COUNT][sizeof("failure")] = {
	[KITH_ABSENCE_MODE_AUTO] = "auto",
	[KITH_ABSENCE_MODE_FAILURE] = "failure",
	[KITH_ABSENCE_MODE_SLEEP] = "sleep",
};

const char *kith_absence_mode_word(enum kith_absence_mode mode)
{
	return words[mode];
}

bool kith_absence_choice_read(struct kith_absence_choice *c, const char *word)
{
	*c = (struct kith_absence_choice){.is_given = false};
	for (int i = 0; word != NULL && i < KITH_ABSENCE_MODE_COUNT; i++)
		if (strcmp(word, words[i]) == 0)
			*c = (struct kith_absence_choice){true, (enum kith_absence_mode)i};
	return word == NULL || c->is_given;
}
