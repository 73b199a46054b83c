/* SPDX-License-Identifier: ISC */
/*
 * `kith renew`: signs new certificates for existing members. The old certificate supplies the key,
 * name, zone and rights. It comes from kithd and is verified, or for --file from the signing log.
 */
#include "cli/verbs/verb.h"

#include "base/glob.h"
#include "base/text.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/signer/confirm.h"
#include "cli/admission/signer/gate.h"
#include "cli/admission/signer/current_scope.h"
#include "cli/admission/signer/former_scope.h"
#include "cli/admission/signer/unlisted.h"
#include "cli/admission/log/issued.h"
#include "cli/admission/renewer.h"
#include "cli/admission/renewer_dates.h"
#include "cli/admission/file/vouch.h"
#include "cli/common/answer.h"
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
	{"install", 0, "FILE", "install a renewer or pool (- for standard input), then --auto"},
	{"force", 0, NULL, "with --install: replace a file that lasts longer"},
	{"file", 'f', NULL, "print an identity file instead, for an unreachable host"},
	{"key", 'k', "PK", "with --file: the host's public key, if the signing log lacks it"},
	{"from-log", 0, NULL, "restore the name, zone and rights that the signing log has"},
	{"trust-renewer", 0, NULL, "also sign a renewer's certificate that no log confirms"},
	{"service", 'S', "GLOB", "additional services it may register; repeatable"},
	{"only-service", 0, "GLOB", "replace the services it may register; repeatable"},
	{"no-services", 0, NULL, "withhold the right to register services"},
	{"external", 0, NULL, "allow services at addresses other than the host's"},
	{"no-external", 0, NULL, "withdraw --external"},
	{"no-events", 0, NULL, "withhold the right to send events"},
	{"no-queries", 0, NULL, "withhold the right to send queries"},
	{"days", 'd', "N", "lifetime in days (default: as before, but 370 at least)"},
	{"authority", 'a', "FILE", "authority file (default: the only ./*.authority)"},
	{NULL, 0, NULL, NULL},
};

struct run {
	struct kith_cli *c;
	const struct kith_args *a;
	struct kith_signer *signer;
	struct kith_chain *chain; /* the signer's */
	struct kith_vouching scope; /* the file's, but it ends with the cluster's path to it */
	struct kith_listed_ids listed; /* all members; empty if the command names some */
	struct kith_unlisted unlisted; /* of --all */
	struct kith_confirm confirm;
	kith_limit_set widened; /* by --install */
	unsigned long within_days;
	bool is_auto, is_all;
	struct kith_delivery *sent; /* owned */
	size_t skipped; /* due, but another signer's */
	size_t count, stuck; /* stuck: due, but the delegation allows no later date */
};

/* A new certificate, in the file that installs it; to be wiped. */
struct signed_one {
	char services[KITH_ROLES_MAX + 2];
	struct kith_certificate old;
	struct kith_admit what;
	struct kith_idfile file;
	kith_limit_set widened;
	bool leaves_ticket;
};

/* --- signing --------------------------------------------------------------------------------- */

/* Appends the patterns of a flag, unless they are allowed already. */
static void add_services(const struct run *r, const char *flag, struct kith_text *t)
{
	const char *pattern;
	unsigned at = 0;

	while ((pattern = kith_args_next(r->a, flag, &at)) != NULL) {
		if (t->len > 0 && kith_globs_cover(t->buf, pattern))
			continue;
		kith_text_str(t, t->len > 0 ? " " : "");
		kith_text_str(t, pattern);
	}
}

/* Sets the dates of an automatic renewal, and returns whether it is due. */
static bool set_auto_dates(const struct run *r, const struct kith_certificate *old, struct kith_admit *m)
{
	const struct kith_vouching scope = r->scope;

	if (r->chain->is_pool && memcmp(old->issuer, r->chain->own.b, sizeof(old->issuer)) != 0)
		return kith_renewer_first_dates(old, &scope, m);
	kith_renewer_set_dates(old, &r->chain->own, scope.until, m);
	return kith_renewer_is_due(old, time(NULL));
}

