/* SPDX-License-Identifier: ISC */
/* The problems of kith status that name other members: absences, quarantines and old versions. */
#include "api/state/diagnosis.h"
#include "api/state/members.h"
#include "api/state/problems.h"
#include "api/state/reach.h"

#include <stdio.h>

/* --- counting --- */

static bool is_elsewhere(const struct kith_condition *s, const struct kith_member *m)
{
	return !s->spans_sites && kith_reach_is_other_site(s->app->host.node, m);
}

static void add_absentee(struct kith_absentees *absentees, const struct kith_member *m)
{
	if (absentees->count++ < KITH_PROBLEMS_MEMBERS)
		absentees->first[absentees->count - 1] = m->mid;
}

void kith_condition_count_absence(struct kith_condition *s, const struct kith_member *m)
{
	const enum kith_absence absence = kith_absence_of(s->app, m);
	const bool is_fault =
		absence == KITH_ABSENCE_FAILED || absence == KITH_ABSENCE_OVERDUE || m->quarantined;

	s->absent[absence]++;
	if (is_fault && is_elsewhere(s, m)) {
		add_absentee(&s->elsewhere, m);
	} else {
		s->failed_here += absence == KITH_ABSENCE_FAILED;
		s->overdue_here += absence == KITH_ABSENCE_OVERDUE;
		if (!m->quarantined)
			add_absentee(&s->absentees[absence], m);
	}
	if (absence == KITH_ABSENCE_ASLEEP) {
		s->announced++;
	} else if (absence == KITH_ABSENCE_DEPARTED || kith_absence_is_announced(s->app, m)) {
		s->announced++;
		s->announced_restarts += !m->shutdown;
	}
}

/* A branch learns of other sites from its hubs, so their failures show that it is not cut off. */
bool kith_condition_is_isolated(const struct kith_condition *s)
{
	const uint32_t present = s->view.alive + s->view.restarting + s->view.suspect;

	if (!s->view.isolated || s->elsewhere.count == 0 || kith_node_lacks_hub(s->app->host.node))
		return s->view.isolated;
	return present <= 1 || (s->failed_here >= 2 && 2 * s->failed_here > present);
}

/* --- reporting --- */

static const char *why_hint(const struct kith_condition *s, const struct kith_member *m,
			    char out[KITH_HINT_TEXT])
{
	struct kith_text t;

	kith_text_init(&t, out, KITH_HINT_TEXT);
	kith_text_str(&t, "kith why ");
	kith_text_member(&t, s->app, m);
	return out;
}

static void report_absence(struct kith_condition *s, const struct kith_member *m,
			   enum kith_problem_id id)
{
	const struct kith_diagnosis *d = kith_diagnose(s->app, m);
	struct kith_problem p = {.id = id, .member = m->name, .since = &m->since};
	char hint[KITH_HINT_TEXT];

	if (id == KITH_PROBLEM_MEMBER_FAILED) {
		p.hint = why_hint(s, m, hint);
		kith_problem(s, p, "the member failed");
		return;
	}
	p.hint = kith_diagnosis_hint(s->app, m, d, hint);
	kith_problem(s, p, "%s; it was declared failed", /* the age follows */
		     id == KITH_PROBLEM_MEMBER_REPLACED ? "a newer member has taken its name"
							: d->text);
}

static uint32_t unnamed(uint32_t count)
{
	return count > KITH_PROBLEMS_MEMBERS ? count - KITH_PROBLEMS_MEMBERS : 0;
}

/* Returns the number of such members that the status does not name. */
static uint32_t absent_members(struct kith_condition *s, enum kith_absence absence,
			       enum kith_problem_id id)
{
	const struct kith_absentees *absentees = &s->absentees[absence];
	struct kith_member m;

	for (uint32_t i = 0; i < absentees->count && i < KITH_PROBLEMS_MEMBERS; i++)
		if (kith_node_member(s->app->host.node, &absentees->first[i], &m) == 0)
			report_absence(s, &m, id);
	return unnamed(absentees->count);
}

/* Likewise. */
static uint32_t quarantined_members(struct kith_condition *s)
{
	char hint[KITH_HINT_TEXT];
	struct kith_member m;
	uint32_t count = 0;

	for (uint32_t cursor = 0;
	     count < s->view.quarantined && kith_node_members(s->app->host.node, &cursor, &m);) {
		if (!m.quarantined || is_elsewhere(s, &m) || ++count > KITH_PROBLEMS_MEMBERS)
			continue;
		kith_problem(s,
			     KITH_PROBLEM(MEMBER_QUARANTINED, .member = m.name,
					  .hint = why_hint(s, &m, hint)),
			     "the member is quarantined for flapping");
	}
	return unnamed(count);
}

