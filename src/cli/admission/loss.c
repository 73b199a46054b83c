/* SPDX-License-Identifier: ISC */
#include "cli/admission/loss.h"

#include "base/glob.h"
#include "base/text.h"
#include "cli/admission/admit_io.h"

#include <strings.h>
#include <time.h>

static size_t count_named(const struct kith_signed *log, enum kith_signed_kind kind,
			  const char *name)
{
	size_t count = 0;

	for (size_t i = 0; i < log->count; i++)
		count += log->all[i].signed_as == KITH_SIGNED_HOST && log->all[i].kind == kind &&
			 strcasecmp(log->all[i].cert.name, name) == 0;
	return count;
}

/* A revoked identity counts too, so that a repeated command cannot expel the host's replacement. */
enum kith_exit kith_loss_find(struct kith_cli *c, const struct kith_signed *log, const char *name,
			      struct kith_mid *id)
{
	const size_t hosts = count_named(log, KITH_SIGNED_HOST, name);
	const bool is_unique = hosts + count_named(log, KITH_SIGNED_ENDED, name) == 1;
	char hex[KITH_ID_TEXT], date[KITH_DATE_TEXT];

	if (hosts == 0)
		return KITH_EXIT_NO;
	memset(&c->failure, 0, sizeof(c->failure));
	for (size_t i = 0; i < log->count; i++) {
		const struct kith_signed_entry *e = &log->all[i];

		if (e->kind != KITH_SIGNED_HOST || strcasecmp(e->cert.name, name) != 0)
			continue;
		*id = e->id;
		kith_hex_write(id->b, sizeof(id->b), hex);
		kith_cli_say(c, "kithd does not list %s; the signing log has %s, signed on %s.",
			     name, hex, kith_admit_date((uint32_t)(e->cert.serial / 1000), date));
	}
	if (is_unique)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "give the full id; see kith issued",
			     "several identities have had the name %s", name);
}

/* Only its name shows where a renewer is installed. */
static void advise_renewer(struct kith_cli *c, const struct kith_signed *log,
			   const struct kith_mid *id, const char *host)
{
	const struct kith_signed_entry *e = kith_signed_find(log, id);
	const char *name = e != NULL && e->kind == KITH_SIGNED_RENEWER ? e->cert.name : NULL;
	char hex[KITH_ID_TEXT];

	kith_hex_write(id->b, sizeof(id->b), hex);
	if (name != NULL && strcasecmp(name, host) == 0)
		kith_cli_say(c, "Its renewer %s can still admit hosts. Retire it now:", name);
	else if (name == NULL || count_named(log, KITH_SIGNED_HOST, name) == 0)
		kith_cli_say(c, "If it held the renewer %s, which can admit hosts:",
			     name != NULL ? name : hex);
	else
		return;
	kith_cli_say(c, "  kith renew --all && kith authority retire %s", hex);
}

static bool is_first_in_force(const struct kith_chain *chain, const struct kith_delegation *d)
{
	for (const struct kith_delegation *e = chain->all; e <= d; e++)
		if (kith_same_id(&e->id, &d->id) && !e->is_anchor && !e->is_retired &&
		    (int64_t)e->scope.until >= (int64_t)time(NULL))
			return e == d;
	return false;
}

/* A host keeps its ticket's file after a renewal, and a forgotten host's signer is unknown. */
static void advise_ticket(struct kith_cli *c, const struct kith_delegation *d,
			  const struct kith_certificate *cert, const char *host)
{
	char hex[KITH_ID_TEXT];

	if (memcmp(d->id.b, cert->issuer, sizeof(d->id.b)) == 0)
		kith_cli_say(c, "Its ticket can admit it again.");
	else if (*host == '\0' || kith_globs_match(d->scope.name, kith_bytes_of(host)))
		kith_cli_say(c, "If it held this ticket for %s, it can join again.", d->scope.name);
	else
		return;
	kith_hex_write(d->id.b, sizeof(d->id.b), hex);
	kith_cli_say(c, "  Give the ticket's other hosts a new one, then: kith revoke --ticket %s",
		     hex);
}

/* A host that is admitted repeatedly can collect identities that the cluster has never seen. */
static void advise_identity(struct kith_cli *c, const struct kith_signed_entry *e)
{
	char hex[KITH_ID_TEXT], date[KITH_DATE_TEXT];

	kith_hex_write(e->id.b, sizeof(e->id.b), hex);
	kith_cli_say(c, "If it held the other identity of %s, signed on %s:\n  kith revoke %s",
		     e->cert.name, kith_admit_date((uint32_t)(e->cert.serial / 1000), date), hex);
}

void kith_loss_advise(struct kith_cli *c, const struct kith_impact *x, const struct kith_mid *id,
		      const struct kith_certificate *cert)
{
	const struct kith_signed_entry *logged = kith_signed_find(&x->log, id);
	const char *host = logged != NULL ? logged->cert.name : cert->name;
	char hex[KITH_ID_TEXT];

	for (size_t i = 0; i < x->log.count; i++) { /* kithd may lack or conceal these */
		const struct kith_signed_entry *e = &x->log.all[i];

		if (e == logged || (int64_t)e->cert.not_after < (int64_t)time(NULL))
			continue;
		if (e->kind == KITH_SIGNED_RENEWER)
			advise_renewer(c, &x->log, &e->id, host);
		else if (e->kind == KITH_SIGNED_HOST && strcasecmp(e->cert.name, host) == 0)
			advise_identity(c, e);
	}
	for (size_t i = 0; i < x->before.count; i++) {
		const struct kith_delegation *d = &x->before.all[i];
		const struct kith_signed_entry *e = kith_signed_find(&x->log, &d->id);

		if (!is_first_in_force(&x->before, d))
			continue;
		kith_hex_write(d->id.b, sizeof(d->id.b), hex);
		if (d->scope.flags == 0 && (e == NULL || e->kind == KITH_SIGNED_DELEGATION))
			advise_renewer(c, &x->log, &d->id, host);
		else if (d->scope.flags == KITH_VOUCH_POOL)
			kith_cli_say(c,
				     "If it held the pool for %s, or a valid ticket of that pool, "
				     "expel all the pool's hosts:\n  kith revoke --ticket %s",
				     d->scope.name, hex);
		else if (d->scope.flags == KITH_VOUCH_TICKET)
			advise_ticket(c, d, cert, host);
	}
	kith_cli_say(
		c, "It keeps the cluster key, so it can still read the identities in handshakes:");
	kith_cli_say(c, "  kith key new; see REPLACING THE CLUSTER KEY in kith-admission(7)");
	kith_cli_say(c, "If other hosts share its HTTP token or RPC key:");
	kith_cli_say(c, "  replace those files on each host, then: kith reload");
}