/* Combines the old certificate with the flags. */
static enum kith_exit merge(const struct run *r, const struct kith_certificate *old, struct signed_one *s)
{
	const uint8_t by_flags =
		KITH_RIGHT_EVENT | KITH_RIGHT_QUERY | KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL;
	struct kith_admit *m = &s->what;
	const enum kith_exit got = kith_admit_words(r->c, r->a, old->name, s->services, m);
	const bool replaces = kith_args_has(r->a, "only-service") || kith_args_has(r->a, "no-services");
	struct kith_text t;

	if (got != KITH_EXIT_YES)
		return got;
	kith_limits_warn_not_narrowed(r->c, old, s->services);
	kith_text_init(&t, s->services, sizeof(s->services));
	kith_text_str(&t, (old->rights & KITH_RIGHT_SERVICE) != 0 && !replaces ? old->roles : "");
	add_services(r, replaces ? "only-service" : "service", &t);
	m->is_renewal = true;
	m->services = s->services;
	m->zone = old->zone;
	m->former = old->not_after != 0 ? old : NULL;
	m->external |= (old->rights & ~m->withheld & KITH_RIGHT_EXTERNAL) != 0 &&
		       !kith_args_has(r->a, "no-external");
	m->withheld |= (uint8_t)~old->rights;
	m->other_rights = old->rights & (uint8_t)~by_flags;
	memcpy(m->identity, old->identity, sizeof(m->identity));
	if (r->is_auto)
		(void)set_auto_dates(r, old, m);
	else if (old->serial >= kith_admit_unix_ms()) /* signed by a clock that was ahead */
		m->serial = old->serial + 1;
	return kith_admit_check(r->c, m);
}

static void explain_date(const struct run *r, const struct kith_certificate *old, uint32_t not_after)
{
	const struct kith_vouching scope = r->scope;
	char date[KITH_DATE_TEXT];

	if (not_after == scope.until)
		kith_cli_say(r->c,
			     "%s cannot be renewed beyond %s: this authority's delegation ends then; its "
			     "parent must delegate again",
			     old->name, kith_admit_date(scope.until, date));
	else if (not_after / DAY_S <= old->not_after / DAY_S && scope.hours > 0 &&
		 not_after + HOUR_S >= kith_admit_unix_ms() / 1000 + (uint64_t)scope.hours * HOUR_S)
		kith_cli_say(r->c, "%s gets no later date: this authority may sign for %d days at most",
			     old->name, scope.hours / 24);
	else if (not_after < old->not_after)
		kith_cli_say(r->c, "%s gets an earlier date: its certificate lasted until %s; raise --days",
			     old->name, kith_admit_date(old->not_after, date));
}

/* `old` has no bytes if it comes from the signing log. */
static enum kith_exit sign(struct run *r, const struct kith_listed *old, struct signed_one *s)
{
	enum kith_exit got = KITH_EXIT_YES;
	struct kith_certificate renewed;

	if (!kith_vouch_is_accepted(&r->signer->known, &r->chain->own))
		got = kith_admit_check_issuer(r->c, r->signer->file, old->cert.name, old->issuer);
	s->old = old->cert;
	s->leaves_ticket = kith_chain_is_of_ticket(r->chain, &old->cert);
	if (got == KITH_EXIT_YES && old->len > 0)
		got = kith_confirm(r->c, &r->confirm, old, &s->old);
	if (got == KITH_EXIT_YES && old->cert.serial > UINT64_MAX - UINT32_MAX)
		got = kith_cli_fail(r->c, KITH_EXIT_REFUSED, "refused",
				    "retire its issuer with --expel, then admit the host again: kith admit "
				    "NAME --key KEY",
				    "the certificate of %s has a serial that no other can outrank",
				    old->cert.name);
	if (got == KITH_EXIT_YES)
		got = merge(r, &s->old, s);
	if (got == KITH_EXIT_YES)
		got = kith_gate_certify(r->c, r->signer, &s->what, kith_args_has(r->a, "file"), &s->file);
	if (got != KITH_EXIT_YES)
		return got;
	renewed = kith_admit_certificate(&s->file);
	s->widened = kith_limits_warn(r->c, old->cert.name, kith_limits_of_host(&old->cert),
				      kith_limits_of_host(&renewed));
	explain_date(r, &old->cert, renewed.not_after);
	if (s->leaves_ticket)
		kith_vouch_warn_leaves_ticket(r->c, old->cert.name, old->cert.identity, old->issuer);
	return got;
}

