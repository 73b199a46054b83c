/* SPDX-License-Identifier: ISC */
/*
 * `kith renew`: signs new certificates for existing members. The old certificate supplies the key,
 * name, zone and rights. It comes from kithd or, for --file, from the authority's signing log.
 */
#include "cli/verbs/verb.h"

#include "base/glob.h"
#include "base/text.h"
#include "cli/admission/admit_io.h"
#include "cli/admission/delivery.h"
#include "cli/admission/issued.h"
#include "cli/admission/renewer.h"
#include "cli/admission/vouch.h"
#include "cli/common/answer.h"
#include "cli/rpc/pages.h"
#include "seal/scope.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { DAY_S = 86400, HOUR_S = 3600 };

static const struct kith_flag kith_renew_flags[] = {
	{"all", 0, NULL, "renew every member that this authority admitted"},
	{"within", 'w', "N", "renew only certificates that expire within N days"},
	{"auto", 0, NULL, "extend the certificates with a third of their lifetime left"},
	{"install", 0, "FILE", "install a renewer (- for standard input), then act as --auto"},
	{"file", 'f', NULL, "print an identity file instead, for an unreachable host"},
	{"key", 'k', "PK", "with --file: the host's public key, if the signing log lacks it"},
	{"service", 'S', "GLOB", "additional services it may register; repeatable"},
	{"external", 0, NULL, "allow services at addresses other than the host's"},
	{"no-events", 0, NULL, "withhold the right to send events"},
	{"no-queries", 0, NULL, "withhold the right to send queries"},
	{"days", 'd', "N", "certificate lifetime in days (default 370 to 400)"},
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

struct run {
	struct kith_cli *c;
	const struct kith_args *a;
	struct kith_authority_file authority;
	struct kith_mid id;
	char id_text[KITH_ID_TEXT];
	struct kith_reply authorities; /* kithd's list; empty if the signing log is the source */
	unsigned long within_days;
	bool is_auto, is_all;
	struct kith_delivery *sent; /* owned */
	size_t count, stuck; /* stuck: due, but the delegation allows no later date */
};

/* A new certificate, in the file that installs it; to be wiped. */
struct signed_one {
	char services[KITH_ROLES_MAX + 2];
	struct kith_admit what;
	struct kith_idfile file;
	uint32_t not_after;
	bool leaves_ticket;
};

static uint64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* --- signing --------------------------------------------------------------------------------- */

/* Combines the old certificate with the flags. */
static enum kith_exit merge(const struct run *r, const struct kith_certificate *old, struct signed_one *s)
{
	const uint8_t by_flags =
		KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL;
	struct kith_admit *m = &s->what;
	const enum kith_exit got = kith_admit_words(r->c, r->a, old->name, s->services, m);
	const char *pattern;
	struct kith_text t;
	unsigned at = 0;

	if (got != KITH_EXIT_YES)
		return got;
	kith_text_init(&t, s->services, sizeof(s->services));
	kith_text_str(&t, (old->rights & KITH_RIGHT_SERVICE) != 0 ? old->roles : "");
	while ((pattern = kith_args_next(r->a, "service", &at)) != NULL) {
		if (t.len > 0 && kith_globs_cover(s->services, pattern))
			continue;
		kith_text_str(&t, t.len > 0 ? " " : "");
		kith_text_str(&t, pattern);
	}
	m->is_renewal = true;
	m->services = s->services;
	m->zone = old->zone;
	m->external |= (old->rights & KITH_RIGHT_EXTERNAL) != 0;
	m->withheld |= (uint8_t)~old->rights;
	m->other_rights = old->rights & (uint8_t)~by_flags;
	memcpy(m->identity, old->identity, sizeof(m->identity));
	if (r->is_auto)
		kith_renewer_set_dates(old, &r->id, m);
	else if (old->serial >= now_ms()) /* signed by a clock that was ahead */
		m->serial = old->serial + 1;
	return kith_admit_check(r->c, m);
}

static void explain_date(const struct run *r, const struct kith_certificate *old,
			 const struct signed_one *s)
{
	const struct kith_vouching scope = kith_vouch_own_scope(&r->authority);
	char date[KITH_DATE_TEXT];

	if (s->not_after == scope.until)
		kith_cli_say(r->c,
			     "%s cannot be renewed beyond %s: this authority's delegation ends then; its "
			     "parent must delegate again",
			     old->name, kith_admit_date(scope.until, date));
	else if (s->not_after / DAY_S <= old->not_after / DAY_S && scope.hours > 0 &&
		 s->not_after + HOUR_S >= now_ms() / 1000 + (uint64_t)scope.hours * HOUR_S)
		kith_cli_say(r->c, "%s gets no later date: this authority may sign for %d days at most",
			     old->name, scope.hours / 24);
	else if (s->not_after < old->not_after)
		kith_cli_say(r->c, "%s gets an earlier date: its certificate lasted until %s; raise --days",
			     old->name, kith_admit_date(old->not_after, date));
}

static enum kith_exit sign(struct run *r, const struct kith_listed *old, struct signed_one *s)
{
	const struct kith_value issuer = kith_vouch_find(&r->authorities, old->issuer);
	enum kith_exit got = kith_vouch_check(r->c, &r->authority, old->cert.name, old->issuer, false);

	s->leaves_ticket = strcmp(kith_reply_text(&r->authorities, issuer, "kind", ""), "ticket") == 0;
	if (got == KITH_EXIT_YES)
		got = merge(r, &old->cert, s);
	if (got == KITH_EXIT_YES)
		got = kith_admit_member(r->c, &r->authority, &s->what, &s->file, &s->not_after);
	if (got != KITH_EXIT_YES)
		return got;
	explain_date(r, &old->cert, s);
	if (s->leaves_ticket)
		kith_vouch_warn_leaves_ticket(r->c, old->cert.name, old->cert.identity, old->issuer);
	return got;
}

/* --- as a file ------------------------------------------------------------------------------- */

static enum kith_exit find_anywhere(struct run *r, const char *name, struct kith_listed *old)
{
	const enum kith_exit got = kith_delivery_find(r->c, name, old);

	if (got == KITH_EXIT_YES)
		return kith_vouch_ask(r->c, NULL, &r->authorities);
	if (got != KITH_EXIT_NO && got != KITH_EXIT_UNREACHABLE)
		return got;
	memset(&r->c->failure, 0, sizeof(r->c->failure));
	*old = (struct kith_listed){.len = 0};
	kith_cli_say(r->c, "no reachable kithd lists %s: using the authority's signing log", name);
	return kith_issued_find(r->c, &r->authority, name, kith_args_get(r->a, "key"), &old->cert);
}

static enum kith_exit to_file(struct run *r)
{
	struct kith_listed old;
	struct signed_one s;
	enum kith_exit got = find_anywhere(r, r->a->operands[0], &old);

	if (got == KITH_EXIT_YES)
		got = sign(r, &old, &s);
	if (got != KITH_EXIT_YES)
		return got;
	got = kith_admit_print(r->c, &s.what, &s.file, s.not_after);
	kith_cli_say(r->c,
		     "The file holds the cluster key and no identity. On %s:\n"
		     "  systemctl stop kithd && kith join FILE && systemctl start kithd",
		     s.file.name);
	kith_idfile_wipe(&s.file);
	return got;
}

/* --- by the cluster -------------------------------------------------------------------------- */

/* An authority and its renewers share their hosts. Taking over any other host would free it from its
 * ticket, or from revocation by the authority that admitted it. */
static bool is_own(struct run *r, const struct kith_listed *m)
{
	return strcmp(kith_vouch_principal(&r->authorities, m->issuer),
		      kith_vouch_principal(&r->authorities, r->id_text)) == 0;
}

/* An absent member may return with a newer certificate than the listed one, so it has to wait. */
static bool is_auto_due(struct run *r, const struct kith_listed *m)
{
	const struct kith_vouching scope = kith_vouch_own_scope(&r->authority);
	struct kith_certificate undated = m->cert;

	if (!kith_renewer_is_due(&m->cert, time(NULL)))
		return false;
	undated.not_after = 0;
	if (r->authority.vouching_count > 0 && kith_scope_judge(&scope, &undated) != KITH_SCOPE_NONE) {
		kith_cli_say(r->c, "%s is outside this authority's scope: skipped", m->cert.name);
		return false;
	}
	if (!m->is_alive) {
		kith_cli_say(r->c, "%s is away: it is renewed after its return", m->cert.name);
		return false;
	}
	if (scope.until > m->cert.not_after)
		return true;
	r->stuck++;
	return false;
}

static bool is_due(struct run *r, const struct kith_listed *m)
{
	if (r->is_auto)
		return is_auto_due(r, m);
	return r->within_days == 0 ||
	       (int64_t)m->cert.not_after - time(NULL) <= (int64_t)r->within_days * DAY_S;
}

/* Sends the member a new certificate if one is due, or else an earlier one that it has not stored. */
static enum kith_exit renew_member(struct run *r, const char *name)
{
	struct kith_delivery *d = &r->sent[r->count];
	struct signed_one s;
	enum kith_exit got = kith_delivery_find(r->c, name, &d->member);

	if (got == KITH_EXIT_NO) {
		memset(&r->c->failure, 0, sizeof(r->c->failure));
		return r->is_all ? KITH_EXIT_YES
				 : kith_cli_fail(r->c, KITH_EXIT_NO, "not_found",
						 "if the cluster has forgotten it: kith renew NAME --file",
						 "unknown member %s", name);
	}
	if (got != KITH_EXIT_YES)
		return got;
	if (r->is_all && !is_own(r, &d->member)) {
		if (!r->is_auto && is_due(r, &d->member))
			kith_cli_say(r->c, "%s was admitted by another authority, or by a ticket: skipped",
				     d->member.cert.name);
		return KITH_EXIT_YES;
	}
	if (is_due(r, &d->member)) {
		got = sign(r, &d->member, &s);
		if (got != KITH_EXIT_YES)
			return got;
		kith_delivery_set(d, &s.file);
		kith_idfile_wipe(&s.file);
		if (s.leaves_ticket)
			memcpy(d->former_ticket, d->member.issuer, sizeof(d->former_ticket));
	} else if (!d->member.is_pending || (r->is_auto && !d->member.is_alive)) {
		return KITH_EXIT_YES;
	}
	r->count++;
	return kith_delivery_send(r->c, d);
}

/* With --all, one member's refusal must not keep the others from their renewal. The first is reported. */
static enum kith_exit renew_listed(struct run *r, const struct kith_pages *p,
				   const struct kith_listing *what)
{
	struct kith_failure first = {.exit = KITH_EXIT_YES};
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_value member;

	for (size_t i = 0; i < p->count; i++) {
		struct kith_value_walk walk = kith_pages_walk(p, i, what);

		while (got != KITH_EXIT_UNREACHABLE && got != KITH_EXIT_TIMEOUT &&
		       kith_value_next(&walk, &member)) {
			got = renew_member(r, kith_reply_text(&p->all[i], member, "id", ""));
			if (first.exit == KITH_EXIT_YES)
				first = r->c->failure;
			memset(&r->c->failure, 0, sizeof(r->c->failure));
		}
	}
	r->c->failure = first;
	return first.exit;
}

static void no_arguments(struct kith_writer *w, const struct kith_args *a)
{
	(void)w;
	(void)a;
}

static enum kith_exit renew_members(struct run *r)
{
	static const struct kith_listing members = {"kith.members", "members", no_arguments};
	struct kith_pages p = {.all = NULL};
	size_t room = (size_t)r->a->operand_count;
	enum kith_exit got = kith_vouch_ask(r->c, NULL, &r->authorities);

	if (got == KITH_EXIT_YES && r->is_all)
		got = kith_pages_fetch(r->c, r->a, &members, &p);
	for (size_t i = 0; got == KITH_EXIT_YES && i < p.count; i++)
		room += kith_value_count(kith_reply_get(p.all[i].root, members.noun));
	r->sent = got == KITH_EXIT_YES ? calloc(room + 1, sizeof(*r->sent)) : NULL;
	if (got == KITH_EXIT_YES && r->sent == NULL)
		got = kith_cli_fail_errno(r->c, ENOMEM, NULL, "cannot renew %zu certificates", room);
	for (int i = 0; got == KITH_EXIT_YES && i < r->a->operand_count; i++)
		got = renew_member(r, r->a->operands[i]);
	if (got == KITH_EXIT_YES)
		got = renew_listed(r, &p, &members);
	kith_pages_fini(&p);
	return got;
}

static enum kith_exit judge_result(const struct run *r)
{
	char date[KITH_DATE_TEXT];
	size_t waiting = 0;

	for (size_t i = 0; i < r->count; i++)
		waiting += !r->sent[i].has_arrived;
	if (r->stuck > 0)
		return kith_cli_fail(
			r->c, KITH_EXIT_CONFIG, "outside_scope",
			"replace it with a new renewer; see kith-key(1)",
			"%zu certificates cannot be extended: this authority's delegation ends on "
			"%s",
			r->stuck, kith_admit_date(kith_vouch_own_scope(&r->authority).until, date));
	if (waiting > 0)
		return kith_cli_fail(r->c, KITH_EXIT_TIMEOUT, "timeout",
				     "retry when they are reachable, or copy a file to each: kith renew NODE --file",
				     "%zu of %zu members did not confirm their new certificate", waiting, r->count);
	return r->c->failure.exit;
}

static enum kith_exit report(const struct run *r)
{
	const enum kith_exit got = judge_result(r);
	char date[KITH_DATE_TEXT];
	struct kith_answer an;

	kith_answer_init(&an, true);
	kith_write_key_array(&an.w, "renewed");
	for (size_t i = 0; i < r->count; i++) {
		const struct kith_delivery *d = &r->sent[i];

		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "name", d->member.cert.name);
		kith_write_key_text(&an.w, "until", kith_admit_date(d->member.cert.not_after, date));
		kith_write_key_bool(&an.w, "arrived", d->has_arrived);
		kith_answer_text(&an, "former_ticket", *d->former_ticket != '\0' ? d->former_ticket : NULL);
		kith_write_end(&an.w);
		kith_cli_say(r->c,
			     d->has_arrived	 ? "%s has a new certificate until %s"
			     : d->member.is_alive ? "%s has not stored its new certificate, valid until %s; see its status"
						 : "%s did not answer; its new certificate would be valid until %s",
			     d->member.cert.name, date);
	}
	kith_write_end(&an.w);
	if (r->count == 0 && got == KITH_EXIT_YES)
		kith_cli_say(r->c, r->is_auto ? "no live member needs renewal" : "no certificate needs renewal");
	if (got == KITH_EXIT_YES && r->c->json)
		return kith_answer_print(&an, r->c);
	kith_buf_fini(&an.buf);
	return got;
}

