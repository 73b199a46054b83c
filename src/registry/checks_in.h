/* SPDX-License-Identifier: ISC */
/*
 * registry/checks_in.h: the state of the health checks, shared by these files.
 *
 *	checks.c           holds and schedules the checks
 *	checks_find.c      finds checks, and reads their state
 *	checks_keep.c      decides when their state must be stored, and restores it
 *	checks_ttl.c       takes the reports of TTL checks, and lets them expire
 *	checks_verdict.c   derives the health and the note of a service
 */
#ifndef KITH_QUERY_CHECKS_IN_H
#define KITH_QUERY_CHECKS_IN_H

#include "base/rng.h"
#include "registry/checks.h"

struct entry {
	struct kith_checked shown; /* its output is owned, or "" */
	char *output;		   /* owned; NULL: "" */
	kith_us started, due;	   /* due: KITH_NEVER while it runs; TTL: when it is over */
	uint64_t token;		   /* of the run; 0: none */
	bool is_better;		   /* what the last results in a row say, and */
	uint16_t row;		   /* how many they are */
	bool has_report;	   /* TTL: since this process started */
	bool is_last;		   /* kith_checks_run_last() awaits its result */
	kith_us begun_at;	   /* its registration, its last edit or the last undrain */
	kith_us refused_since; /* the start of the last failure that followed a pass and was refused */
	bool is_relapse;       /* that one came soon after another */
	kith_us awake_at;      /* TTL: when the process was last seen running */
	bool was_paused;       /* TTL: since the last report */
	bool has_lapsed;       /* TTL: a restart took its initial health away */
};

struct group {
	char service[KITH_SERVICE_ID_MAX + 1];
	struct entry *entries; /* owned */
	uint32_t count;
	struct kith_verdict verdict;
	uint32_t tagged;      /* a bit for each entry that grants its tag */
	uint64_t revision;    /* of the last change of the verdict or of `tagged` */
	bool lacks_reason;    /* no result since the start supports the verdict */
	kith_us note_free_at; /* the earliest time for another change of the note alone */
	bool is_unsaved;      /* a crash now would lose a report or an expiry */
	bool is_damped;	      /* the note says that it is held down */
	bool is_rechecked;    /* critical since an undrain, so its recovery is no flap */
	kith_us free_at[KITH_CHECKS_BETTER]; /* when it may be told to be better again; a ring */
	uint32_t next_free;
	kith_us held_until; /* a better health or a new note waits until then; else KITH_NEVER */
};

struct kith_checks {
	struct kith_alloc alloc;
	struct kith_rng rng;
	struct group **all; /* owned, each of them too; by the id of the service */
	uint32_t count, room;
	uint64_t last_token, revision;
	uint64_t dropped; /* revision at which a service, or the host, last lost all its checks */
	kith_us deadline;
	bool has_unsaved; /* a group may be */
	bool excuses_pauses;
	uint64_t counted[KITH_CHECK_KIND_COUNT][KITH_SERVICE_HEALTH_COUNT];
};

static inline void set_health(struct entry *e, kith_us now, enum kith_service_health health)
{
	e->row = 0;
	e->shown.is_known = true;
	if (e->shown.awaited_until > now)
		e->shown.awaited_until = now;
	e->shown.needs_pass &= health == KITH_SERVICE_CRITICAL;
	if (e->shown.health == health)
		return;
	e->shown.health = health;
	e->shown.since = now;
}

static inline kith_us interval_of(const struct entry *e)
{
	return (kith_us)e->shown.check.interval_ms * KITH_MS;
}

static inline bool is_ttl(const struct entry *e)
{
	return e->shown.check.kind == KITH_CHECK_TTL;
}

/* Returns where a service is in `all`, or would be. */
uint32_t kith_checks_place(const struct kith_checks *c, const char *service, bool *is_there);
/* Finds a check by its id, or by the token of its run if `id` is NULL. */
struct entry *kith_checks_entry(const struct kith_checks *c, const char *id, uint64_t token,
				struct group **of);
/* Returns NULL if the service has no checks. */
struct group *kith_checks_group(const struct kith_checks *c, const char *service);
void kith_checks_set_deadline(struct kith_checks *c);
void kith_checks_set_output(struct kith_checks *c, struct entry *e, struct kith_bytes output);
/* Discards the results and the current run of a check, which is then critical until it passes. */
void kith_checks_forget(struct kith_checks *c, struct group *g, struct entry *e, kith_us now);

/* Sets the verdict from the worst check at once. */
void kith_checks_set_verdict(struct kith_checks *c, struct group *g, kith_us now);
/* Does the same, but limits the rate of recoveries and of new notes. */
void kith_checks_judge(struct kith_checks *c, struct group *g, kith_us now);

/* Returns when a TTL check needs its next kith_ttl_tick(). */
kith_us kith_ttl_deadline(const struct kith_checks *c, const struct entry *e);
void kith_ttl_tick(struct kith_checks *c, struct group *g, struct entry *e, kith_us now);

/* Marks the group as unsaved, if it has a TTL check. */
void kith_checks_touch(struct kith_checks *c, struct group *g);

#endif
