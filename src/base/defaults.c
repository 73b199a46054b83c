/* SPDX-License-Identifier: ISC */
#include "base/defaults.h"

#include <string.h>

bool kith_metered_choice_read(enum kith_metered_choice *c, const char *word)
{
	*c = KITH_METERED_UNSET;
	if (word != NULL && strcmp(word, "yes") == 0)
		*c = KITH_METERED_YES;
	else if (word != NULL && strcmp(word, "no") == 0)
		*c = KITH_METERED_NO;
	return word == NULL || *c != KITH_METERED_UNSET;
}

struct kith_defaults kith_defaults_merge(struct kith_defaults first, struct kith_defaults second)
{
	if (!first.absence.is_given)
		first.absence = second.absence;
	if (first.metered == KITH_METERED_UNSET)
		first.metered = second.metered;
	return first;
}

bool kith_defaults_eq(struct kith_defaults a, struct kith_defaults b)
{
	return kith_absence_choice_eq(a.absence, b.absence) && a.metered == b.metered;
}
