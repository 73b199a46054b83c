/* SPDX-License-Identifier: ISC */
/* `kith revoke NODE`: expel a member for good, with the file of its authority. */
#include "cli/verbs/verb.h"

#include "base/text.h"
#include "cli/admission/lost_host.h"
#include "cli/admission/revocation.h"
#include "cli/rpc/change.h"
#include "cli/admission/file/vouch.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { DAY_S = 24 * 3600 };

static const struct kith_flag kith_revoke_flags[] = {
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{"ticket", 0, NULL, "NODE is a ticket id: revoke the ticket and expel its hosts"},
	{"expel", 0, NULL, "with --ticket: also expel hosts that this authority once admitted"},
	{NULL, 0, NULL, NULL},
};

/* Whom to expel. */
struct target {
	struct kith_mid mid;
	uint32_t until;             /* unix seconds; no certificate that counts against lasts longer */
	bool is_heard_of;           /* kithd knows it */
	bool is_pool;
	bool is_below;		      /* its certificate or a log shows that the signer is above it */
	bool is_unlisted;	      /* kithd has no member for the operand */
	struct kith_certificate cert; /* of a listed member */
	struct kith_signer signer;
	struct kith_impact impact;
	struct kith_loss loss;
};

/* No certificate of the authority lasts longer; there may be a newer one than the cluster has seen. */
static uint32_t longest(void)
{
	return (uint32_t)(time(NULL) + (int64_t)KITH_ADMIT_DAYS_MAX * DAY_S);
}

/* An id that is no member's is not taken for one that has gone where it is an authority's: all that this
 * one has admitted, maybe the whole cluster, would go with it. */
static enum kith_exit judge_kind(struct kith_cli *c, struct target *t, bool is_ticket)
{
	struct kith_reply *r = &t->signer.known;
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "authorities"));
	const struct kith_chain *chain = &t->signer.chain;
	const struct kith_delegation *own = kith_chain_find(chain, &chain->own, &t->mid);
	char id[KITH_ID_TEXT];
	struct kith_value a;

	/* Any delegate can also delegate to the key, which must not shield it from its creator. */
	if (is_ticket && own != NULL && (own->scope.flags & KITH_VOUCH_TICKET) != 0) {
		t->is_heard_of = true;
		t->is_pool = own->scope.flags == KITH_VOUCH_POOL;
		return KITH_EXIT_YES;
	}
	kith_hex_write(t->mid.b, sizeof(t->mid.b), id);
	while (kith_value_next(&walk, &a)) {
		if (strcmp(kith_reply_text(r, a, "id", ""), id) != 0)
			continue;
		t->is_heard_of = true;
		t->is_pool = strcmp(kith_reply_text(r, a, "kind", ""), "pool") == 0;
		if (!t->is_pool && strcmp(kith_reply_text(r, a, "kind", ""), "ticket") != 0)
			return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use kith authority retire ID",
					     "%s is an authority, not a %s", id,
					     is_ticket ? "ticket" : "host");
	}
	if (is_ticket || !t->is_heard_of)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use kith revoke --ticket ID",
			     "%s is a ticket, not a host", id);
}

/* The id comes from a verified certificate, so that kithd cannot choose what is revoked. */
static enum kith_exit take_member(struct kith_cli *c, const struct kith_listed *m, struct target *t)
{
	const struct kith_chain *chain = &t->signer.chain;
	struct kith_mid issuer;

	t->mid = m->mid;
	t->cert = m->cert;
	t->is_below = t->is_heard_of = true;
	memcpy(issuer.b, m->cert.issuer, sizeof(issuer.b));
	if (!kith_chain_is_above(chain, &chain->own, &issuer) && !kith_same_id(&chain->own, &issuer))
		return kith_admit_check_issuer(c, t->signer.file, m->cert.name, m->issuer);
	return kith_chain_verify(c, chain, m);
}

