/* SPDX-License-Identifier: ISC */
/*
 * registry/checks.h: whether the services of this host work: a state machine without clock or socket.
 *
 *	kith_checks_set()      a service has these checks
 *	kith_checks_next()     one is due: the host tries its target,
 *	kith_checks_result()   and says what came of it; or
 *	kith_checks_report()   the service itself says how it is (kind ttl)
 *	-> state of the check  after as many results in a row as it wants
 *	-> its service's verdict, the worst of its checks, told to the cluster (registry/offers.h)
 *
 * What gets worse is told at once. What gets better is, KITH_CHECKS_BETTER times a minute; then it waits
 * until the first of these is a minute ago. So a service that flips is out of the answers most of the
 * time, and the cluster hears of it a few times a minute.
 *
 * A check with a tag has no part in the verdict. It is passing or critical, and each change counts
 * at once.
 *
 * The service "" is the host itself: its checks count for each of its services.
 */
#ifndef KITH_QUERY_CHECKS_H
#define KITH_QUERY_CHECKS_H

#include "directory/external.h"
#include "registry/check.h"

/* Replaces KITH_CHECKS_UNCHECKED after the first pass, until check.passes is reached. */
#define KITH_CHECKS_RISING "waiting for more passes"
#define KITH_CHECKS_EXPIRED "TTL expired"
/* After a stop of kithd, a check grants its tag for this long beyond the time of its next run. */
#define KITH_CHECKS_TAG_BELIEVED (5 * KITH_SECOND)

/* How a check is. */
struct kith_checked {
	struct kith_check check;
	const char *service;             /* its id; "": the host */
	enum kith_service_health health;
	kith_us since;                   /* of that */
	bool is_known;                   /* results, before a restart or since, support its health */
	const char *output;              /* of the last result, or "" */
	kith_us believed;                /* until when, if the host's program restarts meanwhile */
	kith_us awaited_until;           /* TTL: the end of the wait for a report after a reboot, or 0 */
	bool is_suspended;               /* TTL: the program stops, and `believed` is the exact deadline */
	bool is_denied;                  /* with a tag: its server has answered that it lacks the role */
	bool needs_pass;                 /* it has been critical since kith_checks_recheck() */
	bool has_passed;                 /* a run since the last start, edit or undrain was not critical;
					  * with a tag: it has confirmed or changed the health */
};

/* What the checks of one service say together. */
struct kith_verdict {
	enum kith_service_health health;
	char note[KITH_SERVICE_NOTE_MAX + 1]; /* why it is not passing, or "" */
	kith_us since;                        /* of the health */
	bool is_guess;                        /* no result has confirmed or changed the initial health */
};

/* A check to be made now. */
struct kith_check_run {
	uint64_t token;                  /* never 0 */
	const struct kith_check *check;  /* borrowed until the next call */
};

struct kith_checks;

/* NULL: no memory. seed: any 16 bytes, for when checks begin. */
struct kith_checks *kith_checks_new(const struct kith_alloc *alloc, const uint8_t seed[16]);
void kith_checks_free(struct kith_checks **c);

/* These are all checks of a service, at most KITH_CHECKS_MAX, each with an id of its own; none: it has no
 * verdict any more. One of an id and kind that was there keeps its state, until its next result.
 * KITH_ENOMEM: nothing changed; never for none. */
[[nodiscard]] int kith_checks_set(struct kith_checks *c, kith_us now, const char *service,
				  const struct kith_check *checks, uint32_t count);
/* Makes the checks of a service critical until they pass anew, whatever their initial health, and due at
 * once. A run that is under way does not count. A TTL check needs a new report, unless `keeps_reports`. */
void kith_checks_recheck(struct kith_checks *c, kith_us now, const char *service, bool keeps_reports);
/* Makes the checks of a service due at once, and clears has_passed. Their health stays. */
void kith_checks_hurry(struct kith_checks *c, kith_us now, const char *service);
/* Returns how many results in a row were better than the check's health. */
uint16_t kith_checked_passes(const struct kith_checked *checked);
/* The i-th, those of a service together, by its id; NULL after the last. Borrowed until the next call
 * that changes something. */
const struct kith_checked *kith_checks_at(const struct kith_checks *c, uint32_t i);
/* The i-th check of one service; NULL after the last. */
const struct kith_checked *kith_checks_of(const struct kith_checks *c, const char *service, uint32_t i);
/* By its id; NULL: there is none. */
const struct kith_checked *kith_checks_find(const struct kith_checks *c, const char *id);
/* false: the service has no checks. */
bool kith_checks_verdict(const struct kith_checks *c, const char *service, struct kith_verdict *out);
/* Returns true if the check of this id and tag passes. */
bool kith_checks_grant_tag(const struct kith_checks *c, const char *service,
			   const struct kith_check *check);
