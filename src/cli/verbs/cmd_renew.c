/* SPDX-License-Identifier: ISC */
/*
 * `kith renew NODE`: a new certificate for a member under the identity that it has, as an
 * identity file on standard output. The member's key, name, zone and rights are in the certificate that its
 * cluster knows, so kithd is asked for that; the authority's file signs the new one.
 */
#include "cli/verbs/verb.h"

#include "base/glob.h"
#include "base/text.h"
#include "cli/admission/admit_io.h"
#include "cli/common/answer.h"
#include "cli/rpc/ask.h"
#include "cli/rpc/pages.h"
#include "cli/admission/vouch.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { LOOK_MS = 100, AGAIN_LOOKS = 10, SECONDS_A_DAY = 86400 };

static const struct kith_flag kith_renew_flags[] = {
	{"all", 0, NULL, "renew every member that this authority admitted"},
	{"within", 'w', "N", "renew only certificates that expire within N days"},
	{"file", 'f', NULL, "print an identity file instead, for an unreachable host"},
	{"service", 'S', "GLOB", "additional services it may register; repeatable"},
	{"external", 0, NULL, "allow services at addresses other than the host's"},
	{"days", 'd', "N", "certificate lifetime in days (default 370 to 400)"},
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

/* One member whose certificate is on its way. */
struct renewal {
	char who[KITH_NAME_MAX + 1],
		name[KITH_NAME_MAX + 1]; /* as it was asked for, and as it is called */
	char incarnation[KITH_AGE_TEXT_MAX];
	char hex[2 * KITH_CERTIFICATE_MAX + 1];
	char ticket[2 * 16 + 1]; /* id of the ticket that it leaves, or "" */
	uint32_t not_after;
	bool has_arrived;
};

struct renewals {
	struct renewal *all; /* owned */
	size_t count, waiting;
};

/* The certificate that the cluster knows of a member, and its incarnation, which moves when it has
 * a new one. */
static enum kith_exit find(struct kith_cli *c, const char *name, struct kith_certificate *cert,
			   char incarnation[KITH_AGE_TEXT_MAX])
{
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	struct kith_reply r;
	struct kith_ask q;
	enum kith_exit got;
	const char *hex;
	size_t len;

	kith_reply_init(&r);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "name", name);
	got = kith_ask(&q, c, "kith.member", &r);
	hex = got == KITH_EXIT_YES ? kith_reply_text(&r, r.root, "member.certificate", "") : "";
	len = strlen(hex) / 2;
	if (got == KITH_EXIT_YES && (len > sizeof(bytes) || kith_hex_read(hex, bytes, len) != 0 ||
				     kith_cert_read(bytes, len, cert) != 0))
		got = kith_cli_fail(c, KITH_EXIT_REFUSED, "old_daemon",
				    "upgrade kithd on this host",
				    "kithd does not report the certificate of %s", name);
	if (got == KITH_EXIT_YES)
		(void)kith_ask_incarnation(kith_reply_get(r.root, "member"), incarnation);
	if (got ==
	    KITH_EXIT_NO) /* an ended certificate makes a host fail, and then it is forgotten */
		got = kith_cli_fail(
			c, KITH_EXIT_NO, "not_found",
			"on that host: kith init --identity; then here: kith admit NAME --key KEY",
			"unknown member %s", name);
	kith_reply_fini(&r);
	return got;
}

/* What the old certificate allows, and what the flags add to it: saying it again adds nothing. */
static enum kith_exit merge(struct kith_cli *c, const struct kith_args *a,
			    const struct kith_certificate *cert, char services[KITH_ROLES_MAX + 2],
			    struct kith_admit *m)
{
	enum kith_exit got = kith_admit_words(c, a, cert->name, services, m);
	const char *pattern;
	struct kith_text t;
	unsigned at = 0;