/* The renewals that were sent are awaited and reported even after a failure. */
static enum kith_exit by_cluster(struct run *r)
{
	const enum kith_exit sent = renew_members(r);
	enum kith_exit got = sent;

	if (sent == KITH_EXIT_YES || r->count > 0) {
		got = kith_delivery_await(r->c, r->sent, r->count);
		if (got == KITH_EXIT_YES)
			got = report(r);
	}
	return sent == KITH_EXIT_YES ? got : sent;
}

static enum kith_exit read_flags(struct run *r)
{
	static const char *const manual[] = {"all",      "within",    "file",       "key", "service",
					     "external", "no-events", "no-queries", "days"};
	const struct kith_args *a = r->a;
	const char *within = kith_args_get(a, "within");

	r->is_auto = kith_args_has(a, "auto") || kith_args_has(a, "install");
	r->is_all = r->is_auto || kith_args_has(a, "all");
	for (size_t i = 0; r->is_auto && i < sizeof(manual) / sizeof(*manual); i++)
		if (kith_args_has(a, manual[i]))
			return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", "omit the flag",
					     "--%s: automatic renewal changes only the dates", manual[i]);
	if (r->is_all != (a->operand_count == 0) || (kith_args_has(a, "file") && a->operand_count != 1))
		return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", "see kith help renew",
				     "renew: give member names, --all or --auto; --file takes exactly one member");
	if (kith_args_has(a, "key") && !kith_args_has(a, "file"))
		return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", "see kith help renew", "--key needs --file");
	if (within != NULL && !kith_number_parse(within, 1, KITH_ADMIT_DAYS_MAX, &r->within_days))
		return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", NULL,
				     "--within: '%s' is not a number of days", within);
	return KITH_EXIT_YES;
}

