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

/* Sets the member's place in `is_listed`, which has one for each entry of the log. */
static enum kith_exit examine(struct kith_cli *c, struct kith_impact *x, const char *id,
			      const struct kith_signed *log, bool *is_listed)
{
	const struct kith_signed_entry *entry;
	struct kith_listed m;
	const enum kith_exit got = kith_delivery_find(c, id, &m);

	if (got == KITH_EXIT_NO) { /* forgotten meanwhile */
		memset(&c->failure, 0, sizeof(c->failure));
		return KITH_EXIT_YES;
	}
	if (got != KITH_EXIT_YES)
		return got;
	entry = kith_signed_find(log, &m.mid);
	if (entry != NULL)
		is_listed[entry - log->all] = true;
	if (is_hit(x, &m.cert))
		add_hit(x, &m.mid, m.cert.name, m.state)->serial = m.cert.serial;
	else if (m.is_pending && may_former_be_hit(x, &m.cert))
		add_hit(x, &m.mid, m.cert.name, m.state)->is_pending = true;
	return KITH_EXIT_YES;
}

static void examine_unlisted(struct kith_impact *x, const struct kith_signed_entry *entry,
			     const struct kith_mid *issuer)
{
	const struct kith_signed_entry *by_signer = kith_signed_find(&x->signer->log, &entry->id);
	struct kith_certificate cert = entry->cert;

	memcpy(cert.issuer, issuer->b, sizeof(cert.issuer));
	if (entry->kind == KITH_SIGNED_HOST && cert.not_after > (int64_t)time(NULL) &&
	    is_hit(x, &cert) && (by_signer == NULL || by_signer->kind != KITH_SIGNED_ENDED))
		add_hit(x, &entry->id, cert.name, "not listed");
}

enum kith_exit kith_impact_find(struct kith_cli *c, struct kith_impact *x,
				const struct kith_signed *log, const struct kith_mid *issuer)
{
	bool *is_listed = calloc(log->count + 1, sizeof(*is_listed));
	struct kith_listed_ids ids = {.all = NULL};
	enum kith_exit got =
		x->signer->known.is_complete ? kith_delivery_list(c, true, &ids) : KITH_EXIT_YES;

	x->lacks_members = ids.is_partial;
	x->hits = calloc(log->count + ids.count + 1, sizeof(*x->hits));
	if (x->hits == NULL || is_listed == NULL) {
		free(ids.all);
		free(is_listed);
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot examine the hosts");
	}
	for (size_t i = 0; got == KITH_EXIT_YES && i < ids.count; i++)
		got = examine(c, x, KITH_HEX(&ids.all[i]), log, is_listed);
	for (size_t i = 0; got == KITH_EXIT_YES && i < log->count; i++)
		if (!is_listed[i])
			examine_unlisted(x, &log->all[i], issuer);
	free(ids.all);
	free(is_listed);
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
}