	if (got != KITH_EXIT_YES)
		return got;
	kith_text_init(&t, services, KITH_ROLES_MAX + 2);
	kith_text_str(&t, (cert->rights & KITH_RIGHT_SERVICE) != 0 ? cert->roles : "");
	while ((pattern = kith_args_next(a, "service", &at)) != NULL) {
		if (t.len > 0 && kith_globs_cover(services, pattern))
			continue;
		kith_text_str(&t, t.len > 0 ? " " : "");
		kith_text_str(&t, pattern);
	}
	m->is_renewal = true;
	m->services = services;
	m->zone = cert->zone;
	m->external |= (cert->rights & KITH_RIGHT_EXTERNAL) != 0;
	memcpy(m->identity, cert->identity, sizeof(m->identity));
	return kith_admit_check(c, m);
}

/* A new certificate, in the file that installs it; to be wiped. */
struct signed_one {
	char services[KITH_ROLES_MAX + 2];
	struct kith_admit what;
	struct kith_idfile file;
	uint32_t not_after;
	bool leaves_ticket;
};

static enum kith_exit ask_is_ticket(struct kith_cli *c, const char *issuer, bool *is_ticket)
{
	struct kith_reply r;
	enum kith_exit got;

	kith_reply_init(&r);
	got = kith_vouch_ask(c, NULL, &r);
	*is_ticket = got == KITH_EXIT_YES &&
		     strcmp(kith_reply_text(&r, kith_vouch_find(&r, issuer), "kind", ""), "ticket") == 0;
	kith_reply_fini(&r);
	return got;
}

static enum kith_exit sign(struct kith_cli *c, const struct kith_args *a,
			   const struct kith_authority_file *authority,
			   const struct kith_certificate *cert, struct signed_one *s)
{
	char issuer[2 * 16 + 1];
	enum kith_exit got;

	kith_hex_write(cert->issuer, sizeof(cert->issuer), issuer);
	got = kith_vouch_check(c, authority, cert->name, issuer, false);
	if (got == KITH_EXIT_YES)
		got = merge(c, a, cert, s->services, &s->what);
	s->leaves_ticket = false;
	if (got == KITH_EXIT_YES && !kith_args_has(a, "all")) /* --all skips the hosts of tickets */
		got = ask_is_ticket(c, issuer, &s->leaves_ticket);
	if (got == KITH_EXIT_YES)
		got = kith_admit_member(c, authority, &s->what, &s->file, &s->not_after);
	if (got == KITH_EXIT_YES && s->leaves_ticket)
		kith_vouch_warn_leaves_ticket(c, cert->name, cert->identity, issuer);
	return got;
}

/* --- as a file ------------------------------------------------------------------------------- */

static enum kith_exit to_file(struct kith_cli *c, const struct kith_args *a,
			      const struct kith_authority_file *authority)
{
	char incarnation[KITH_AGE_TEXT_MAX];
	struct kith_certificate cert;
	struct signed_one s;
	enum kith_exit got = find(c, a->operands[0], &cert, incarnation);

	if (got == KITH_EXIT_YES)
		got = sign(c, a, authority, &cert, &s);
	if (got != KITH_EXIT_YES)
		return got;
	got = kith_admit_print(c, &s.what, &s.file, s.not_after);
	kith_cli_say(c,
		     "The file holds the cluster key and no identity. On %s:\n"
		     "  systemctl stop kithd && kith join FILE && systemctl start kithd",
		     s.file.name);
	kith_idfile_wipe(&s.file);
	return got;
}

/* --- by the cluster -------------------------------------------------------------------------- */

static enum kith_exit send(struct kith_cli *c, const struct renewal *r)
{
	struct kith_reply reply;
	struct kith_ask q;
	enum kith_exit got;

	kith_reply_init(&reply);
	kith_ask_init(&q);
	kith_write_key_text(&q.w, "certificate", r->hex);
	got = kith_ask(&q, c, "kith.renew", &reply);
	kith_reply_fini(&reply);
	return got;
}

/* Signs and sends one. With --all, those of other authorities and those that have time are passed
 * over. */
