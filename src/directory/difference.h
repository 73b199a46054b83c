/* SPDX-License-Identifier: ISC */
/* directory/difference.h: names what has changed between two records of an instance, for the history
 * and the log. */
#ifndef KITH_DIRECTORY_DIFFERENCE_H
#define KITH_DIRECTORY_DIFFERENCE_H

#include "directory/directory.h"

enum { KITH_DIFFERENCE_BYTES = 160 };

struct kith_difference {
	/* Only a warm-up or a share has moved the weight, or marks have changed that no answer shows. */
	bool is_minor;
	/* Such as "tag v2 added, weight from 1 to 5". It omits the health, the drain and the note. */
	char text[KITH_DIFFERENCE_BYTES];
};

/* Adds the changes to *sum, which begins as {.is_minor = true}. */
void kith_difference_add(struct kith_difference *sum, const struct kith_service *before,
			 const struct kith_service *after);

/* Updates the directory, and returns the changes of the event's instance since the last
 * kith_difference_forget(). Returns all zeros if none are known, as without d->keeps_differences. */
struct kith_difference kith_difference_of(struct kith_directory *d, const struct kith_event *e);
void kith_difference_forget(struct kith_directory *d, const struct kith_event *e);

/* For the directory: `e` replaces `old`, whose published record was `before`, and holds `after`. */
struct kith_listed_offer;
void kith_difference_keep(struct kith_directory *d, struct kith_listed_offer *e,
			  const struct kith_listed_offer *old, const struct kith_service *before,
			  const struct kith_service *after);

#endif
