/* SPDX-License-Identifier: ISC */
/*
 * query/state/problems.h: what is wrong with this host and its cluster, the gravest first, and what
 * helps.
 *
 *	kith_condition_look(&s, app);
 *	kith_problems(&s, count_one, &count);    the same ones each time: gone through once to judge,
 *	kith_problems(&s, write_one, NULL);      and once to tell
 *
 * To add one: a function in problems.c, in the list at its end.
 */
#ifndef KITH_QUERY_PROBLEMS_H
#define KITH_QUERY_PROBLEMS_H

#include "base/text.h"
#include "query/state/expiry.h"

/* An expiry is a note, and then a problem, so many days ahead. */
enum { CERTIFICATE_NOTE_DAYS = 30, CERTIFICATE_WARN_DAYS = 7 };

/* What the node says of itself and of all others. */
struct kith_condition {
	struct kith_app *app; /* borrowed */
	struct kith_view view;
	struct kith_member self;
	struct kith_stats stats;
	struct kith_feedback feedback;
	uint32_t others; /* members but this one, not counting those that left */
	uint32_t offline; /* failed members that announced their stop, or have a successor */
	uint32_t seeds;
	bool is_seed_open; /* a seed that has not been tried */
	kith_us heard;     /* the last datagram of any member; KITH_NEVER */
	struct kith_expiries expiries;
	uint32_t ending;   /* others whose certificate ends soon */
};

/* Texts are borrowed during the call alone. */
struct kith_problem {
	const char *code, *member, *message, *hint; /* member NULL: it is none's */
	kith_us since; /* KITH_NEVER: unknown */
	bool is_note;  /* does not change the verdict */
};

typedef void (*kith_problem_f)(struct kith_condition *s, const struct kith_problem *p, void *ctx);

void kith_condition_look(struct kith_condition *s, struct kith_app *app);
void kith_problems(struct kith_condition *s, kith_problem_f fn, void *ctx);
/* The part of them that concerns renewers and delegations; problems_renewal.c. */
void kith_problems_of_renewal(struct kith_condition *s, kith_problem_f fn, void *ctx);
/* The part that concerns the paths to other members; problems_network.c. Of s it needs only `app`,
 * `view` and `feedback`, so that the daemon can afford to poll it for the log. */
void kith_problems_of_network(struct kith_condition *s, kith_problem_f fn, void *ctx);
/* Returns whether t is the budget of a path, and congestion has lowered it. */
bool kith_tally_is_congested(const struct kith_tally *t);
/* The part that concerns checks and services; problems_services.c. */
void kith_problems_of_services(struct kith_condition *s, kith_problem_f fn, void *ctx);
/* Returns the first word of kith status, and appends what follows it; status.c. */
enum kith_call_state kith_status_verdict(struct kith_condition *s, struct kith_text *text);
/* How long our certificate lasts; negative: it is over. */
int64_t kith_certificate_left_s(const struct kith_condition *s);

#endif