static enum kith_exit begin(struct kith_cli *c, const struct kith_args *a,
			    const struct kith_authority_file *authority,
			    const struct kith_mid *authority_id, unsigned long within_days,
			    const char *name, struct renewals *l)
{
	struct renewal *r = &l->all[l->count];
	struct kith_certificate cert;
	struct signed_one s;
	enum kith_exit got = find(c, name, &cert, r->incarnation);

	if (got != KITH_EXIT_YES)
		return got;
	if (within_days > 0 &&
	    (int64_t)cert.not_after - time(NULL) > (int64_t)within_days * SECONDS_A_DAY)
		return KITH_EXIT_YES;
	if (kith_args_has(a, "all") &&
	    memcmp(cert.issuer, authority_id->b, sizeof(cert.issuer)) != 0) {
		kith_cli_say(c, "%s was admitted by another authority, or by a ticket: skipped", cert.name);
		return KITH_EXIT_YES;
	}
	got = sign(c, a, authority, &cert, &s);
	if (got != KITH_EXIT_YES)
		return got;
	snprintf(r->who, sizeof(r->who), "%s", name);
	snprintf(r->name, sizeof(r->name), "%s", s.file.name);
	kith_hex_write(s.file.certificate, s.file.certificate_len, r->hex);
	if (s.leaves_ticket)
		kith_hex_write(cert.issuer, sizeof(cert.issuer), r->ticket);
	r->not_after = s.not_after;
	kith_idfile_wipe(&s.file);
	r->has_arrived = false;
	l->count++;
	l->waiting++;
	return send(c, r);
}

static void no_arguments(struct kith_writer *w, const struct kith_args *a)
{
	(void)w;
	(void)a;
}

static enum kith_exit begin_all(struct kith_cli *c, const struct kith_args *a,
				const struct kith_authority_file *authority,
				unsigned long within_days, struct renewals *l)
{
	static const struct kith_listing members = {"kith.members", "members", no_arguments};
	const bool is_all = kith_args_has(a, "all");
	struct kith_pages p = {.all = NULL};
	size_t room = (size_t)a->operand_count;
	struct kith_value member;
	struct kith_mid id;
	enum kith_exit got = kith_admit_authority_id(c, authority, &id);

	if (got == KITH_EXIT_YES && is_all)
		got = kith_pages_fetch(c, a, &members, &p);
	for (size_t i = 0; got == KITH_EXIT_YES && i < p.count; i++)
		room += kith_value_count(kith_reply_get(p.all[i].root, members.noun));
	l->all = got == KITH_EXIT_YES ? calloc(room + 1, sizeof(*l->all)) : NULL;
	if (got == KITH_EXIT_YES && l->all == NULL)
		got = kith_cli_fail_errno(c, ENOMEM, NULL, "cannot renew %zu certificates", room);
	for (int i = 0; got == KITH_EXIT_YES && i < a->operand_count; i++)
		got = begin(c, a, authority, &id, within_days, a->operands[i], l);
	for (size_t i = 0; i < p.count; i++) {
		struct kith_value_walk walk = kith_pages_walk(&p, i, &members);

		while (got == KITH_EXIT_YES && kith_value_next(&walk, &member))
			got = begin(c, a, authority, &id, within_days,
				    kith_reply_text(&p.all[i], member, "id", ""), l);
	}
	kith_pages_fini(&p);
	return got;
}

/* Until each has said something newer of itself. A packet that was lost is sent again. */
static enum kith_exit await(struct kith_cli *c, struct renewals *l)
{
	const struct timespec pause = {.tv_nsec = LOOK_MS * 1000000L};
	char incarnation[KITH_AGE_TEXT_MAX];
	struct kith_certificate cert;
	enum kith_exit got = KITH_EXIT_YES;

	for (int64_t looks = 1; l->waiting > 0 && looks * LOOK_MS <= c->timeout_ms; looks++) {
		nanosleep(&pause, NULL);
		for (size_t i = 0; i < l->count && got == KITH_EXIT_YES; i++) {
			struct renewal *r = &l->all[i];

			if (r->has_arrived)
				continue;
			got = find(c, r->who, &cert, incarnation);
			r->has_arrived =
				got == KITH_EXIT_YES && strcmp(incarnation, r->incarnation) != 0;
			l->waiting -= r->has_arrived;
			if (got == KITH_EXIT_YES && !r->has_arrived && looks % AGAIN_LOOKS == 0)
				got = send(c, r);
		}
		if (got != KITH_EXIT_YES)
			return got;
	}
	return KITH_EXIT_YES;
}

