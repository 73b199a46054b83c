/* SPDX-License-Identifier: ISC */
#include "cli/admission/current_scope.h"

#include "base/glob.h"
#include "cli/admission/chain.h"
#include "cli/admission/limits.h"
#include "cli/admission/vouch.h"

#include <errno.h>
#include <stdlib.h>

struct chains {
	struct kith_chain filed, listed;
};

/* Of two delegations the one that lasts longer counts, then the later. A host brings it along. */
static void take_later_scopes(struct chains *x)
{
	for (size_t i = 0; i < x->filed.count; i++) {
		const struct kith_delegation *d = &x->filed.all[i];
		const struct kith_delegation *listed = kith_chain_find(&x->listed, &d->by, &d->id);

		if (listed != NULL &&
		    (d->scope.until != listed->scope.until ? d->scope.until > listed->scope.until
							   : d->signed_s > listed->signed_s))
			kith_chain_delegate(&x->listed, &d->by, &d->scope);
	}
}

static void allow_any_place(struct kith_chain *chain)
{
	for (size_t i = 0; i < chain->count; i++) {
		memcpy(chain->all[i].scope.name, "*", sizeof("*"));
		chain->all[i].scope.zone[0] = '\0';
	}
}

/* A certificate without a name stands for a delegation. A retirement has its own refusal. */
static bool is_narrowed(struct chains *x, struct kith_certificate *cert)
{
	if (cert->name[0] == '\0') {
		allow_any_place(&x->filed);
		allow_any_place(&x->listed);
	}
	memcpy(cert->issuer, x->filed.own.b, sizeof(cert->issuer));
	return kith_chain_allows(&x->filed, cert) && !kith_chain_allows(&x->listed, cert) &&
	       kith_chain_is_above(&x->listed, NULL, &x->listed.own);
}

/* Sets *out to NULL if there is nothing to compare. The caller frees it. */
static enum kith_exit read_chains(struct kith_cli *c, const struct kith_authority_file *f,
				  struct chains **out)
{
	struct kith_reply r, none = {.is_complete = false};
	struct kith_cli unreported = *c;
	struct chains *x;

	*out = NULL;
	if (f->vouching_count == 0)
		return KITH_EXIT_YES;
	x = malloc(sizeof(*x));
	if (x == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the authorities");
	kith_reply_init(&r);
	if (kith_vouch_ask(&unreported, NULL, &r) == KITH_EXIT_YES &&
	    kith_chain_read(&unreported, f, &none, &x->filed) == KITH_EXIT_YES &&
	    kith_chain_read(&unreported, f, &r, &x->listed) == KITH_EXIT_YES) {
		take_later_scopes(x);
		*out = x;
	} else {
		free(x);
	}
	kith_reply_fini(&r);
	return KITH_EXIT_YES;
}

static enum kith_exit refuse(struct kith_cli *c, const struct kith_authority_file *f,
			     const char *what)
{
	return kith_cli_fail(
		c, KITH_EXIT_REFUSED, "outside_scope",
		"get the current file from its parent authority, or stay within the "
		"scope that kith authority list shows",
		"the scope of %s or of a parent was narrowed, so the cluster would refuse %s",
		f->path, what);
}

static enum kith_exit check(struct kith_cli *c, const struct kith_authority_file *f,
			    struct kith_certificate *cert)
{
	struct chains *x;
	const enum kith_exit got = read_chains(c, f, &x);
	const bool is_outdated = x != NULL && is_narrowed(x, cert);

