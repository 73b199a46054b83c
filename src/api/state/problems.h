/* SPDX-License-Identifier: ISC */
/*
 * api/state/problems.h: what is wrong with this host and its cluster, the gravest first, and what
 * helps.
 *
 *	kith_condition_look(&s, app);
 *	kith_problems(&s, count_one, &count);    the same ones each time: gone through once to judge,
 *	kith_problems(&s, write_one, NULL);      and once to tell
 *
 * To add one, give it a row in problem_ids.h, and call kith_problem() below kith_problems().
 */
#ifndef KITH_QUERY_PROBLEMS_H
#define KITH_QUERY_PROBLEMS_H

#include "api/state/absence.h"
#include "api/state/expiry.h"
#include "api/state/problem_ids.h"
#include "base/text.h"
#include "codec/limits.h"

/* An expiry is a note, and then a problem, so many days ahead. */
enum { CERTIFICATE_NOTE_DAYS = 30, CERTIFICATE_WARN_DAYS = 7 };

/* Pointers are borrowed during the call. */
struct kith_problem {
	enum kith_problem_id id;
	const char *member;         /* optional */
	const char *hint;           /* NULL takes the row's */
	const kith_us *since;       /* optional */
	bool is_note;               /* does not change the verdict */
	const char *code, *message; /* kith_problem() sets these */
};

typedef void (*kith_problem_f)(struct kith_condition *s, const struct kith_problem *p, void *ctx);

/* What the node says of itself and of all others. */
struct kith_condition {
	struct kith_app *app; /* borrowed */
	kith_problem_f on_problem;
	void *ctx;
	struct kith_view view;
	struct kith_member self;
	struct kith_stats stats;
	struct kith_feedback feedback;
	uint32_t others; /* members but this one, not counting those that left */
	uint32_t absent[KITH_ABSENCE_COUNT];
	struct kith_absentees { /* the same without the quarantined ones */
		uint32_t count;
		struct kith_mid first[KITH_PROBLEMS_MEMBERS];
	} absentees[KITH_ABSENCE_COUNT];
	/* The failed, overdue and quarantined members of other sites, which `absentees` omits. */
	struct kith_absentees elsewhere;
	uint32_t failed_here, overdue_here; /* those of `absent` that are at no other site */
	bool spans_sites;                   /* no site counts as another one */
	bool is_isolated;                   /* as in the view, unless only other sites explain that */
	uint32_t announced, announced_restarts; /* failed members that announced any absence; a restart */
	bool has_old_member;                    /* it is below the floor, but may not be running */
	uint32_t relayed;                       /* members that only relays reach, lastingly */
	struct kith_mid first_relayed;
	uint32_t behind_nat;
	struct kith_mid first_behind_nat;
	uint32_t hubs_groups; /* a bit for each enum kith_hubs_group that has a member */
	uint32_t unproven; /* see api/state/proof.h */
	uint32_t seeds;
	bool is_seed_open; /* a seed that has not been tried */
	struct kith_expiries expiries;
	uint32_t ending;      /* other members whose certificate expires soon */
	bool has_long_ending; /* one of those certificates is a long one */
	bool has_expired;     /* the certificate of a listed member has expired */
};

/* Names a row and any other fields: KITH_PROBLEM(SEED_FAILED, .hint = cure). */
#define KITH_PROBLEM(...) ((struct kith_problem){.id = KITH_PROBLEM_##__VA_ARGS__})

/* Formats the message, and passes the problem to s->on_problem. */
__attribute__((format(printf, 3, 4))) void kith_problem(struct kith_condition *s, struct kith_problem p,
							const char *format, ...);
/* Returns whether a datagram of any member has arrived lately. */
bool kith_hears_members(const struct kith_condition *s);
const char *kith_problem_code(enum kith_problem_id id);
/* Returns whether the problem is a fault of members, which is only a note at other sites. */
bool kith_problem_is_member_fault(enum kith_problem_id id);
/* Returns whether the problem lies with the cluster or another member, so that all hosts report it. */
bool kith_problem_is_shared(enum kith_problem_id id);

struct kith_problem_counts {
	uint32_t faults[KITH_PROBLEM_COUNT], notes[KITH_PROBLEM_COUNT];
};

/* A kith_problem_f that adds to a struct kith_problem_counts. */
void kith_problem_count(struct kith_condition *s, const struct kith_problem *p, void *counts);

void kith_condition_look(struct kith_condition *s, struct kith_app *app);
/* The same for kith status --all, in which a failure at any site is a fault. */
void kith_condition_look_at_all_sites(struct kith_condition *s, struct kith_app *app);
void kith_problems(struct kith_condition *s, kith_problem_f fn, void *ctx);
/* The part of them that concerns renewers and delegations; problems_renewal.c. */
void kith_problems_of_renewal(struct kith_condition *s);
/* The part that concerns former cluster keys; problems_grace.c. */
void kith_problems_of_grace(struct kith_condition *s);
/* The part that concerns the paths to other members; problems_network.c. Of s it needs only `app`,
 * `on_problem`, `self`, `view` and `feedback`, so that the daemon can afford to poll it for the log. */
void kith_problems_of_network(struct kith_condition *s);
/* The part that concerns the hubs of a partial mesh; problems_hubs.c. */
void kith_problems_of_hubs(struct kith_condition *s);
/* The part that concerns hosts behind NAT in a full mesh; problems_nat.c. */
void kith_problems_of_nat(struct kith_condition *s);
/* Reports that this host is a seed of a partial mesh at an address that it does not advertise.
 * Returns whether that is so. */
bool kith_problem_of_own_seed(struct kith_condition *s);
/* Reports the same suspicion about the first host of a cluster, while that host is alone. */
void kith_problem_of_first_host(struct kith_condition *s);
/* Returns whether any listed member advertises the address. */
bool kith_is_advertised(const struct kith_node *node, const struct kith_addr *addr);
/* Returns whether t is the budget of a path, and congestion has lowered it. */
bool kith_tally_is_congested(const struct kith_tally *t);
/* The part that names other members, and the counts that it needs; problems_members.c. */
void kith_problems_of_members(struct kith_condition *s);
void kith_condition_count_absence(struct kith_condition *s, const struct kith_member *m);
bool kith_condition_is_isolated(const struct kith_condition *s);
/* Reports the running members below the floor. It walks all members, and needs only `app` and
 * `on_problem` of s. */
void kith_problem_of_old_members(struct kith_condition *s);
/* The part that concerns checks and services; problems_services.c. */
void kith_problems_of_services(struct kith_condition *s);
/* proxies.c */
void kith_problems_of_proxies(struct kith_condition *s);
/* Returns the first word of kith status, and appends what follows it; status.c. */
enum kith_call_state kith_status_verdict(struct kith_condition *s, struct kith_text *text);
/* Returns this host's answer to the status query (codec/summary.h), which `app` owns; status.c. */
struct kith_bytes kith_status_summary(struct kith_app *app);
/* How long our certificate lasts; negative: it is over. */
int64_t kith_certificate_left_s(const struct kith_condition *s);

#endif
