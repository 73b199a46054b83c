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

static bool covers_place(const struct kith_vouching *wide, const struct kith_vouching *narrow)
{
	return kith_globs_cover(wide->name, narrow->name) &&
	       (*wide->zone == '\0' || strcmp(wide->zone, narrow->zone) == 0);
}

/* Opens each delegation to all names and zones, or closes it if it lacks one of the ticket's. */
static void judge_places(struct kith_chain *chain, const struct kith_vouching *ticket)
{
	for (size_t i = 0; i < chain->count; i++) {
		struct kith_vouching *scope = &chain->all[i].scope;

		snprintf(scope->name, sizeof(scope->name), "%s",
			 ticket == NULL || covers_place(scope, ticket) ? "*" : "");
		scope->zone[0] = '\0';
	}
}

/* A certificate without a name stands for a delegation. A retirement has its own refusal. */
static bool is_narrowed(struct chains *x, struct kith_certificate *cert,
			const struct kith_vouching *ticket)
{
	if (cert->name[0] == '\0') {
		judge_places(&x->filed, NULL);
		judge_places(&x->listed, ticket);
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
	unreported.json = false;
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

static enum kith_exit check(struct kith_cli *c, const struct kith_authority_file *f,
			    struct kith_certificate *cert, const struct kith_vouching *ticket)
{
	struct chains *x;
	const enum kith_exit got = read_chains(c, f, &x);
	const bool is_outdated = x != NULL && is_narrowed(x, cert, ticket);
	const char *delegation =
		ticket != NULL ? "hosts of this ticket" : "these rights or services";

	free(x);
	if (!is_outdated)
		return got;
	return kith_cli_fail(
		c, KITH_EXIT_REFUSED, "outside_scope",
		"get the current file from its parent authority, or stay within the "
		"scope that kith authority list shows",
		"the scope of %s or of a parent was narrowed, so the cluster would refuse %s",
		f->path, cert->name[0] != '\0' ? cert->name : delegation);
}

enum kith_exit kith_current_scope_check(struct kith_cli *c, const struct kith_authority_file *f,
					const struct kith_admit *host)
{
	struct kith_certificate cert = {.rights = kith_admit_rights(host)};

	snprintf(cert.name, sizeof(cert.name), "%s", host->name);
	snprintf(cert.zone, sizeof(cert.zone), "%s", host->zone);
	snprintf(cert.roles, sizeof(cert.roles), "%s", host->services);
	return check(c, f, &cert, NULL);
}

enum kith_exit kith_current_scope_check_delegate(struct kith_cli *c,
						 const struct kith_authority_file *f,
						 const struct kith_vouching *scope)
{
	struct kith_certificate cert = {.rights = scope->rights};

	snprintf(cert.roles, sizeof(cert.roles), "%s", scope->services);
	return check(c, f, &cert, NULL);
}

static void narrow_place(const struct kith_chain *chain, struct kith_vouching *ticket)
{
	for (size_t i = 0; i < chain->count; i++) {
		const struct kith_delegation *d = &chain->all[i];

		if (d->is_anchor || d->is_retired ||
		    !kith_chain_is_above(chain, &d->id, &chain->own))
			continue;
		if (kith_globs_cover(ticket->name, d->scope.name))
			memcpy(ticket->name, d->scope.name, sizeof(ticket->name));
		if (*ticket->zone == '\0')
			memcpy(ticket->zone, d->scope.zone, sizeof(ticket->zone));
	}
}

enum kith_exit kith_current_scope_fit_ticket(struct kith_cli *c,
					     const struct kith_authority_file *f,
					     struct kith_vouching *ticket)
{
	struct kith_certificate any = {.rights = 0};
	const struct kith_vouching asked = *ticket;
	struct kith_vouching fitted = asked;
	char text[KITH_LIMITS_TEXT];
	struct chains *x;
	bool is_outdated;
	enum kith_exit got = read_chains(c, f, &x);

	if (x == NULL)
		return got;
	narrow_place(&x->listed, &fitted);
	is_outdated = is_narrowed(x, &any, &asked);
	free(x);
	if (!is_outdated)
		return KITH_EXIT_YES;
	got = check(c, f, &any, &fitted);
	if (got != KITH_EXIT_YES)
		return got;
	*ticket = fitted;
	fprintf(c->err,
		"kith: warning: %s is outdated, so the ticket gets the cluster's limits: %s\n"
		"      Get the current file from its parent authority.\n",
		f->path,
		kith_limits_text(kith_limits_of_scope(ticket),
				 kith_limits_widened(kith_limits_of_scope(ticket),
						     kith_limits_of_scope(&asked)),
				 text));
	return KITH_EXIT_YES;
}