	free(x);
	if (!is_outdated)
		return got;
	return refuse(c, f, cert->name[0] != '\0' ? cert->name : "these rights or services");
}

enum kith_exit kith_current_scope_check(struct kith_cli *c, const struct kith_authority_file *f,
					const struct kith_admit *host)
{
	struct kith_certificate cert = {.rights = kith_admit_rights(host)};

	snprintf(cert.name, sizeof(cert.name), "%s", host->name);
	snprintf(cert.zone, sizeof(cert.zone), "%s", host->zone);
	snprintf(cert.roles, sizeof(cert.roles), "%s", host->services);
	return check(c, f, &cert);
}

enum kith_exit kith_current_scope_check_delegate(struct kith_cli *c,
						 const struct kith_authority_file *f,
						 const struct kith_vouching *scope)
{
	struct kith_certificate cert = {.rights = scope->rights};

	snprintf(cert.roles, sizeof(cert.roles), "%s", scope->services);
	return check(c, f, &cert);
}

/* --- what the cluster's delegations leave of a scope ----------------------------------------- */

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

static kith_limit_set lacks(const struct kith_vouching *fitted, const struct kith_vouching *other)
{
	return kith_limits_widened(kith_limits_of_scope(fitted), kith_limits_of_scope(other));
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

/* Tries each valid path up from `id`, which `child` has led to. *best starts without a name. */
static void fit(const struct kith_chain *chain, const struct kith_mid *id,
		const struct kith_mid *child, int depth, const struct kith_vouching *asked,
		struct kith_vouching *best)
{
	for (size_t i = 0; i < chain->count && depth <= KITH_VOUCHINGS_MAX; i++) {
		const struct kith_delegation *d = &chain->all[i];
		struct kith_vouching left = *asked;

		if (!kith_same_id(&d->id, id) ||
		    (d->is_retired && (child == NULL || !kith_same_id(&d->heir, child))))
			continue;
		if (d->is_anchor)
			take_path(best, &left);
		else if (narrow(&left, &d->scope))
			fit(chain, &d->by, id, depth + 1, &left, best);
	}
}

/* *fitted is `asked` if kithd has no valid path, and has no name if each path excludes it. */
static enum kith_exit read_fitted(struct kith_cli *c, const struct kith_authority_file *f,
				  const struct kith_vouching *asked, struct kith_vouching *fitted)
{
	struct chains *x;
	const enum kith_exit got = read_chains(c, f, &x);

	*fitted = *asked;
	if (x != NULL && kith_chain_is_above(&x->listed, NULL, &x->listed.own)) {
		*fitted->name = '\0';
		fit(&x->listed, &x->listed.own, NULL, 0, asked, fitted);
	}
	free(x);
	return got;
}

enum kith_exit kith_current_scope_limit_dates(struct kith_cli *c,
					      const struct kith_authority_file *f,
					      struct kith_admit *host)
{
	struct kith_vouching asked = kith_vouch_own_scope(f), fitted;
	enum kith_exit got;

	if (host->until_max_s != 0) { /* another kithd has answered before */
		asked.until = host->until_max_s;
		asked.hours = host->hours_max;
	}
	if (host->name != NULL)
		snprintf(asked.name, sizeof(asked.name), "%s", host->name);
	got = read_fitted(c, f, &asked, &fitted);
	host->until_max_s = fitted.until;
	host->hours_max = fitted.hours;
	return got;
}

enum kith_exit kith_current_scope_fit_ticket(struct kith_cli *c,
					     const struct kith_authority_file *f,
					     struct kith_vouching *ticket)
{
	struct kith_vouching fitted;
	char text[KITH_LIMITS_TEXT];
	const enum kith_exit got = read_fitted(c, f, ticket, &fitted);

	if (*fitted.name == '\0')
		return refuse(c, f, "the hosts of this ticket");
	ticket->hours = fitted.hours;
	if (lacks(&fitted, ticket) != 0)
		fprintf(c->err,
			"kith: warning: %s is outdated, so the ticket gets the cluster's limits: "
			"%s\n"
			"      Get the current file from its parent authority.\n",
			f->path,
			kith_limits_text(kith_limits_of_scope(&fitted), lacks(&fitted, ticket),
					 text));
	*ticket = fitted;
	return got;
}
