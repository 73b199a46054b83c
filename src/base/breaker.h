/* SPDX-License-Identifier: ISC */
/*
 * base/breaker.h: the rules of one circuit breaker, for kithd and for libkith-client's followers.
 *
 *	closed --failures--> open --time--> trial --success, or no report--> closed
 *	                       ^---failure----'
 *
 * Failures belong to one run of a program, so a new run closes the breaker from any state.
 */
#ifndef KITH_BASE_BREAKER_H
#define KITH_BASE_BREAKER_H

#include <kith/types.h>

enum { KITH_BREAKER_WINDOW_S = 10 };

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

/* Zeros are a closed breaker. */
struct kith_breaker {
	/* The instance, for kithd's table. The texts are borrowed; an external service's node is
	 * "". */
	const char *name, *id, *node;
	struct kith_mid owner;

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

const char *kith_breaker_word(enum kith_breaker_state state);
/* `now` must not go back. */
void kith_breaker_record(struct kith_breaker *b, kith_us now, enum kith_reported outcome);
/* Ends the opening or the trial. Call it at `until`, or when the run is over. */
void kith_breaker_advance(struct kith_breaker *b, kith_us now);
bool kith_breaker_is_new_run(const struct kith_breaker_run *was, const struct kith_breaker_run *is);

/* The floor: returns how many doubtful instances lose their traffic. That is at most half of all,
 * because the fault may be the caller's own. */
static inline uint32_t kith_floor_limit(uint32_t doubtful, uint32_t all)
{
	return doubtful < all / 2 ? doubtful : all / 2;
}

#endif
