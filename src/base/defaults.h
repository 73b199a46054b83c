/* SPDX-License-Identifier: ISC */
/* base/defaults.h: the settings whose default an identity file or a ticket can carry. */
#ifndef KITH_BASE_DEFAULTS_H
#define KITH_BASE_DEFAULTS_H

#include "base/absence_mode.h"

#define KITH_METERED_TEXT "yes or no"

enum kith_metered_choice { KITH_METERED_UNSET, KITH_METERED_NO, KITH_METERED_YES };

/* All zeros give no choice. */
struct kith_defaults {
	struct kith_absence_choice absence; /* node.absence */
	enum kith_metered_choice metered;   /* network.metered */
};

/* NULL gives no choice. Returns false for an unknown word, which gives none either. */
bool kith_metered_choice_read(enum kith_metered_choice *c, const char *word);
/* Returns the choices of `first`, and those of `second` where the first gives none. */
struct kith_defaults kith_defaults_merge(struct kith_defaults first, struct kith_defaults second);
bool kith_defaults_eq(struct kith_defaults a, struct kith_defaults b);

#endif
