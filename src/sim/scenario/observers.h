/* SPDX-License-Identifier: ISC */
/*
 * sim/scenario/observers.h: chooses the hosts whose views an assertion reads.
 *
 * A claim about all observers would hold if there were none, so such an assertion fails the run.
 * kith-scenario(5), Time and assertions, has the default. If that leaves no host, as in `wait all
 * alive`, the subjects observe each other, and the host of a cluster of one observes itself.
 */
#ifndef KITH_SIM_OBSERVERS_H
#define KITH_SIM_OBSERVERS_H

#include "sim/scenario/scenario.h"

struct observers {
	struct cluster *cluster;
	const struct scenario_value *at, *subjects;
	bool is_mutual; /* no other host is left, so the subjects observe each other */
};

/* `at` and `subjects` are borrowed; either may be NULL. Calls observers_require(). */
struct observers observers_choose(struct scenario *s, const struct scenario_value *at,
				  const struct scenario_value *subjects);
/* Fails the run without an observer. Call it after a wait too, because a process can exit. */
void observers_require(const struct observers *o);
/* Returns whether the assertion reads this host's view of the subject, or of CLUSTER_ANY. */
bool observers_has(const struct observers *o, uint32_t host, uint32_t subject);

/* `never` and `steady` may precede the start of their observers. This notes that the current
 * statement needs one before it ends. sees_itself: a host's view of itself counts. */
void observers_await(struct scenario *s, const struct scenario_value *at,
		     const struct scenario_value *subjects, bool sees_itself);
/* Drops the noted statements that have an observer now. Call it after each statement. */
void observers_review(struct scenario *s);
/* Fails the run if a noted statement has never had an observer. */
void observers_settle(struct scenario *s);

#endif