/* Adds the log's entries for the hosts, which are known only now. --all also names the forgotten
 * hosts, except those in a pool's log, which are a ticket's. */
static enum kith_exit complete_view(struct run *r)
{
	struct kith_signer *s = r->signer;
	const bool skips_unlisted = r->is_auto || r->chain->is_pool;
	struct kith_vouching any = {.name = "*", .until = r->scope.until};
	enum kith_exit got;

	(void)kith_current_scope_fit(s, false, &any);
	r->scope.until = any.until;
	kith_signed_fini(&s->log);
	got = kith_signed_read_hosts(r->c, s->file, skips_unlisted ? r->listed.all : NULL, r->listed.count,
				     &s->log);
	kith_chain_apply_log(r->chain, &s->log, NULL);
	return got;
}

/* --- as a file ------------------------------------------------------------------------------- */

static enum kith_exit find_anywhere(struct run *r, const char *name, struct kith_listed *old,
				    struct kith_certificate *former)
{
	enum kith_exit got = complete_view(r);

	if (got == KITH_EXIT_YES)
		got = kith_signer_need_kithd(r->c, r->signer);
	if (got == KITH_EXIT_YES)
		got = kith_delivery_find(r->c, name, old);
	if (got == KITH_EXIT_YES) {
		got = kith_signer_check_name(r->c, r->signer, name, old);
		if (strcasecmp(old->cert.name, name) == 0)
			return got;
	}
	if (got != KITH_EXIT_NO && got != KITH_EXIT_UNREACHABLE)
		return got;
	memset(&r->c->failure, 0, sizeof(r->c->failure));
	*old = (struct kith_listed){.len = 0};
	kith_cli_say(r->c, "no reachable kithd lists %s: using the authority's signing log", name);
	return kith_issued_find(r->c, r->signer->file, name, kith_args_get(r->a, "key"), &old->cert,
				former);
}

static enum kith_exit to_file(struct run *r)
{
	struct kith_certificate former;
	struct kith_listed old;
	struct signed_one s;
	enum kith_exit got = find_anywhere(r, r->a->operands[0], &old, &former);