/* A whole id needs no member: it may be gone, or not have come yet. */
static enum kith_exit find(struct kith_cli *c, const char *name, struct target *t)
{
	struct kith_listed m;
	KITH_SCOPED_REPLY(r);
	enum kith_exit got = kith_ask_plain(c, "kith.member", "name", name, &r);

	t->is_unlisted = got == KITH_EXIT_NO;
	if (got == KITH_EXIT_YES)
		got = kith_delivery_read(c, &r, name, &m);
	if (got == KITH_EXIT_YES)
		got = kith_signer_check_name(c, &t->signer, name, &m);
	if (got == KITH_EXIT_YES && strcasecmp(m.cert.name, name) == 0)
		got = kith_loss_confirm(c, &t->signer, &m, &r);
	if (got == KITH_EXIT_YES) {
		struct kith_value_walk walk = kith_value_walk(kith_reply_get(r.root, "namesakes"));
		struct kith_value other;

		while (kith_value_next(&walk, &other))
			kith_cli_say(c, "Another member of this name (%s) is not revoked: kith why %s",
				     kith_reply_text(&r, other, "state", "?"),
				     kith_reply_text(&r, other, "id", "?"));
		got = take_member(c, &m, t);
	} else if (got == KITH_EXIT_NO &&
		   kith_hex_read(name, t->mid.b, sizeof(t->mid.b)) == 0) {
		memset(&c->failure, 0, sizeof(c->failure));
		got = judge_kind(c, t, false);
	}
	return got;
}

static enum kith_exit find_forgotten(struct kith_cli *c, const char *name,
				     struct target *t)
{
	enum kith_exit got = kith_loss_find(c, &t->signer, name, &t->mid, &t->is_below);
	char id[KITH_ID_TEXT];

	kith_hex_write(t->mid.b, sizeof(t->mid.b), id);
	if (got == KITH_EXIT_YES)
		got = find(c, id, t);
	if (got == KITH_EXIT_YES && !t->is_unlisted)
		return kith_cli_fail(c, KITH_EXIT_NO, "not_found",
				     "use that name if you mean that host", "%s is listed as %s",
				     name, t->cert.name);
	return got;
}

/* An older release let a ticket replace the certificate of a host that this authority had admitted. */
static enum kith_exit check_hosts(struct kith_cli *c, bool may_expel, struct target *t)
{
	struct kith_impact *x = &t->impact;
	bool is_expected = true;
	enum kith_exit got;

	kith_chain_retire(&x->after, &(struct kith_revocation){.target = t->mid});
	got = kith_impact_find(c, x, &t->signer.log, &t->signer.chain.own);
	for (size_t i = 0; i < x->count; i++) {
		const struct kith_signed_entry *e = kith_signed_find(&t->signer.log, &x->hits[i].id);

		if (e == NULL || e->cert.serial / 1000 >= x->hits[i].serial / 1000)
			continue;
		is_expected = false;
		kith_cli_say(c, "%s has a certificate of the ticket, but this authority admitted it",
			     x->hits[i].name);
	}
	if (got != KITH_EXIT_YES)
		return got;
	return kith_impact_check(c, x, may_expel || is_expected,
				 "first admit each again that kith issued lists: kith admit NAME --key KEY\n"
				 "or use --expel to expel them too");
}

/* A revocation names only an id, so one that is meant for a ticket would expel a host as well. */
static enum kith_exit refuse_host(struct kith_cli *c, const char *id, const struct target *t)
{
	const struct kith_signed_entry *e = kith_signed_find(&t->signer.log, &t->mid);
	struct kith_cli unreported = *c;
	struct kith_listed m;

	if ((e == NULL || e->signed_as != KITH_SIGNED_HOST) &&
	    kith_delivery_find(&unreported, id, &m) != KITH_EXIT_YES)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage",
			     "omit --ticket to expel that host; for tickets, see kith authority list",
			     "%s is a host, not a ticket", id);
}

