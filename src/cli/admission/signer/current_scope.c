/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/current_scope.h"

#include "base/glob.h"
#include "cli/admission/file/vouch.h"

struct fitting {
	struct kith_vouching asked, best; /* `best` has no name until a path fits */
	bool delegates;
};

/* Appends each pattern of `from` that `by` covers, if it fits and is not covered yet. */
static void add_covered(char *out, size_t size, const char *from, const char *by)
{
	char pattern[KITH_SCOPE_NAME_MAX + 1];

	for (size_t len; (len = strcspn(from, " ")) > 0; from += len + (from[len] == ' ')) {
		const size_t used = strlen(out);

		snprintf(pattern, sizeof(pattern), "%.*s", (int)len, from);
		if (used + (used > 0) + len < size && kith_globs_cover(by, pattern) &&
		    !kith_globs_cover(out, pattern))
			snprintf(out + used, size - used, "%s%s", used > 0 ? " " : "", pattern);
	}
}

/* Returns false if no name or no zone is left. */
static bool narrow(struct kith_vouching *asked, const struct kith_vouching *scope)
{
	char names[sizeof(asked->name)] = "";

	add_covered(names, sizeof(names), asked->name, scope->name);
	add_covered(names, sizeof(names), scope->name, asked->name);
	if (*names == '\0' && kith_globs_may_overlap(asked->name, scope->name))
		memcpy(names, asked->name, sizeof(names));
	memcpy(asked->name, names, sizeof(names));
	if (scope->until < asked->until)
		asked->until = scope->until;
	if (scope->hours != 0 && (asked->hours == 0 || scope->hours < asked->hours))
		asked->hours = scope->hours;
	if (*asked->zone == '\0')
		memcpy(asked->zone, scope->zone, sizeof(asked->zone));
	return *names != '\0' && (*scope->zone == '\0' || strcmp(scope->zone, asked->zone) == 0);
}

/* *best takes the widest names and zone of any path, and the latest end of any path. */
static void take_path(struct kith_vouching *best, const struct kith_vouching *path)
{
	const bool is_first = *best->name == '\0';

	if (is_first || kith_vouch_end_s(path) > kith_vouch_end_s(best)) {
		best->until = path->until;
		best->hours = path->hours;
	}
	if (is_first || (kith_globs_cover(path->name, best->name) &&
			 (*path->zone == '\0' || strcmp(path->zone, best->zone) == 0))) {
		memcpy(best->name, path->name, sizeof(best->name));
		memcpy(best->zone, path->zone, sizeof(best->zone));
	}
}

static bool try_path(void *ctx, const struct kith_chain_path *path)
{
	struct fitting *f = ctx;
	struct kith_vouching left = f->asked;
	bool fits = path->all[path->count - 1]->is_anchor;

	if (f->delegates) {
		fits &= path->count <= KITH_VOUCHINGS_MAX;
		fits &= (path->all[0]->scope.flags & KITH_VOUCH_VOUCHES) != 0;
	}
	for (size_t i = 0; i + 1 < path->count; i++) {
		const struct kith_vouching *scope = &path->all[i]->scope;

		fits &= (left.rights & ~scope->rights) == 0;
		fits &= kith_globs_cover(scope->services, left.services);
		fits &= narrow(&left, scope);
	}
	if (fits)
		take_path(&f->best, &left);
	return false;
}

bool kith_current_scope_fit(const struct kith_signer *s, bool delegates,
			    struct kith_vouching *scope)
{
	struct fitting f = {.asked = *scope, .best = *scope, .delegates = delegates};

	*f.best.name = '\0';
	(void)kith_chain_walk(&s->current, &s->current.own, try_path, &f);
	if (*f.best.name != '\0')
		*scope = f.best;
	return *f.best.name != '\0';
}

struct dating {
	const struct kith_certificate *asked;
	uint32_t latest_s;
};

static bool try_dates(void *ctx, const struct kith_chain_path *path)
{
	struct dating *d = ctx;
	struct kith_certificate cert = *d->asked;

	for (size_t i = 0; i + 1 < path->count; i++)
		kith_vouch_shorten(&cert, path->all[i]->scope.until, path->all[i]->scope.hours);
	if (cert.not_after > d->latest_s && kith_chain_path_allows(path, &cert))
		d->latest_s = cert.not_after;
	return false;
}

void kith_current_scope_shorten(const struct kith_signer *s, struct kith_certificate *cert)
{
	struct dating d = {.asked = cert};

	(void)kith_chain_walk(&s->current, &s->current.own, try_dates, &d);
	if (d.latest_s != 0)
		cert->not_after = d.latest_s;
}