static enum kith_exit tell(struct kith_cli *c, const struct renewals *l)
{
	struct kith_answer an;
	char date[16];
	struct tm tm;

	kith_answer_init(&an, l->waiting == 0);
	kith_write_key_array(&an.w, "renewed");
	for (size_t i = 0; i < l->count; i++) {
		const struct renewal *r = &l->all[i];
		const time_t end = (time_t)r->not_after;

		gmtime_r(&end, &tm);
		strftime(date, sizeof(date), "%Y-%m-%d", &tm);
		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "name", r->name);
		kith_write_key_text(&an.w, "until", date);
		kith_write_key_bool(&an.w, "arrived", r->has_arrived);
		kith_answer_text(&an, "former_ticket", *r->ticket != '\0' ? r->ticket : NULL);
		kith_write_end(&an.w);
		kith_cli_say(c,
			     r->has_arrived ? "%s has a new certificate until %s"
					    : "%s did not answer; its new certificate would be valid "
					      "until %s",
			     r->name, date);
	}
	kith_write_end(&an.w);
	if (l->count == 0)
		kith_cli_say(c, "no certificate needs renewal");
	if (l->waiting == 0 && c->json && c->failure.exit == KITH_EXIT_YES)
		return kith_answer_print(&an, c);
	kith_buf_fini(&an.buf);
	if (l->waiting == 0)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_TIMEOUT, "timeout",
			     "retry when they are reachable, or copy a file to each: kith renew NODE "
			     "--file",
			     "%zu of %zu members did not confirm their new certificate",
			     l->waiting, l->count);
}

/* When one can not be renewed, what became of those before it is told all the same. */
static enum kith_exit by_cluster(struct kith_cli *c, const struct kith_args *a,
				 const struct kith_authority_file *authority, unsigned long within_days)
{
	struct renewals l = {.all = NULL};
	const enum kith_exit begun = begin_all(c, a, authority, within_days, &l);
	enum kith_exit got = begun;

	if (begun == KITH_EXIT_YES || l.count > 0) {
		got = await(c, &l);
		if (got == KITH_EXIT_YES)
			got = tell(c, &l);
	}
	free(l.all);
	return begun == KITH_EXIT_YES ? got : begun;
}

static enum kith_exit kith_cmd_renew(struct kith_cli *c, const struct kith_args *a)
{
	const char *within = kith_args_get(a, "within");
	struct kith_authority_file authority;
	unsigned long within_days = 0;
	enum kith_exit got;

	if (kith_args_has(a, "all") != (a->operand_count == 0) ||
	    (kith_args_has(a, "file") && a->operand_count != 1))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", "see kith help renew",
				     "renew: give member names or --all; --file takes exactly one member");
	if (within != NULL && !kith_number_parse(within, 1, KITH_ADMIT_DAYS_MAX, &within_days))
		return kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				     "--within: '%s' is not a number of days", within);
	got = kith_admit_find_authority(c, a, &authority);
	if (got != KITH_EXIT_YES)
		return got;
	got = kith_args_has(a, "file") ? to_file(c, a, &authority)
				       : by_cluster(c, a, &authority, within_days);
	kith_authority_wipe(&authority);
	return got;
}

const struct kith_verb kith_verb_renew = {
	.group = "change",
	.name = "renew",
	.args = "NODE...|--all",
	.synopsis = "issue and deliver new certificates",
	.help = "Signs new certificates with the authority file. Each member keeps its identity,\n"
		"name, zone and rights; flags add rights. The local kithd delivers the\n"
		"certificates, and no daemon restarts.\n"
		"Renewing a ticket's host frees it from the ticket's expiry and revocation, with\n"
		"a warning; --all skips such hosts.\n"
		"For an unreachable member, copy a file instead:\n"
		"  kith renew db-1 --file | ssh root@db-1 'systemctl stop kithd\n"
		"    kith join - && systemctl start kithd'",
	.flags = kith_renew_flags,
	.operands_max = -1,
	.operands = KITH_OPERANDS_MEMBERS,
	.run = kith_cmd_renew,
};
