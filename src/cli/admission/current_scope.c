/* SPDX-License-Identifier: ISC */
#include "cli/admission/current_scope.h"

#include "cli/admission/chain.h"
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
	take_later_scopes(x);
	if (cert->name[0] == '\0') {
		allow_any_place(&x->filed);
		allow_any_place(&x->listed);
	}
	memcpy(cert->issuer, x->filed.own.b, sizeof(cert->issuer));
	return kith_chain_allows(&x->filed, cert) && !kith_chain_allows(&x->listed, cert) &&
	       kith_chain_is_above(&x->listed, NULL, &x->listed.own);
}

static enum kith_exit check(struct kith_cli *c, const struct kith_authority_file *f,
			    struct kith_certificate *cert)
{
	struct kith_reply r, none = {.is_complete = false};
	struct kith_cli unreported = *c;
	struct chains *x;
	bool is_outdated;

	if (f->vouching_count == 0)
		return KITH_EXIT_YES;
	x = malloc(sizeof(*x));
	if (x == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the authorities");
	unreported.json = false;
	kith_reply_init(&r);
	is_outdated = kith_vouch_ask(&unreported, NULL, &r) == KITH_EXIT_YES &&
		      kith_chain_read(&unreported, f, &none, &x->filed) == KITH_EXIT_YES &&
		      kith_chain_read(&unreported, f, &r, &x->listed) == KITH_EXIT_YES &&
		      is_narrowed(x, cert);
	kith_reply_fini(&r);
	free(x);
	if (!is_outdated)
		return KITH_EXIT_YES;
	return kith_cli_fail(
		c, KITH_EXIT_REFUSED, "outside_scope",
		"get the current file from its parent authority, or stay within the "
		"scope that kith authority list shows",
		"the scope of %s or of a parent was narrowed, so the cluster would refuse %s",
		f->path, cert->name[0] != '\0' ? cert->name : "these rights or services");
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