	if (got == KITH_EXIT_YES)
		got = sign(r, &old, &s);
	if (got != KITH_EXIT_YES)
		return got;
	if (old.len == 0)
		s.widened |= kith_former_warn_logged(r->c, &former, &s.file, s.widened);
	got = kith_admit_print(r->c, &s.what, &s.file, s.widened);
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
static void explain_skipped(struct run *r, const struct kith_listed *m)
{
	r->skipped += !r->is_auto;
	if (!r->is_auto)
		kith_cli_say(r->c, "%s was admitted by another authority, or by a ticket: skipped", m->cert.name);
	else if (!r->chain->is_pool && kith_renewer_is_due(&m->cert, time(NULL)) &&
		 !kith_chain_is_of_ticket(r->chain, &m->cert))
		kith_cli_say(r->c, "%s is due, but needs a renewer of its own authority, %s: skipped",
			     m->cert.name, m->issuer);
}

/* An absent member may return with a newer certificate than the listed one, so it has to wait. */
static bool is_auto_due(struct run *r, const struct kith_listed *m)
{
	const struct kith_vouching scope = r->scope;
	struct kith_certificate undated = m->cert;

	if (!set_auto_dates(r, &m->cert, &(struct kith_admit){.serial = 0}))
		return false;
	undated.not_after = 0;
	if (r->signer->file->vouching_count > 0 && kith_scope_judge(&scope, &undated) != KITH_SCOPE_NONE) {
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

static bool ends_soon(const struct run *r, const struct kith_certificate *cert)
{
	return r->within_days == 0 ||
	       (int64_t)cert->not_after - time(NULL) <= (int64_t)r->within_days * DAY_S;
}

static bool is_due(struct run *r, const struct kith_listed *m)
{
	return r->is_auto ? is_auto_due(r, m) : ends_soon(r, &m->cert);
}

static bool is_unlisted_due(void *run, const struct kith_signed_entry *host)
{
	return !((const struct run *)run)->chain->is_pool && ends_soon(run, &host->cert);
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
	if (got == KITH_EXIT_YES)
		got = kith_signer_check_name(r->c, r->signer, name, &d->member);
	if (got != KITH_EXIT_YES)
		return got;
	if (r->is_all && !kith_chain_is_own(r->chain, &d->member.cert)) {
		if (r->is_auto || is_due(r, &d->member))
			explain_skipped(r, &d->member);
		return KITH_EXIT_YES;
	}
	if (r->is_all && (int64_t)d->member.cert.not_after + DAY_S < time(NULL)) {
		kith_cli_say(r->c, "%s expired long ago: skipped; renew it by name", d->member.cert.name);
		return KITH_EXIT_YES;
	}
	if (is_due(r, &d->member)) {
		got = sign(r, &d->member, &s);
		if (got != KITH_EXIT_YES)
			return got;
		kith_delivery_set(d, &s.file);
		d->widened = s.widened;
		kith_idfile_wipe(&s.file);
		if (s.leaves_ticket)
			memcpy(d->former_ticket, d->member.issuer, sizeof(d->former_ticket));
	} else if (!d->member.is_pending || (r->is_auto && !d->member.is_alive)) {
		return KITH_EXIT_YES;
	}
	r->count++;
	return kith_delivery_send(r->c, d);
}

/* With --all, one member's refusal must not keep the others from their renewal.
 * The first refusal decides the exit status. */
static enum kith_exit renew_listed(struct run *r)
{
	struct kith_failure first = {.exit = KITH_EXIT_YES};
	enum kith_exit got = KITH_EXIT_YES;
	char id[KITH_ID_TEXT];

	for (size_t i = 0; i < r->listed.count && got != KITH_EXIT_UNREACHABLE && got != KITH_EXIT_TIMEOUT;
	     i++) {
		kith_hex_write(r->listed.all[i].b, sizeof(r->listed.all[i].b), id);
		got = renew_member(r, id);
		if (first.exit == KITH_EXIT_YES)
			first = r->c->failure;
		else if (r->c->failure.exit != KITH_EXIT_YES)
			fprintf(r->c->err, "kith: %s\n", r->c->failure.message);
		memset(&r->c->failure, 0, sizeof(r->c->failure));
	}
	r->c->failure = first;
	return first.exit;
}

static enum kith_exit renew_members(struct run *r)
{
	enum kith_exit got = r->is_all ? kith_delivery_list(r->c, false, &r->listed) : KITH_EXIT_YES;
	const size_t room = (size_t)r->a->operand_count + r->listed.count;
	const struct kith_unlisted_search search = {r->signer,  &r->signer->log, &r->chain->own,
						    &r->listed, is_unlisted_due, r};

	if (got == KITH_EXIT_YES && r->is_all && !kith_signer_reaches_cluster(r->signer))
		got = kith_cli_fail(r->c, KITH_EXIT_CONFIG, "authority", "check --authority and KITH_VIA",
				    "kithd does not know the authority of %s", r->signer->file->path);
	else if (r->listed.is_partial && !r->is_auto)
		got = kith_delivery_refuse_partial(r->c);
	if (got == KITH_EXIT_YES)
		got = complete_view(r);
	if (got == KITH_EXIT_YES && r->is_all && !r->is_auto)
		got = kith_unlisted_find(r->c, &search, &r->unlisted);
	r->sent = got == KITH_EXIT_YES ? calloc(room + 1, sizeof(*r->sent)) : NULL;
	if (got == KITH_EXIT_YES && r->sent == NULL)
		got = kith_cli_fail_errno(r->c, ENOMEM, NULL, "cannot renew %zu certificates", room);
	for (int i = 0; got == KITH_EXIT_YES && i < r->a->operand_count; i++)
		got = renew_member(r, r->a->operands[i]);
	return got == KITH_EXIT_YES ? renew_listed(r) : got;
}

static enum kith_exit judge_result(struct run *r)
{
	char date[KITH_DATE_TEXT], parent[KITH_ID_TEXT];
	size_t waiting = 0;

	for (size_t i = 0; i < r->count; i++) {
		waiting += !r->sent[i].has_arrived;
		if (r->sent[i].is_overruled)
			return kith_cli_fail(r->c, KITH_EXIT_REFUSED, "superseded", "repeat the command",
					     "%s has taken a concurrent renewal with other rights instead",
					     r->sent[i].member.cert.name);
	}
	kith_hex_write(r->chain->principal.b, sizeof(r->chain->principal.b), parent);
	if (r->is_auto && !kith_vouch_is_accepted(&r->signer->known, &r->chain->principal))
		return kith_cli_fail(r->c, KITH_EXIT_CONFIG, "outside_scope",
				     "replace it with a new renewer; see kith-delegation(7)",
				     "kithd no longer trusts this renewer's parent, authority %s", parent);
	if (r->stuck > 0)
		return kith_cli_fail(
			r->c, KITH_EXIT_CONFIG, "outside_scope",
			"replace it with a new renewer; see kith-delegation(7)",
			"%zu certificate%s cannot be extended: this authority's delegation ends on "
			"%s",
			r->stuck, r->stuck == 1 ? "" : "s",
			kith_admit_date(r->scope.until, date));
	if (waiting > 0)
		return kith_cli_fail(r->c, KITH_EXIT_TIMEOUT, "timeout",
				     "retry when they are reachable, or copy a file to each: kith renew NODE --file",
				     "%zu of %zu members did not confirm their new certificate", waiting, r->count);
	return r->c->failure.exit;
}

static enum kith_exit report(struct run *r)
{
	const enum kith_exit got = judge_result(r);
	char date[KITH_DATE_TEXT], own[KITH_ID_TEXT];
	struct kith_answer an;

	kith_answer_init(&an, true);
	kith_hex_write(r->chain->own.b, sizeof(r->chain->own.b), own);
	kith_write_key_text(&an.w, "authority", own);
	if (r->is_auto)
		kith_cli_say(r->c, "renewing as authority %s", own);
	if (kith_args_has(r->a, "install"))
		kith_limits_write(r->widened, &an);
	kith_write_key_array(&an.w, "renewed");
	for (size_t i = 0; i < r->count; i++) {
		const struct kith_delivery *d = &r->sent[i];

		kith_write_map(&an.w);
		kith_write_key_text(&an.w, "name", d->member.cert.name);
		kith_write_key_text(&an.w, "until", kith_admit_date(d->member.cert.not_after, date));
		kith_write_key_text(&an.w, "services", d->member.cert.roles);
		kith_write_key_bool(&an.w, "arrived", d->has_arrived);
		kith_limits_write(d->widened, &an);
		kith_answer_text(&an, "former_ticket", *d->former_ticket != '\0' ? d->former_ticket : NULL);
		kith_write_end(&an.w);
		kith_cli_say(r->c,
			     d->has_arrived	 ? "%s has a new certificate until %s"
			     : d->member.is_alive ? "%s has not stored its new certificate, valid until %s; see its status"
						 : "%s did not answer; its new certificate would be valid until %s",
			     d->member.cert.name, date);
	}
	kith_write_end(&an.w);
	kith_unlisted_write(&r->unlisted, &an);
	kith_unlisted_say(r->c, &r->unlisted);
	if (r->unlisted.count > 0)
		kith_cli_say(r->c, "Repeat the command after their return, or revoke those that are gone.");
	if (r->skipped > 0)
		kith_cli_say(r->c, "%zu not renewed: each needs its own authority's file, or a new ticket",
			     r->skipped);
	else if (r->count == 0 && r->unlisted.count == 0 && got == KITH_EXIT_YES)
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
					     "external", "no-events", "no-queries", "days",
					     "only-service", "no-services", "no-external", "from-log",
					     "trust-renewer"};
	const struct kith_args *a = r->a;
	const char *within = kith_args_get(a, "within"), *pattern;
	unsigned at = 0;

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
	while ((pattern = kith_args_next(a, "only-service", &at)) != NULL)
		if (*pattern == '\0' || strchr(pattern, ' ') != NULL)
			return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", "repeat the flag for each pattern",
					     "--only-service: '%s' is not a valid name pattern", pattern);
	if (within != NULL && !kith_number_parse(within, 1, KITH_ADMIT_DAYS_MAX, &r->within_days))
		return kith_cli_fail(r->c, KITH_EXIT_USAGE, "usage", NULL,
				     "--within: '%s' is not a number of days", within);
	return kith_vouch_check_flags(r->c, a);
}

static enum kith_exit renew_with(struct kith_cli *c, const struct kith_args *a,
				 struct kith_signer *signer, kith_limit_set widened)
{
	struct run r = {.c = c, .a = a, .signer = signer, .chain = &signer->chain, .widened = widened,
			.scope = kith_vouch_own_scope(signer->file)};
	enum kith_exit got = read_flags(&r);

