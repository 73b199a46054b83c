/* SPDX-License-Identifier: ISC */
#include "cli/admission/file/limits.h"

#include "base/glob.h"
#include "base/text.h"

#include <string.h>

enum limit { NAME, ZONE, SERVICES, EXTERNAL, EVENTS, QUERIES, OTHER, VOUCHES, DAYS, MAX, COUNT };

static const struct {
	const char *key, *noun;
	uint8_t rights, flags;
} table[COUNT] = {
	[NAME] = {"name", "name", 0, 0},
	[ZONE] = {"zone", "zone", 0, 0},
	[SERVICES] = {"services", "services", 0, 0},
	[EXTERNAL] = {"external", "external addresses", KITH_RIGHT_EXTERNAL, 0},
	[EVENTS] = {"events", "events", KITH_RIGHT_EVENT, 0},
	[QUERIES] = {"queries", "queries", KITH_RIGHT_QUERY, 0},
	[OTHER] = {"other_rights", "other rights", 0xf0, 0}, /* which no option grants */
	[VOUCHES] = {"vouches", "delegations", 0, KITH_VOUCH_VOUCHES},
	[DAYS] = {"certificate_days", "days per certificate", 0, 0},
	[MAX] = {"max", "hosts", 0, 0},
};

struct kith_limits kith_limits_of_scope(const struct kith_vouching *scope)
{
	return (struct kith_limits){
		.names = scope->name,
		.zone = scope->zone,
		.services = (scope->rights & KITH_RIGHT_SERVICE) != 0 ? scope->services : "",
		.rights = scope->rights,
		.flags = scope->flags,
		.hours = scope->hours,
		.live_max = scope->live_max,
	};
}

struct kith_limits kith_limits_of_host(const struct kith_certificate *cert)
{
	return (struct kith_limits){
		.names = cert->name,
		.zone = cert->zone,
		.services = (cert->rights & KITH_RIGHT_SERVICE) != 0 ? cert->roles : "",
		.rights = cert->rights,
		.is_host = true,
	};
}

/* A bound of 0 is no bound. */
static bool is_raised(unsigned before, unsigned after)
{
	return before != 0 && (after == 0 || after > before);
}

static bool is_wider(enum limit limit, struct kith_limits before, struct kith_limits after)
{
	switch (limit) {
	case NAME:
		return !kith_globs_cover(before.names, after.names);
	case ZONE:
		return (before.is_host || *before.zone != '\0') &&
		       strcmp(before.zone, after.zone) != 0;
	case SERVICES:
		return !kith_globs_cover(before.services, after.services);
	case DAYS:
		return is_raised(before.hours, after.hours);
	case MAX:
		return is_raised(before.live_max, after.live_max);
	default:
		return (after.rights & ~before.rights & table[limit].rights) != 0 ||
		       (after.flags & ~before.flags & table[limit].flags) != 0;
	}
}

kith_limit_set kith_limits_widened(struct kith_limits before, struct kith_limits after)
{
	kith_limit_set set = 0;

	for (enum limit limit = 0; limit < COUNT; limit++)
		if (is_wider(limit, before, after))
			set |= 1U << limit;
	return set;
}

static void describe(struct kith_limits l, enum limit limit, char text[KITH_LIMITS_TEXT])
{
	const char *values[COUNT] = {[NAME] = l.names, [ZONE] = l.zone, [SERVICES] = l.services};
	const unsigned bounds[COUNT] = {[DAYS] = (l.hours + 23U) / 24, [MAX] = l.live_max};
	const char *noun = table[limit].noun;

	if (values[limit] != NULL && *values[limit] != '\0')
		snprintf(text, KITH_LIMITS_TEXT, "%s '%s'", noun, values[limit]);
	else if (bounds[limit] > 0)
		snprintf(text, KITH_LIMITS_TEXT, "up to %u %s", bounds[limit], noun);
	else if (limit == DAYS || limit == MAX)
		snprintf(text, KITH_LIMITS_TEXT, "any number of %s", noun);
	else if ((l.rights & table[limit].rights) != 0 || (l.flags & table[limit].flags) != 0)
		snprintf(text, KITH_LIMITS_TEXT, "%s", noun);
	else
		snprintf(text, KITH_LIMITS_TEXT, "%s %s",
			 limit == ZONE && !l.is_host ? "any" : "no", noun);
}

const char *kith_limits_text(struct kith_limits limits, kith_limit_set set,
			     char text[KITH_LIMITS_TEXT])
{
	char one[KITH_LIMITS_TEXT];
	struct kith_text t;

	kith_text_init(&t, text, KITH_LIMITS_TEXT);
	for (enum limit limit = 0; limit < COUNT; limit++) {
		if ((set & 1U << limit) == 0)
			continue;
		describe(limits, limit, one);
		kith_text_str(&t, t.len > 0 ? ", " : "");
		kith_text_str(&t, one);
	}
	return text;
}

kith_limit_set kith_limits_warn(struct kith_cli *c, const char *name, struct kith_limits before,
				struct kith_limits after)
{
	const kith_limit_set set = kith_limits_widened(before, after);
	/* A host has one name and one zone, so another one is no wider. */
	const bool is_move = after.is_host && (set & ~(1U << NAME | 1U << ZONE)) == 0;
	char now[KITH_LIMITS_TEXT], then[KITH_LIMITS_TEXT];

	if (set != 0)
		fprintf(c->err, "kith: warning: this %s %s to: %s\n      Before, it had: %s\n",
			is_move ? "changes" : "widens", name, kith_limits_text(after, set, now),
			kith_limits_text(before, set, then));
	return set;
}

void kith_limits_write(kith_limit_set set, struct kith_answer *an)
{
	kith_write_key_array(&an->w, "widened");
	for (enum limit limit = 0; limit < COUNT; limit++)
		if ((set & 1U << limit) != 0)
			kith_write_text(&an->w, table[limit].key);
	kith_write_end(&an->w);
}

void kith_limits_print(struct kith_cli *c, const struct kith_vouching *scope)
{
	kith_limit_set hidden =
		1U << OTHER | 1U << (scope->flags == KITH_VOUCH_POOL ? VOUCHES : MAX);
	char text[KITH_LIMITS_TEXT];

	if (scope->hours == 0)
		hidden |= 1U << DAYS;
	kith_cli_say(c, "  scope: %s",
		     kith_limits_text(kith_limits_of_scope(scope), ~hidden, text));
}

/* Whoever gives --service to a host that has all those services most likely meant to restrict it. */
void kith_limits_warn_not_narrowed(struct kith_cli *c, const struct kith_certificate *old,
				   const char *asked)
{
	if (*asked != '\0' && kith_globs_cover(old->roles, asked) &&
	    !kith_globs_cover(asked, old->roles))
		fprintf(c->err,
			"kith: warning: --service only adds, so %s may still register '%s'\n"
			"      To restrict it, use --only-service.\n",
			old->name, old->roles);
}
