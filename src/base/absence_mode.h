/* SPDX-License-Identifier: ISC */
/* base/absence_mode.h: the values of node.absence, for settings, flags and files. */
#ifndef KITH_BASE_ABSENCE_MODE_H
#define KITH_BASE_ABSENCE_MODE_H

#include <kith/types.h>

#define KITH_ABSENCE_MODES_TEXT "auto, failure or sleep"

/* A source that says nothing leaves the choice to the next one. */
struct kith_absence_choice {
	bool is_given;
	enum kith_absence_mode mode; /* auto unless it is given */
};

const char *kith_absence_mode_word(enum kith_absence_mode mode);
/* NULL gives no choice. Returns false for an unknown word, which gives none either. */
bool kith_absence_choice_read(struct kith_absence_choice *c, const char *word);

static inline bool kith_absence_choice_eq(struct kith_absence_choice a,
					  struct kith_absence_choice b)
{
	return a.is_given == b.is_given && a.mode == b.mode;
}

#endif