/* The revocation lasts a day longer than the ticket, for clocks that differ. Nobody knows of a ticket
 * that was never used and never sent to a kithd. */
static enum kith_exit find_ticket(struct kith_cli *c, const struct kith_args *a, struct target *t)
{
	const struct kith_chain *chain = &t->signer.chain;
	const char *id = a->operands[0];
	uint32_t until = 0;
	enum kith_exit got;

	if (kith_hex_read(id, t->mid.b, sizeof(t->mid.b)) != 0)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith authority list",
				     "'%s' is not a ticket id", id);
	got = judge_kind(c, t, true);
	if (got != KITH_EXIT_YES)
		return got;
	if (!t->is_heard_of)
		return refuse_host(c, id, t);
	for (size_t i = 0; i < chain->count; i++) {
		const struct kith_delegation *d = &chain->all[i];

		if (kith_same_id(&d->id, &t->mid) && d->scope.until > until &&
		    (d->is_retired || kith_chain_is_above(chain, &chain->own, &d->by)))
			until = d->scope.until;
	}
	if (until == 0)
		return kith_cli_fail(c, KITH_EXIT_CONFIG, "authority",
				     "use the file of the authority that created it; see kith authority list",
				     "this authority did not create ticket %s", id);
	t->until = until < UINT32_MAX - DAY_S ? until + DAY_S : UINT32_MAX;
	return check_hosts(c, kith_args_has(a, "expel"), t);
}

static void advise(struct kith_cli *c, bool is_ticket, const struct target *t)
{
	if (t->is_pool) {
		kith_cli_say(c, "Its hosts keep the cluster key, so replace it; see kith-admission(7).");
	} else if (is_ticket) {
		kith_cli_say(c, "Hosts that have since been renewed, or have taken another ticket, stay.");
		kith_cli_say(c, "If the ticket belongs to a pool, revoke the pool to expel those too.");
		kith_cli_say(c, t->is_heard_of ? "Expelled hosts keep the cluster key, so they can still "
						 "read the identities in handshakes."
					       : "The ticket was unknown here. If it was in use, check "
						 "the id: see kith authority list");
	} else {
		kith_loss_advise(c, &t->signer, &t->mid, &t->cert, &t->loss);
	}
}

static enum kith_exit print_json(struct kith_cli *c, bool is_ticket, const struct target *t,
				 struct kith_value revoked)
{
	struct kith_value_walk walk = kith_value_walk(revoked);
	char *advice = NULL;
	size_t len;
	struct kith_cli recorder = {.err = open_memstream(&advice, &len)};
	struct kith_answer an;
	struct kith_value value;
	struct kith_bytes key;

	if (recorder.err != NULL) {
		advise(&recorder, is_ticket, t);
		fclose(recorder.err);
	}
	kith_answer_init(&an, true);
	while (kith_value_pair(&walk, &key, &value)) {
		kith_write_keyn(&an.w, (const char *)key.p, key.len);
		kith_write_value(&an.w, value);
	}
	kith_unlisted_write(&t->impact.unlisted, &an);
	kith_answer_text(&an, "advice", advice);
	free(advice);
	return kith_answer_print(&an, c);
}

/* A mistyped id is a valid target, but leaves the intended one in the cluster. */
static void warn_if_unknown(struct kith_cli *c, const char *name, const struct target *t)
{
	const struct kith_signed_entry *e = kith_signed_find(&t->signer.log, &t->mid);

	if (!t->is_heard_of && !t->is_below && e == NULL && strlen(name) == 2 * sizeof(t->mid.b))
		fprintf(c->err,
			"kith: warning: neither kithd nor the signing log knows %s\n"
			"      If you meant a current member, check the id.\n",
			name);
}

static enum kith_exit send(struct kith_cli *c, const char *name, bool is_ticket, const struct target *t)
{
	const struct kith_revoking what = {.action = "revoked", .what.target = t->mid, .until_s = t->until,
					   .is_member = t->cert.not_after > (int64_t)time(NULL),
					   .is_below = t->is_below};
	KITH_SCOPED_REPLY(r);
	enum kith_exit got;

