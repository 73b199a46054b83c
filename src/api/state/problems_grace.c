/* SPDX-License-Identifier: ISC */
/*
 * Warns before the grace period of a former cluster key ends. A member cannot see which key a
 * ticket or a pool's file holds, so it goes by the date of the delegation. It cannot warn of a
 * delegate's file, or of an unused ticket that was made offline.
 */
#include "api/state/problems.h"

#include "base/cur.h"

#include <kith/rotation.h>
#include <string.h>

enum { DAY_S = 86400, NOTE_DAYS = 14, WARN_DAYS = 7, ASSUMED_GRACE_DAYS = 30 };
/* See Announcement in kith-protocol(7). The node has checked the layout. */
enum { COUNT_AT = 46, FIRST_GRACE_AT = 63, ENTRY_LEN = 20 };

static int64_t grace_end_s(const struct kith_key_rotation *r, size_t place)
{
	return kith_get_u32(r->announcement.p + FIRST_GRACE_AT + place * ENTRY_LEN);
}

/* Only the last rotation has a date. An earlier one is assumed to have granted the same period or
 * 30 days, whichever is shorter. */
static int64_t dropped_s(const struct kith_key_rotation *r, size_t place)
{
	const int64_t last_s = (int64_t)(r->number / 1000), end_s = grace_end_s(r, place);
	int64_t period_s = grace_end_s(r, 1) - last_s;

	if (period_s <= 0 || period_s > ASSUMED_GRACE_DAYS * DAY_S)
		period_s = ASSUMED_GRACE_DAYS * DAY_S;
	return end_s - period_s < last_s ? end_s - period_s : last_s;
}

static int64_t signed_s(const struct kith_authority *a)
{
	return kith_get_u32(a->vouching.p + KITH_DELEGATION_DATE_AT);
}

static bool admits_after(const struct kith_authority *a, int64_t unix_s)
{
	return !a->is_configured && !a->is_retired && (a->scope.flags & KITH_VOUCH_TICKET) != 0 &&
	       a->scope.until > unix_s;
}

/* A later ticket for the same hosts counts, because revoking the earlier one would expel them. */
static bool is_replaced(const struct kith_node *node, const struct kith_authority *a,
			int64_t since_s, int64_t now_s)
{
	struct kith_authority b;

	if (a->scope.flags != KITH_VOUCH_TICKET)
		return false;
	for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &b);)
		if (b.scope.flags == KITH_VOUCH_TICKET && admits_after(&b, now_s) &&
		    signed_s(&b) > since_s && strcmp(b.scope.name, a->scope.name) == 0 &&
		    strcmp(b.scope.zone, a->scope.zone) == 0)
			return true;
	return false;
}

static void report(struct kith_condition *s, const struct kith_authority *a, int64_t left_s)
{
	const bool is_pool = a->scope.flags == KITH_VOUCH_POOL;
	const int days = (int)((left_s + DAY_S - 1) / DAY_S);
	const char *hint =
		is_pool ? "repeat its kith authority pool, and make new tickets with that file; if "
			  "no file has the former key: kith key rotate --end-grace"
			: "replace it with a new ticket for the same names and zone; if no file in "
			  "use has the former key: kith key rotate --end-grace";
	char id[2 * sizeof(a->id) + 1];

	kith_hex_write(a->id, sizeof(a->id), id);
	kith_problem(s, KITH_PROBLEM(GRACE_ENDS, .hint = hint, .is_note = days > WARN_DAYS),
		     "the grace period of a former cluster key ends within %d day%s; the %s %s for "
		     "%s may then admit no host",
		     days, days == 1 ? "" : "s", is_pool ? "pool" : "ticket", id, a->scope.name);
}

void kith_problems_of_grace(struct kith_condition *s)
{
	const struct kith_node *node = s->app->host.node;
	const int64_t now_s = s->app->t.unix_ms / 1000;
	struct kith_key_rotation r;
	struct kith_authority a;

	kith_node_rotation(node, &r);
	/* A retirement or a manual key change ends the periods, and withdraws the confirmation. */
	if (r.number == 0 || kith_node_rotation_confirmed(node, &s->self.mid) == 0)
		return;
	for (size_t place = r.announcement.p[COUNT_AT] - 1U; place > 0; place--) {
		const int64_t end_s = grace_end_s(&r, place), since_s = dropped_s(&r, place);

		if (end_s <= now_s || end_s - now_s > NOTE_DAYS * DAY_S)
			continue;
		for (uint32_t cursor = 0; kith_node_authorities(node, &cursor, &a);)
			if (admits_after(&a, end_s) && signed_s(&a) <= since_s &&
			    !is_replaced(node, &a, since_s, now_s)) {
				report(s, &a, end_s - now_s);
				return;
			}
	}
}
