/* SPDX-License-Identifier: ISC */
/*
 * host/enrol.h: installs a ticket or an identity file, for the command and for the agent.
 *
 *	open: lock, read --> prepare: plan, sign, verify --> commit --> close
 */
#ifndef KITH_HOST_ENROL_H
#define KITH_HOST_ENROL_H

#include "files/machine.h"
#include "files/plan.h"

struct kith_enrolment {
	/* The caller sets these, and zeroes the rest. */
	struct kith_plan_input in; /* only name, is_forced, is_running and is_unattended */
	struct kith_machine_marks here;
	bool is_first, prefers_host_name;

	struct kith_credentials stored;
	struct kith_idfile installed; /* with the last renewal and the identity */
	struct kith_machine_marks recorded;
	struct kith_plan plan;
	bool changes_file, changes_keys_or_seeds, changes_defaults;
	/* The file stays, but an interrupted change or the first host's mark is due. */
	bool completes;
	char why[256]; /* the reason why the host gets no certificate, or "" if none is needed */
	char former[KITH_PATH_MAX + 48]; /* the directory of a replaced identity, or "" */
};

/* Close *e in any case. */
enum kith_file_result kith_enrol_open(struct kith_enrolment *e, const struct kith_state *s,
				      int64_t wait_ms, struct kith_report *r);
/* Makes e->plan, whose refusal is no failure. KITH_FILE_EXISTS: the file has another identity. */
enum kith_file_result kith_enrol_prepare(struct kith_enrolment *e,
					 const struct kith_idfile *offered, struct kith_report *r);
/* Carries the plan out. The caller holds the member's lock unless in.is_running. */
enum kith_file_result kith_enrol_commit(struct kith_enrolment *e, struct kith_report *r);
/* Bars kithd from a copy's identity. A boot starts kithd even if the commit fails, so this goes first. */
void kith_enrol_mark_copy(const struct kith_enrolment *e);
void kith_enrol_close(struct kith_enrolment *e);
/* Returns whether the host keeps an identity although the ticket would now call it `name`, after
 * its host name. It was then renamed, or is a copy that the machine's marks do not show. */
bool kith_enrol_may_be_copy(const struct kith_enrolment *e, char name[KITH_NAME_MAX + 1]);
/* Gives *f the cluster keys that a member with this file and state directory would use. Returns
 * whether they differ from the file's. */
bool kith_enrol_apply_rotation(struct kith_idfile *f, const struct kith_state *s);

#endif
