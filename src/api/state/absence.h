/* SPDX-License-Identifier: ISC */
/*
 * api/state/absence.h: why a failed member is absent, and whether that is a fault.
 *
 * The status, the fleet status, the member list, the metrics and Prometheus's targets all ask here.
 */
#ifndef KITH_QUERY_STATE_ABSENCE_H
#define KITH_QUERY_STATE_ABSENCE_H

#include "api/state/state.h"

enum kith_absence {
	KITH_ABSENCE_NONE,   /* the member has not failed */
	KITH_ABSENCE_FAILED, /* a fault: it announced nothing */
	KITH_ABSENCE_OVERDUE, /* a fault: it stopped, is not back in time, and has no current drain */
	KITH_ABSENCE_OFFLINE, /* a drained host stopped, or a lasting host may still be rebooting */
	KITH_ABSENCE_REPLACED, /* a newer member holds its name */
	KITH_ABSENCE_DEPARTED, /* a transient host shut down */
	KITH_ABSENCE_ASLEEP,   /* it declared that it may sleep; programs see it as offline */
	KITH_ABSENCE_COUNT
};

static inline bool kith_member_may_sleep(const struct kith_member *m)
{
	return m->absence_mode == KITH_ABSENCE_MODE_SLEEP;
}

/* Returns whether m came by a ticket or a pool, and has not declared that it is here to stay. */
bool kith_member_is_transient(const struct kith_node *node, const struct kith_member *m);
/* Returns whether m's host is drained. For a failed member, a timed drain counts only until its end. */
bool kith_member_is_drained(const struct kith_app *s, const struct kith_member *m);
/* Reads the directory, which the caller keeps current. */
enum kith_absence kith_absence_of(const struct kith_app *s, const struct kith_member *m);
/* Returns whether the instance's host has left, has departed or sleeps, so that the instance is
 * gone on purpose. */
bool kith_absence_ends(const struct kith_app *s, const struct kith_offer *o);
/* Returns whether this host does not miss an unusable instance of a partial mesh: the instance only
 * lacks a path from here, or this host is a branch and the instance is at another site. */
bool kith_absence_is_elsewhere(const struct kith_app *s, const struct kith_offer *o);
const char *kith_absence_word(enum kith_absence absence);
/* Returns the word of the STATE column, on the status page and in `kith members`; a static text. */
const char *kith_shown_state(const struct kith_app *s, const struct kith_member *m);
/* Returns that word if the member has failed, but is not shown as failed; otherwise NULL. */
const char *kith_shown_failure(const struct kith_app *s, const struct kith_member *m);
/* The words that only kith_shown_state() returns. */
#define KITH_SHOWN_STATES "drained overdue offline asleep replaced departed unknown"
/* Returns whether this host knows m only from before its own restart. */
bool kith_member_is_restored(const struct kith_app *s, const struct kith_member *m);
/* Returns whether m is failed only because it announced a stop, and has not come back. */
bool kith_absence_is_announced(const struct kith_app *s, const struct kith_member *m);
/* Returns whether the event only shows this host catching up on a member that was already dead. The
 * log and the history omit such events. */
bool kith_absence_is_old_news(const struct kith_app *s, const struct kith_event *e);

#endif
