/* SPDX-License-Identifier: ISC */
/* `kith revoke NODE`: expel a member for good, with the file of its authority. */
#include "cli/verbs/verb.h"

#include "base/text.h"
#include "cli/admission/admit.h"
#include "cli/rpc/ask.h"
#include "cli/admission/vouch.h"

#include <string.h>
#include <time.h>

enum { DAY_S = 24 * 3600 };

static const struct kith_flag kith_revoke_flags[] = {
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{"ticket", 0, NULL, "NODE is a ticket id: revoke the ticket and expel its hosts"},
	{NULL, 0, NULL, NULL},
};

/* Whom to expel. */
struct target {
	struct kith_mid mid;
	char issuer[2 * 16 + 1]; /* "": not listed, so not known */
	uint32_t until;          /* unix seconds; no certificate that counts against lasts longer */
	bool is_heard_of;        /* kithd knows it */
};

/* No certificate of the authority lasts longer; there may be a newer one than the cluster has seen. */
static uint32_t longest(void)
{
	return (uint32_t)(time(NULL) + (time_t)KITH_ADMIT_DAYS_MAX * DAY_S);
}

/* An id that is no member's is not taken for one that has gone where it is an authority's: all that this
 * one has admitted, maybe the whole cluster, would go with it. */
static enum kith_exit judge_kind(struct kith_cli *c, struct kith_reply *r, struct kith_value known,
				 const char *id, bool is_ticket)
{
	const bool is_known_ticket = strcmp(kith_reply_text(r, known, "kind", "ticket"), "ticket") == 0;

	if (known.tree == NULL || (is_ticket && is_known_ticket))
		return KITH_EXIT_YES;
	if (is_known_ticket)
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use kith revoke --ticket ID",
				     "%s is a ticket, not a host", id);
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "use kith authority retire ID",
			     "%s is an authority, not a %s", id, is_ticket ? "ticket" : "host");
}

/* Whose word a ticket is, and when it ends: a day later, for clocks that differ, nobody has to remember it.
 * Where it was never used and no kithd was told, nobody knows of it. */
static enum kith_exit look_up(struct kith_cli *c, bool is_ticket, struct target *t)
{
	char id[2 * 16 + 1];
	struct kith_vouching v;
	struct kith_value known;
	struct kith_reply r;
	enum kith_exit got;

	kith_hex_write(t->mid.b, sizeof(t->mid.b), id);
	kith_reply_init(&r);
	got = kith_vouch_ask(c, NULL, &r);
	if (got == KITH_EXIT_YES) {
		known = kith_vouch_find(&r, id);
		got = judge_kind(c, &r, known, id, is_ticket);
	}
	if (got == KITH_EXIT_YES && known.tree != NULL) {
		const char *by = kith_reply_text(&r, known, "by", "");

		t->is_heard_of = true;
		memcpy(t->issuer, by, strnlen(by, sizeof(t->issuer) - 1));
		if (kith_vouch_of(&r, known, &v))
			t->until = v.until + DAY_S;
	}
	kith_reply_fini(&r);
	return got;
}

/* A whole id needs no member: it may be gone, or not have come yet. */
static enum kith_exit find(struct kith_cli *c, const char *name, struct target *t)
{
	const bool is_json = c->json;
	struct kith_reply r;
	struct kith_ask q;
	enum kith_exit got;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", name);
	c->json = false; /* that there is no such member may be no failure, and then no document */
	got = kith_ask(&q, c, "kith.member", &r);
	c->json = is_json;
	t->is_heard_of = got == KITH_EXIT_YES &&
			 kith_hex_read(kith_reply_text(&r, r.root, "member.id", ""), t->mid.b,
				       sizeof(t->mid.b)) == 0;
	if (t->is_heard_of) {
		const char *issuer = kith_reply_text(&r, r.root, "member.issuer", "");
		struct kith_value_walk walk = kith_value_walk(kith_reply_get(r.root, "namesakes"));
		struct kith_value other;

		while (kith_value_next(&walk, &other))
			kith_cli_say(c, "Another member of this name (%s) is not revoked: kith why %s",
				     kith_reply_text(&r, other, "state", "?"),
				     kith_reply_text(&r, other, "id", "?"));
		memcpy(t->issuer, issuer, strnlen(issuer, sizeof(t->issuer) - 1));
	} else if (got == KITH_EXIT_NO &&
		   kith_hex_read(name, t->mid.b, sizeof(t->mid.b)) == 0) {
		memset(&c->failure, 0, sizeof(c->failure));
		got = look_up(c, false, t);
	}
	kith_reply_fini(&r);
	return got;
}

static enum kith_exit find_ticket(struct kith_cli *c, const char *id, struct target *t)
{
	if (kith_hex_read(id, t->mid.b, sizeof(t->mid.b)) == 0)
		return look_up(c, true, t);
	return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith authority list",
			     "'%s' is not a ticket id", id);
}

static enum kith_exit send(struct kith_cli *c, const char *name, bool is_ticket, const struct target *t,
			   const uint8_t *revocation)
{
	char hex[2 * KITH_REVOCATION_LEN + 1];
	struct kith_reply r;
	struct kith_ask q;
	enum kith_exit got;

	kith_hex_write(revocation, KITH_REVOCATION_LEN, hex);
	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "revocation", hex);
	got = kith_ask(&q, c, "kith.revoke", &r);
	if (got == KITH_EXIT_YES && c->json) {
		got = kith_answer_value(c, kith_reply_get(r.root, "revoked"));
	} else if (got == KITH_EXIT_YES && is_ticket) {
		kith_cli_say(c, "ticket %s is revoked, and all hosts that it admitted are expelled.", name);
		kith_cli_say(c, "Hosts that have since been renewed, or have taken another ticket, stay.");
		kith_cli_say(c, t->is_heard_of ? "Expelled hosts keep the cluster key, so they can still "
						 "read the identities in handshakes."
					       : "The ticket was unknown here. If it was in use, the id "
						 "is wrong: see kith authority list");
	} else if (got == KITH_EXIT_YES) {
		kith_cli_say(c, "%s (%s) is expelled permanently: each host refuses it once the revocation arrives.",
			     kith_reply_text(&r, r.root, "revoked.name", name),
			     kith_reply_text(&r, r.root, "revoked.id", "?"));
		kith_cli_say(c,
			     "It keeps the cluster key, so it can still read the identities in handshakes.");
	}
	kith_reply_fini(&r);
	return got;
}

static enum kith_exit kith_cmd_revoke(struct kith_cli *c, const struct kith_args *a)
{
	uint8_t revocation[KITH_REVOCATION_LEN];
	struct kith_authority_file authority;
	const bool is_ticket = kith_args_has(a, "ticket");
	struct target t = {.until = longest()};
	enum kith_exit got = kith_admit_find_authority(c, a, &authority);

	if (got != KITH_EXIT_YES)
		return got;
	got = is_ticket ? find_ticket(c, a->operands[0], &t) : find(c, a->operands[0], &t);
	if (got == KITH_EXIT_YES)
		got = kith_vouch_check(c, &authority, a->operands[0], t.issuer, true);
	if (got == KITH_EXIT_YES)
		got = kith_admit_revoke(c, &authority, &t.mid, t.until, revocation);
	kith_authority_wipe(&authority);
	return got == KITH_EXIT_YES ? send(c, a->operands[0], is_ticket, &t, revocation) : got;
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
		"need not belong to a listed member.",
	.flags = kith_revoke_flags,
	.operands_min = 1,
	.operands_max = 1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_revoke,
};