	got = kith_revocation_enforce(c, &t->impact, &what, &r);
	if (got == KITH_EXIT_YES && !is_ticket)
		warn_if_unknown(c, name, t);
	if (got == KITH_EXIT_YES && c->json) {
		got = print_json(c, is_ticket, t, kith_reply_get(r.root, "revoked"));
	} else if (got == KITH_EXIT_YES && kith_change_is_none(&r)) {
		kith_cli_say(c, "%s is already revoked; nothing changed", name);
	} else if (got == KITH_EXIT_YES && t->is_pool) {
		kith_cli_say(c, "pool %s is revoked with its tickets, and all its hosts are expelled.", name);
	} else if (got == KITH_EXIT_YES && is_ticket) {
		kith_cli_say(c, "ticket %s is revoked, and all hosts that it admitted are expelled.", name);
	} else if (got == KITH_EXIT_YES) {
		kith_cli_say(c, "%s (%s) is expelled permanently: each host refuses it once the revocation arrives.",
			     kith_reply_text(&r, r.root, "revoked.name", name),
			     kith_reply_text(&r, r.root, "revoked.id", "?"));
	}
	if (got == KITH_EXIT_YES ? !(is_ticket && kith_change_is_none(&r))
				 : strcmp(c->failure.code, "isolated") == 0)
		advise(c, is_ticket, t);
	return got;
}

static enum kith_exit kith_cmd_revoke(struct kith_cli *c, const struct kith_args *a)
{
	struct kith_authority_file authority;
	const bool is_ticket = kith_args_has(a, "ticket");
	struct target t = {.until = longest(), .signer.file = &authority};
	enum kith_exit got = kith_admit_find_authority(c, a, &authority);

	if (got != KITH_EXIT_YES)
		return got;
	if (!is_ticket)
		kith_args_ignore(c, a, "expel", "revoke without --ticket");
	got = kith_signer_open(c, &t.signer, true);
	kith_impact_init(&t.impact, &t.signer);
	if (got == KITH_EXIT_YES)
		got = is_ticket ? find_ticket(c, a, &t) : find(c, a->operands[0], &t);
	if (got == KITH_EXIT_NO && t.is_unlisted)
		got = find_forgotten(c, a->operands[0], &t);
	if (got == KITH_EXIT_YES && !is_ticket)
		t.loss = kith_loss_survey(c, &t.signer, &t.mid, &t.cert);
	if (got == KITH_EXIT_YES)
		got = send(c, a->operands[0], is_ticket, &t);
	kith_authority_wipe(&authority);
	kith_impact_fini(&t.impact);
	kith_signer_close(&t.signer);
	return got;
}

const struct kith_verb kith_verb_revoke = {
	.group = "change",
	.name = "revoke",
	.args = "NODE",
	.synopsis = "remove a host from the cluster permanently",
	.help = "Expels a member. Needs the authority file and a running kithd. Each host drops\n"
		"the member when the revocation arrives, and the revoked daemon stops. This\n"
		"cannot be undone: to bring the host back, admit it with a new identity.\n"
		"NODE is a name, an id, or the first four or more digits of an id. A full id\n"
		"need not belong to a listed member, nor need a name that kith issued lists.\n"
		"If a former host had the name and is not revoked, a script must give the id.\n"
		"The revocation also removes the member from every list, so you need not forget\n"
		"it first. If you do not know who last renewed a forgotten host, use the first\n"
		"authority. With --json, advice names the secrets to replace.\n"
		"If the only failed members joined with tickets, and another member answers, the\n"
		"command succeeds with a warning. Those members get the revocation if they\n"
		"return, but accept the revoked host as long as they run behind a network cut.",
	.example = "db-1 --authority prod.authority",
	.flags = kith_revoke_flags,
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_revoke,
};
