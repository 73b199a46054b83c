/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/impact.h"

#include "base/text.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

enum { NAMES_IN_MESSAGE = 5 };

void kith_impact_init(struct kith_impact *x, const struct kith_signer *signer)
{
	*x = (struct kith_impact){.signer = signer, .after = signer->chain};
}

void kith_impact_fini(struct kith_impact *x)
{
	free(x->hits);
	kith_unlisted_fini(&x->unlisted);
}

static bool is_hit(const struct kith_impact *x, const struct kith_certificate *cert)
{
	return !kith_chain_allows(&x->after, cert) && kith_chain_allows(&x->signer->chain, cert);
}

/* kithd does not keep the certificate that a pending one replaces. Any authority whose scope has
 * the host's name and zone may have signed it, with the fewest or the most rights. */
static bool may_former_be_hit(const struct kith_impact *x, const struct kith_certificate *listed)
{
	for (size_t i = 0; i < x->signer->chain.count; i++) {
		const struct kith_delegation *d = &x->signer->chain.all[i];
		struct kith_certificate former = *listed;

		memcpy(former.issuer, d->id.b, sizeof(former.issuer));
		former.not_after = former.rights = 0;
		former.roles[0] = '\0';
		if (is_hit(x, &former))
			return true;
		former.rights = d->scope.rights;
		memcpy(former.roles, d->scope.services, sizeof(d->scope.services));
		if (is_hit(x, &former))
			return true;
	}
	return false;
}

static struct kith_hit *add_hit(struct kith_impact *x, const struct kith_mid *id, const char *name,
				const char *state)
{
	struct kith_hit *hit = &x->hits[x->count++];

	hit->id = *id;
	snprintf(hit->name, sizeof(hit->name), "%s", name);
	snprintf(hit->state, sizeof(hit->state), "%s", state);
	return hit;
}

/* Zeroes *id if kithd has forgotten the member meanwhile. */
static enum kith_exit examine(struct kith_cli *c, struct kith_impact *x, struct kith_mid *id)
{
	struct kith_listed m;
	const enum kith_exit got = kith_delivery_find(c, KITH_HEX(id), &m);

	if (got == KITH_EXIT_NO) {
		memset(&c->failure, 0, sizeof(c->failure));
		memset(id, 0, sizeof(*id));
		return KITH_EXIT_YES;
	}
	if (got != KITH_EXIT_YES)
		return got;
	if (is_hit(x, &m.cert))
		add_hit(x, &m.mid, m.cert.name, m.state)->serial = m.cert.serial;
	else if (m.is_pending && may_former_be_hit(x, &m.cert))
		add_hit(x, &m.mid, m.cert.name, m.state)->is_pending = true;
	return KITH_EXIT_YES;
}

struct logged {
	struct kith_impact *impact;
	const struct kith_mid *issuer;
};

/* Only the logged certificate makes a hit. A renewer's is a guess, so its host is only named. */
static bool examine_unlisted(void *ctx, const struct kith_signed_entry *host)
{
	const struct logged *logged = ctx;
	struct kith_impact *x = logged->impact;
	const struct kith_chain *chain = &x->signer->chain;
	struct kith_certificate cert = host->cert;

	memcpy(cert.issuer, logged->issuer->b, sizeof(cert.issuer));
	if (cert.not_after > (int64_t)time(NULL) && is_hit(x, &cert)) {
		add_hit(x, &host->id, cert.name, "not listed");
		return true;
	}
	cert.not_after = 0;
	for (const struct kith_delegation *d = chain->all; d < chain->all + chain->count; d++) {
		memcpy(cert.issuer, d->id.b, sizeof(cert.issuer));
		if (kith_delegation_is_renewer_of(d, logged->issuer) && is_hit(x, &cert))
			return true;
	}
	return false;
}

enum kith_exit kith_impact_find(struct kith_cli *c, struct kith_impact *x,
				const struct kith_signed *log, const struct kith_mid *issuer)
{
	struct kith_listed_ids ids = {.all = NULL};
	const struct kith_unlisted_search search = {.signer = x->signer,
						    .log = log,
						    .author = issuer,
						    .listed = &ids,
						    .concerns = examine_unlisted,
						    .ctx = &(struct logged){x, issuer}};
	enum kith_exit got =
		x->signer->known.is_complete ? kith_delivery_list(c, true, &ids) : KITH_EXIT_YES;

	x->lacks_members = ids.is_partial;
	x->hits = calloc(log->count + ids.count + 1, sizeof(*x->hits));
	if (x->hits == NULL) {
		free(ids.all);
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot examine the hosts");
	}
	for (size_t i = 0; got == KITH_EXIT_YES && i < ids.count; i++)
		got = examine(c, x, &ids.all[i]);
	if (got == KITH_EXIT_YES)
		got = kith_unlisted_find(c, &search, &x->unlisted);
	free(ids.all);
	return got;
}

enum kith_exit kith_impact_check(struct kith_cli *c, const struct kith_impact *x, bool may_expel,
				 const char *hint)
{
	char names[NAMES_IN_MESSAGE * (KITH_NAME_MAX + 2) + 1], state[4 * KITH_STATE_TEXT];
	struct kith_text t;

	kith_text_init(&t, names, sizeof(names));
	for (size_t i = 0; i < x->count; i++) {
		const struct kith_hit *hit = &x->hits[i];
		const struct kith_bytes raw = {(const uint8_t *)hit->state, strlen(hit->state)};

		if (!may_expel || !(c->quiet || c->json))
			fprintf(c->err, "%s %s (%s, %s)%s\n",
				may_expel ? "expelling" : "would expel", hit->name,
				KITH_HEX(&hit->id), kith_clean_bytes(raw, state, sizeof(state)),
				hit->is_pending ? ", if it has not stored its new certificate"
						: "");
		if (i < NAMES_IN_MESSAGE) {
			kith_text_str(&t, i > 0 ? ", " : "");
			kith_text_str(&t, hit->name);
		}
	}
	kith_unlisted_say(c, &x->unlisted);
	if (x->lacks_members && !may_expel)
		return kith_delivery_refuse_partial(c);
	if (x->count == 0 || may_expel)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "in_use", hint,
			     "%zu %s that would become invalid: %s%s", x->count,
			     x->count == 1 ? "host has a certificate" : "hosts have certificates",
			     names, x->count > NAMES_IN_MESSAGE ? " and more" : "");
}

void kith_impact_write(const struct kith_impact *x, struct kith_answer *an)
{
	kith_write_key_array(&an->w, "expelled");
	for (size_t i = 0; i < x->count; i++) {
		kith_write_map(&an->w);
		kith_write_key_text(&an->w, "name", x->hits[i].name);
		kith_write_key_text(&an->w, "id", KITH_HEX(&x->hits[i].id));
		kith_write_end(&an->w);
	}
	kith_write_end(&an->w);
	kith_unlisted_write(&x->unlisted, an);
}
