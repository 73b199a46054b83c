/* SPDX-License-Identifier: ISC */
/* The problems of kith status that concern renewers and delegations. */
#include "query/state/problems.h"

enum { DAY_S = 86400 };

static void overdue_renewals(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_expiry *first = &s->expiries.first_overdue;
	char message[KITH_NAME_MAX + 80];
	struct kith_text t;

	if (kith_node_renewal_pending(s->app->host.node, &s->self.mid))
		fn(s,
		   &(struct kith_problem){.code = "certificate_unstored",
					  .message =
						  "this host cannot store its renewed certificate",
					  .hint = "df; journalctl -u kithd",
					  .since = KITH_NEVER},
		   ctx);
	if (s->expiries.overdue == 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_u64(&t, s->expiries.overdue);
	kith_text_str(&t, s->expiries.overdue == 1 ? " renewal is overdue: "
						   : " renewals are overdue, first: ");
	kith_text_str(&t, first->name);
	fn(s,
	   &(struct kith_problem){.code = "renewal_overdue",
				  .message = message,
				  .hint = "on a renewer's host: kith renew --auto",
				  .since = KITH_NEVER,
				  .is_note = !s->expiries.is_renewal_late &&
					     first->unix_s - s->app->t.unix_ms / 1000 >=
						     CERTIFICATE_WARN_DAYS * DAY_S},
	   ctx);
}

/* A ticket's end shows in the certificates of its hosts. */
static void ending_authorities(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	const struct kith_expiry *next = &s->expiries.next[KITH_EXPIRY_DELEGATION];
	char message[KITH_NAME_MAX + 80];
	struct kith_text t;

	if (next->unix_s == 0 ||
	    next->unix_s - s->app->t.unix_ms / 1000 >= CERTIFICATE_NOTE_DAYS * DAY_S)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "the delegation to ");
	kith_text_str(&t, next->name);
	kith_text_str(&t, " ends within 30 days");
	fn(s,
	   &(struct kith_problem){
		   .code = "authority_expires",
		   .message = message,
		   .hint = "delegate again, or install a new renewer; see kith authority list",
		   .since = KITH_NEVER,
		   .is_note = true},
	   ctx);
}

static void uncovered_members(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	char message[KITH_NAME_MAX + 80];
	struct kith_text t;

	if (s->expiries.uncovered == 0)
		return;
	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, "no renewer will renew ");
	kith_text_str(&t, s->expiries.first_uncovered.name);
	if (s->expiries.uncovered > 1) {
		kith_text_str(&t, " and ");
		kith_text_u64(&t, s->expiries.uncovered - 1);
		kith_text_str(&t, " more");
	}
	fn(s,
	   &(struct kith_problem){.code = "renewer_missing",
				  .message = message,
				  .hint = "install a renewer of the authority that admitted it; "
					  "see kith-admission(7)",
				  .since = KITH_NEVER,
				  .is_note = true},
	   ctx);
}

void kith_problems_of_renewal(struct kith_condition *s, kith_problem_f fn, void *ctx)
{
	overdue_renewals(s, fn, ctx);
	uncovered_members(s, fn, ctx);
	ending_authorities(s, fn, ctx);
}
