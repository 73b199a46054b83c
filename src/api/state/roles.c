/* SPDX-License-Identifier: ISC */
#include "api/state/roles.h"
#include "base/bytes.h"
#include "base/shell.h"
#include "directory/claims.h"
#include "directory/directory_in.h"
#include "directory/meta.h"
#include "api/state/history.h"

#include <stdio.h>

enum { SHOWN_MAX = 4 }; /* of each problem */
enum { TEXT_BYTES = KITH_HISTORY_FIELD_BYTES + 1 };

/* An instance's claim and its counterpart, as texts. */
struct names {
	char service[KITH_SERVICE_NAME_MAX + 1], id[KITH_SERVICE_ID_MAX + 1], tag[TEXT_BYTES];
	char other[TEXT_BYTES]; /* "db on db-2" */
	struct kith_role_claim claim;
};

static void copy(char *out, size_t size, struct kith_bytes text)
{
	snprintf(out, size, "%.*s", (int)text.len, (const char *)text.p);
}

/* Returns false if the instance has no claim. */
static bool read_names(const struct kith_directory *d, const struct kith_offer *o, struct names *n)
{
	const struct kith_offer *other = kith_claim_counterpart(d, o);

	if (!kith_claim_of(&o->service, &n->claim))
		return false;
	copy(n->service, sizeof(n->service), o->service.name);
	copy(n->id, sizeof(n->id), o->service.id);
	copy(n->tag, sizeof(n->tag), n->claim.tag);
	if (other != NULL)
		snprintf(n->other, sizeof(n->other), "%.*s on %s", (int)other->service.id.len,
			 (const char *)other->service.id.p, other->service.node);
	else
		snprintf(n->other, sizeof(n->other), "another instance");
	return true;
}

void kith_roles_report(struct kith_app *s, const struct kith_offer *o)
{
	char reason[3 * TEXT_BYTES];
	struct kith_history_entry e = {.kind = "role", .event = "promoted", .reason = reason};
	struct names n;

	if (!read_names(s->host.directory, o, &n) || (n.claim.flags & KITH_CLAIM_ENDED) != 0)
		return;
	if (o->route.is_superseded) {
		e.event = "superseded";
		snprintf(reason, sizeof(reason), "it has %s the role %s to %s",
			 n.claim.term == 0 ? "yielded" : "lost", n.tag, n.other);
	} else if (!kith_offer_has_succeeded(o)) {
		snprintf(reason, sizeof(reason), "it has the role %s again", n.tag);
	} else if ((n.claim.flags & KITH_CLAIM_PROMOTION) != 0) {
		snprintf(reason, sizeof(reason), "it takes the role %s%s%s", n.tag,
			 o->route.counterpart != 0 ? " from " : "",
			 o->route.counterpart != 0 ? n.other : "");
	} else { /* the two may be shards */
		snprintf(reason, sizeof(reason), "it alone has the role %s, which %s has given up",
			 n.tag, n.other);
	}
	e.node = o->service.node;
	e.service = n.service;
	e.id = n.id;
	kith_history_add(s, e);
	if (s->host.role != NULL)
		s->host.role(s->host.ctx, &e, o->route.is_superseded);
}

static void report_stale(struct kith_condition *s, const struct kith_offer *o,
			 const struct names *n)
{
	const struct kith_offer *successor = kith_claim_counterpart(s->app->host.directory, o);
	char hint[TEXT_BYTES + KITH_SHELL_WORD_MAX], operand[KITH_SHELL_WORD_MAX];

	snprintf(hint, sizeof(hint),
		 "make it a replica; or, if its successor has lost the role for good, run on %s: "
		 "kith "
		 "promote%s",
		 o->service.node, kith_shell_operand(n->id, operand));
	kith_problem(s, KITH_PROBLEM(ROLE_SUPERSEDED, .member = o->service.node, .hint = hint),
		     "%s on %s still runs as %s, but %s has superseded it%s", n->id,
		     o->service.node, n->tag, n->other,
		     successor != NULL && kith_offer_runs_role(successor)
			     ? ""
			     : ", and is not known to run as that now");
}

static void report_shared(struct kith_condition *s, const struct kith_offer *o,
			  const struct names *n)
{
	kith_problem(s, KITH_PROBLEM(ROLE_SHARED, .member = o->service.node),
		     "%s on %s and %s both have the sole tag %s", n->id, o->service.node, n->other,
		     n->tag);
}

void kith_problems_of_roles(struct kith_condition *s)
{
	const struct kith_directory *d = s->app->host.directory;
	uint32_t stale = 0, shared = 0;
	struct names n;

	for (struct kith_offer_range range = {}; kith_directory_next_name(d, &range);) {
		for (uint32_t i = 0; range.group->is_decided && i < range.count; i++) {
			const struct kith_offer *o = kith_range_offer(&range, i);

			if (o->route.is_superseded && kith_offer_runs_role(o) &&
			    stale++ < SHOWN_MAX && read_names(d, o, &n))
				report_stale(s, o, &n);
			if (o->route.shares_role && shared++ < SHOWN_MAX && read_names(d, o, &n))
				report_shared(s, o, &n);
		}
	}
}
