/* SPDX-License-Identifier: ISC */
/*
 * query/services/breaker.h: one circuit breaker for each instance that local applications report
 * on. A state machine without clock or socket; routing.h applies it to the answers.
 *
 *	closed --failures--> open --time--> trial --success, or no report--> closed
 *	                       ^---failure----'
 *
 * Failures belong to one run of a program, so a new run closes the breaker from any state.
 */
#ifndef KITH_QUERY_BREAKER_H
#define KITH_QUERY_BREAKER_H

#include <kith/kith.h>

enum {
	KITH_BREAKERS_MAX = 4096, /* under 2 MB; the longest unused closed breaker makes room */
	KITH_BREAKER_WINDOW_S = 10
};

/* Columns: name, word. Only grade.h uses HELD: open, but the instance stays in the answers. */
#define KITH_BREAKER_STATES(X)                                                                     \
	X(CLOSED, "closed")                                                                        \
	X(OPEN, "open")                                                                            \
	X(HELD, "held")                                                                            \
	X(TRIAL, "trial")
enum kith_breaker_state {
#define X(upper, word) KITH_BREAKER_##upper,
	KITH_BREAKER_STATES(X)
#undef X
};

enum kith_reported { KITH_REPORTED_OK, KITH_REPORTED_FAIL, KITH_REPORTED_RESET };

/* The run that the reports were about, as far as its record shows. */
struct kith_breaker_run {
	uint64_t place_digest;	/* its port and addresses */
	uint64_t health_digest; /* its health and note, and the epoch of its kithd */
	uint32_t health_since;
	bool was_out; /* drained or critical */
	bool is_over;
};

struct kith_breaker {
	char name[KITH_SERVICE_NAME_MAX + 1], id[KITH_SERVICE_ID_MAX + 1];
	struct kith_mid owner;	      /* from kith_instance_owner() */
	char node[KITH_NAME_MAX + 1]; /* "" for an external service */
	enum kith_breaker_state state;
	const char *reason;   /* for the last change of state; static */
	kith_us since, until; /* of the state; a closed breaker is forgotten at `until` */
	uint32_t open_s;      /* the length of the last opening */
	struct kith_breaker_run run;
	uint32_t failures_in_row;
	int64_t last_report_s;
	struct {
		uint32_t reports, failures;
	} window[KITH_BREAKER_WINDOW_S]; /* a ring of seconds */
};

/* Starts as zeros. */
struct kith_breakers {
	struct kith_breaker **all; /* owned; by name without regard to case, owner and id */
	uint32_t count, room;
	kith_us next_at; /* no `until` is earlier */
	uint64_t reports, failures, openings, evicted;
};

void kith_breakers_fini(struct kith_breakers *t, const struct kith_alloc *alloc);
const char *kith_breaker_word(enum kith_breaker_state state);
/* Returns NULL if the instance has no breaker. */
const struct kith_breaker *kith_breakers_find(const struct kith_breakers *t,
					      const struct kith_service *s);
/* Records an outcome. Returns 1 if the state changed, 0 if not, KITH_ENOMEM, or KITH_EFULL if the
 * table is full and no breaker is closed. */
KITH_MUST_USE int kith_breakers_report(struct kith_breakers *t, const struct kith_alloc *alloc,
				       kith_us now, const struct kith_service *s,
				       enum kith_reported outcome);
/* Looks at a new or changed record. If it shows a new run, the next kith_breakers_expire() closes
 * the breaker. */
void kith_breakers_follow(struct kith_breakers *t, const struct kith_service *s, bool is_added);
/* Advances one breaker whose time is over and returns it. Call it until it returns NULL. */
const struct kith_breaker *kith_breakers_expire(struct kith_breakers *t,
						const struct kith_alloc *alloc, kith_us now);
kith_us kith_breakers_deadline(const struct kith_breakers *t);

#endif