static enum kith_exit kith_cmd_renew(struct kith_cli *c, const struct kith_args *a)
{
	struct run r = {.c = c, .a = a};
	enum kith_exit got = read_flags(&r);

	kith_reply_init(&r.authorities);
	if (got == KITH_EXIT_YES)
		got = r.is_auto ? kith_renewer_open(c, a, &r.authority)
				: kith_admit_find_authority(c, a, &r.authority);
	if (got == KITH_EXIT_YES)
		got = kith_admit_authority_id(c, &r.authority, &r.id);
	kith_hex_write(r.id.b, sizeof(r.id.b), r.id_text);
	if (got == KITH_EXIT_YES)
		got = kith_args_has(a, "file") ? to_file(&r) : by_cluster(&r);
	kith_authority_wipe(&r.authority);
	kith_reply_fini(&r.authorities);
	free(r.sent);
	return got;
}

const struct kith_verb kith_verb_renew = {
	.group = "change",
	.name = "renew",
	.args = "NODE...|--all|--auto",
	.synopsis = "issue and deliver new certificates",
	.help = "Signs new certificates with the authority file. Each member keeps its identity,\n"
		"name, zone and rights; flags change rights. The local kithd delivers the\n"
		"certificates, and no daemon restarts. Succeeds once each member has stored its\n"
		"certificate; a repeat finishes what is missing.\n"
		"Renewing a ticket's host frees it from the ticket's expiry and revocation, with\n"
		"a warning; --all and --auto skip such hosts.\n"
		"To have a member renew the others from a timer, with --auto:\n"
		"  kith authority renewer | ssh root@web-1 kith renew --install -\n"
		"For an unreachable or expired member, copy a file instead:\n"
		"  kith renew db-1 --file | ssh root@db-1 'systemctl stop kithd\n"
		"    kith join - && systemctl start kithd'",
	.flags = kith_renew_flags,
	.operands_max = -1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_renew,
};