	r.confirm = (struct kith_confirm){.signer = signer,
					  .is_auto = r.is_auto, .prefers_log = kith_args_has(a, "from-log"),
					  .trusts_renewer = kith_args_has(a, "trust-renewer")};
	if (got == KITH_EXIT_YES)
		got = kith_args_has(a, "file") ? to_file(&r) : by_cluster(&r);
	kith_confirm_fini(&r.confirm);
	kith_unlisted_fini(&r.unlisted);
	free(r.listed.all);
	free(r.sent);
	return got;
}

static enum kith_exit kith_cmd_renew(struct kith_cli *c, const struct kith_args *a)
{
	struct run r = {.c = c, .a = a};
	struct kith_authority_file authority;
	struct kith_signer signer = {.file = &authority, .only = &kith_signer_no_host};
	struct kith_authority_lock lock = {.path = NULL};
	enum kith_exit got = read_flags(&r);

	if (!kith_args_has(a, "install"))
		kith_args_ignore(c, a, "force", "renew without --install");
	if (kith_args_has(a, "file"))
		kith_args_ignore(c, a, "within", "renew --file");
	if (got == KITH_EXIT_YES && r.is_auto)
		return kith_renewer_each(c, a, renew_with);
	if (got == KITH_EXIT_YES)
		got = kith_admit_find_authority(c, a, &authority);
	/* Two renewals that start from the same certificate would lose the rights of one. */
	if (got == KITH_EXIT_YES)
		got = kith_admit_lock_file(c, authority.path, &lock);
	if (got == KITH_EXIT_YES)
		got = kith_signer_open(c, &signer, !kith_args_has(a, "file"));
	if (got == KITH_EXIT_YES)
		got = renew_with(c, a, &signer, 0);
	kith_signer_close(&signer);
	kith_authority_unlock(&lock);
	kith_authority_wipe(&authority);
	return got;
}

static enum kith_via via(const struct kith_args *a)
{
	return kith_args_has(a, "install") ? KITH_VIA_REFUSED : KITH_VIA_USED;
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
		"A renewer's certificate is signed again only if a signing log confirms it.\n"
		"Without --days, a present certificate that lasts longer keeps its date.\n"
		"--install writes the file to the path of --authority, if you give one.\n"
		"To have a member renew the others from a timer, with --auto:\n"
		"  kith authority renewer web-1 | ssh root@web-1 kith renew --install -\n"
		"For an unreachable or expired member, copy a file instead:\n"
		"  kith renew db-1 --file | ssh root@db-1 'systemctl stop kithd\n"
		"    kith join -; systemctl start kithd'",
	.example = "--all",
	.flags = kith_renew_flags,
	.operands_max = -1,
	.operands = KITH_OPERANDS_MEMBERS,
	.via = via,
	.run = kith_cmd_renew,
};
