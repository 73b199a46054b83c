/* SPDX-License-Identifier: ISC */
/* The problems of kith status that concern renewers and delegations. */
#include "api/state/problems.h"

#include "directory/signers.h"

#include <stdio.h>

enum { DAY_S = 86400 };

static void overdue_renewals(struct kith_condition *s)
{
	const struct kith_expiry *first = &s->expiries.first_overdue;
	const bool is_note =
		!s->expiries.is_renewal_late &&
		first->unix_s - s->app->t.unix_ms / 1000 >= CERTIFICATE_WARN_DAYS * DAY_S;

	if (kith_node_renewal_pending(s->app->host.node, &s->self.mid))
		kith_problem(s, KITH_PROBLEM(CERTIFICATE_UNSTORED),
			     "this host cannot store its renewed certificate");
	if (s->expiries.overdue > 0)
		kith_problem(s, KITH_PROBLEM(RENEWAL_OVERDUE, .is_note = is_note),
			     s->expiries.overdue == 1 ? "%u renewal is overdue: %s"
						      : "%u renewals are overdue, first: %s",
			     s->expiries.overdue, first->name);
}

static void ending_ticket(struct kith_condition *s)
{
	const struct kith_expiry *near = &s->expiries.near[KITH_EXPIRY_TICKET];
	const char *hint = "issue a new ticket for its hosts and images; see kith authority list";

	if (near->unix_s != 0)
		kith_problem(s, KITH_PROBLEM(AUTHORITY_EXPIRES, .hint = hint),
			     "the ticket %s ends soon", near->name);
}

static void ending_authorities(struct kith_condition *s)
{
	const struct kith_expiry *next = &s->expiries.next[KITH_EXPIRY_DELEGATION];

	if (next->unix_s == 0 ||
	    next->unix_s - s->app->t.unix_ms / 1000 >= CERTIFICATE_NOTE_DAYS * DAY_S)
		return;
	kith_problem(s, KITH_PROBLEM(AUTHORITY_EXPIRES), "the delegation to %s ends within 30 days",
		     next->name);
}

static void uncovered_members(struct kith_condition *s)
{
	char more[32] = "";

	if (s->expiries.uncovered == 0)
		return;
	if (s->expiries.uncovered > 1)
		snprintf(more, sizeof(more), " and %u more", s->expiries.uncovered - 1);
	kith_problem(s, KITH_PROBLEM(RENEWER_MISSING), "no renewer will renew %s%s",
		     s->expiries.first_uncovered.name, more);
}

/* The node keeps running while it waits for a delegation from the heir, also after each start. */
static void retired_signer(struct kith_condition *s)
{
	if (kith_signer_is_retired(s->app->host.node, s->self.issuer))
		kith_problem(
			s, KITH_PROBLEM(SIGNER_RETIRED),
			"this host's signer is retired; kithd stops unless an heir takes it over");
}

/* A host cannot distinguish a future root from a former one, so the note advises no removal. */
static void several_roots(struct kith_condition *s)
{
	static const struct kith_mid nobody;
	struct kith_authority a;
	unsigned count = 0;

	for (uint32_t cursor = 0; kith_node_authorities(s->app->host.node, &cursor, &a);)
		count += a.is_configured &&
			 (!a.is_retired || memcmp(a.heir, nobody.b, sizeof(a.heir)) != 0);
	if (count > 1)
		kith_problem(s, KITH_PROBLEM(SEVERAL_ROOTS), "this host trusts %u root authorities",
			     count);
}

void kith_problems_of_renewal(struct kith_condition *s)
{
	retired_signer(s);
	several_roots(s);
	overdue_renewals(s);
	uncovered_members(s);
	ending_ticket(s);
	ending_authorities(s);
}