/* These are notes, because nobody at this site depends on such a member or can repair it. */
static void members_elsewhere(struct kith_condition *s)
{
	char hint[KITH_HINT_TEXT];
	struct kith_member m;

	for (uint32_t i = 0; i < s->elsewhere.count && i < KITH_PROBLEMS_MEMBERS; i++) {
		struct kith_problem p = KITH_PROBLEM(MEMBER_FAILED, .is_note = true);

		if (kith_node_member(s->app->host.node, &s->elsewhere.first[i], &m) != 0)
			continue;
		p.member = m.name;
		p.hint = why_hint(s, &m, hint);
		if (m.quarantined)
			p.id = KITH_PROBLEM_MEMBER_QUARANTINED;
		else if (kith_absence_of(s->app, &m) == KITH_ABSENCE_OVERDUE)
			p.id = KITH_PROBLEM_MEMBER_OVERDUE;
		p.since = m.quarantined ? NULL : &m.since;
		kith_problem(s, p, "the member %s at another site",
			     m.quarantined ? "is quarantined for flapping" : "failed");
	}
	if (s->elsewhere.count > KITH_PROBLEMS_MEMBERS)
		kith_problem(s, KITH_PROBLEM(MEMBERS_FAILED, .is_note = true),
			     "more members failed at other sites: %u", unnamed(s->elsewhere.count));
}

/* One line for all, because most laptops sleep at night. */
static void sleeping_members(struct kith_condition *s)
{
	const struct kith_absentees *asleep = &s->absentees[KITH_ABSENCE_ASLEEP];
	char names[KITH_PROBLEMS_MEMBERS * (KITH_NAME_MAX + 2) + sizeof(", and 4294967295 more")];
	struct kith_member m;
	struct kith_text t;

	if (asleep->count == 0)
		return;
	kith_text_init(&t, names, sizeof(names));
	for (uint32_t i = 0; i < asleep->count && i < KITH_PROBLEMS_MEMBERS; i++) {
		if (kith_node_member(s->app->host.node, &asleep->first[i], &m) != 0)
			continue;
		kith_text_str(&t, t.len > 0 ? ", " : "");
		kith_text_str(&t, m.name);
	}
	if (unnamed(asleep->count) > 0) {
		kith_text_str(&t, ", and ");
		kith_text_u64(&t, unnamed(asleep->count));
		kith_text_str(&t, " more");
	}
	kith_problem(s, KITH_PROBLEM(MEMBERS_ASLEEP),
		     "%u %s asleep, as %s node.absence = sleep allows: %s", asleep->count,
		     asleep->count == 1 ? "member is" : "members are",
		     asleep->count == 1 ? "its" : "their", names);
}

/* Such a member does not know what it misses, so its peers report it. A member of the snapshot may
 * have been upgraded since. */
void kith_problem_of_old_members(struct kith_condition *s)
{
	struct kith_member m, first;
	char rest[32] = "";
	uint32_t count = 0;

	for (uint32_t cursor = 0; kith_node_members(s->app->host.node, &cursor, &m);)
		if ((m.status == KITH_STATUS_ALIVE || m.status == KITH_STATUS_SUSPECT) &&
		    kith_member_is_too_old(&m) && !kith_member_is_restored(s->app, &m) &&
		    count++ == 0)
			first = m;
	if (count == 0)
		return;
	if (count > 1)
		snprintf(rest, sizeof(rest), " and %u more", count - 1);
	kith_problem(s, KITH_PROBLEM(MEMBER_TOO_OLD),
		     "%s (%u.%u.%u)%s %s a release before " KITH_FLOOR_RELEASE
		     ", so answers may be wrong",
		     first.name, first.version[0], first.version[1], first.version[2], rest,
		     count == 1 ? "runs" : "run");
}

static void relayed_members(struct kith_condition *s)
{
	char why[KITH_HINT_TEXT], hint[2 * KITH_HINT_TEXT], rest[32] = "";
	struct kith_member m;

	if (s->relayed == 0 || kith_node_mesh(s->app->host.node) == KITH_MESH_PARTIAL ||
	    kith_node_member(s->app->host.node, &s->first_relayed, &m) != 0)
		return;
	if (s->relayed > 1)
		snprintf(rest, sizeof(rest), "; and %u more", s->relayed - 1);
	snprintf(hint, sizeof(hint), "%s; if that is intended, " KITH_MESH_CURE,
		 why_hint(s, &m, why));
	kith_problem(s, KITH_PROBLEM(PATH_BROKEN, .hint = hint),
		     "%s answers only through relays, so this host's answers avoid its instances%s",
		     m.name, rest);
}

void kith_problems_of_members(struct kith_condition *s)
{
	const uint32_t departed = s->absent[KITH_ABSENCE_DEPARTED];
	uint32_t more = absent_members(s, KITH_ABSENCE_FAILED, KITH_PROBLEM_MEMBER_FAILED);

	more += absent_members(s, KITH_ABSENCE_OVERDUE, KITH_PROBLEM_MEMBER_OVERDUE);
	more += quarantined_members(s);
	if (more > 0)
		kith_problem(s, KITH_PROBLEM(MEMBERS_FAILED), "more members failed: %u", more);
	if (s->has_old_member)
		kith_problem_of_old_members(s);
	relayed_members(s);
	members_elsewhere(s);

	more = absent_members(s, KITH_ABSENCE_OFFLINE, KITH_PROBLEM_MEMBER_OFFLINE);
	more += absent_members(s, KITH_ABSENCE_REPLACED, KITH_PROBLEM_MEMBER_REPLACED);
	if (more > 0)
		kith_problem(s, KITH_PROBLEM(MEMBER_OFFLINE),
			     "more members announced a stop, or were replaced: %u", more);
	if (departed > 0)
		kith_problem(s, KITH_PROBLEM(MEMBERS_DEPARTED),
			     "%u host%s of a ticket or a pool shut down, and will be forgotten",
			     departed, departed == 1 ? "" : "s");
	sleeping_members(s);
}