/* Rises whenever a verdict or the answer of a check with a tag changes. */
uint64_t kith_checks_revision(const struct kith_checks *c);
/* Walks the ids of the services whose verdict changed after this revision: *at = 0 to start, NULL at the
 * end. "" means that any service may be affected. */
const char *kith_checks_changed(const struct kith_checks *c, uint64_t since, uint32_t *at);

/* What a service says of itself, by the id of the check; where several services gave theirs the same id, as
 * Consul's clients may, it is said of all. output: cut after KITH_CHECK_OUTPUT_MAX bytes.
 * KITH_ENOTFOUND; KITH_EINVAL: it is not of the kind ttl. */
[[nodiscard]] int kith_checks_report(struct kith_checks *c, kith_us now, const char *id,
				     enum kith_service_health health, struct kith_bytes output);

/* The next check that is due; false: none. Each is answered with kith_checks_result(), exactly once. */
bool kith_checks_next(struct kith_checks *c, kith_us now, struct kith_check_run *run);
/* One that is gone meanwhile, or was changed, is passed over. */
void kith_checks_result(struct kith_checks *c, kith_us now, uint64_t token,
			enum kith_service_health health, struct kith_bytes output);
/* The same for a run in which the server may have answered that it lacks a role. That counts as a no
 * only for a check with a tag, and only while the service is not critical. */
void kith_checks_denial(struct kith_checks *c, kith_us now, uint64_t token,
			enum kith_service_health health, struct kith_bytes output);
/* The result if nothing listened. The server may be restarting, and a repeat costs it nothing. */
void kith_checks_refusal(struct kith_checks *c, kith_us now, uint64_t token, struct kith_bytes output);
/* Returns true if the last result of this check is from a run that began at `since` or later. Otherwise
 * makes the check due, unless it is running. */
bool kith_checks_refresh(struct kith_checks *c, kith_us now, const char *id, kith_us since);
/* Ends a run without a result: the check keeps its state. */
void kith_checks_skip(struct kith_checks *c, kith_us now, uint64_t token);
/* Makes the checks of a service due for a last run, in which one critical result counts. A run that is
 * under way is the last one. TTL checks and critical checks are left alone. */
void kith_checks_run_last(struct kith_checks *c, kith_us now, const char *service);
/* Returns true until every last run has ended. */
bool kith_checks_await_last(const struct kith_checks *c);
/* Time passed: a service said nothing for too long, or may be told to be better. */
void kith_checks_tick(struct kith_checks *c, kith_us now);
/* The caller keeps every deadline. A late tick thus shows a pause, which does not count against a TTL. */
void kith_checks_excuse_pauses(struct kith_checks *c);
bool kith_checks_are_pauses_excused(const struct kith_checks *c);
/* When to call kith_checks_next() and kith_checks_tick() at the latest. */
kith_us kith_checks_deadline(const struct kith_checks *c);

/* How many results the health checks had. */
uint64_t kith_checks_counted(const struct kith_checks *c, enum kith_check_kind kind,
			     enum kith_service_health health);

/* Walks the ids of the services whose checks must be stored, and clears that mark: *at = 0 to start,
 * NULL at the end. A heartbeat sets the mark only if it outlasts the stored deadline. */
const char *kith_checks_take_unsaved(struct kith_checks *c, uint32_t *at);
/* Sets `believed` of each TTL check that has reported to its deadline plus this slack; 0 at a stop. */
void kith_checks_lease(struct kith_checks *c, kith_us slack);

/* A check before the host's program restarted. */
struct kith_check_stored {
	const char *id;
	enum kith_service_health health;
	kith_us believed; /* on the clock of `now`, which a boot of the machine sets back */
	const char *note; /* of a TTL check that reported a problem or expired; else NULL */
	bool needs_pass;
	bool is_of_server; /* and not of a job, which may report rarely */
	bool is_of_this_boot;
};
/* Restores a state that is still believed. A TTL check's problem is restored at any time, unless the
 * initial health is worse. After a reboot, a registered server's TTL check needs a new report or
 * registration. */
void kith_checks_resume(struct kith_checks *c, kith_us now, const char *service,
			const struct kith_check_stored *s);

#endif
