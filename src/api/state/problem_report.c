/* SPDX-License-Identifier: ISC */
/* Completes a problem from its row in problem_ids.h. */
#include "api/state/problems.h"

#include <stdarg.h>
#include <stdio.h>

enum severity { FAULT, NOTE };

static const struct {
	const char *code, *hint;
	enum severity severity;
} rows[] = {
#define X(upper, code, severity, hint) {code, hint, severity},
	KITH_PROBLEMS(X)
#undef X
};

const char *kith_problem_code(enum kith_problem_id id)
{
	return rows[id].code;
}

bool kith_problem_is_shared(enum kith_problem_id id)
{
	switch (id) {
	case KITH_PROBLEM_AUTHORITY_EXPIRES:
	case KITH_PROBLEM_CERTIFICATES_END:
	case KITH_PROBLEM_GRACE_ENDS:
	case KITH_PROBLEM_HUBS_DIFFER:
	case KITH_PROBLEM_MEMBER_CERTIFICATE_EXPIRED:
	case KITH_PROBLEM_MEMBER_CLOCK:
	case KITH_PROBLEM_MEMBER_DUPLICATE:
	case KITH_PROBLEM_MEMBER_EXPIRED:
	case KITH_PROBLEM_MEMBER_FAILED:
	case KITH_PROBLEM_MEMBER_OFFLINE:
	case KITH_PROBLEM_MEMBER_OVERDUE:
	case KITH_PROBLEM_MEMBER_QUARANTINED:
	case KITH_PROBLEM_MEMBER_REPLACED:
	case KITH_PROBLEM_MEMBER_TOO_OLD:
	case KITH_PROBLEM_MEMBERS_ASLEEP:
	case KITH_PROBLEM_MEMBERS_DEPARTED:
	case KITH_PROBLEM_MEMBERS_FAILED:
	case KITH_PROBLEM_NAMES_SHARED:
	case KITH_PROBLEM_PEERS_NAME_TAKEN:
	case KITH_PROBLEM_RENEWAL_OVERDUE:
	case KITH_PROBLEM_RENEWER_MISSING:
	case KITH_PROBLEM_ROLE_SHARED:
	case KITH_PROBLEM_ROLE_SUPERSEDED:
	case KITH_PROBLEM_SERVICE_UNAVAILABLE:
		return true;
	default:
		return false;
	}
}

bool kith_problem_is_member_fault(enum kith_problem_id id)
{
	return id == KITH_PROBLEM_MEMBER_FAILED || id == KITH_PROBLEM_MEMBER_OVERDUE ||
	       id == KITH_PROBLEM_MEMBER_QUARANTINED || id == KITH_PROBLEM_MEMBERS_FAILED;
}

void kith_problem(struct kith_condition *s, struct kith_problem p, const char *format, ...)
{
	char message[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(message, sizeof(message), format, args);
	va_end(args);
	p.code = rows[p.id].code;
	p.message = message;
	p.is_note |= rows[p.id].severity == NOTE;
	if (p.hint == NULL)
		p.hint = rows[p.id].hint;
	s->on_problem(s, &p, s->ctx);
}

void kith_problem_count(struct kith_condition *, const struct kith_problem *p, void *counts)
{
	struct kith_problem_counts *c = counts;

	(p->is_note ? c->notes : c->faults)[p->id]++;
}
