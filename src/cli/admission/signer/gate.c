/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/gate.h"

#include "base/cur.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/admission/file/admit_io.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/log/issued.h"
#include "cli/admission/signer/current_scope.h"
#include "cli/admission/signer/hubs.h"
#include "wire/vouching.h"

#include <time.h>

enum { DAY_S = 86400 };

/* --- the checks --- */

static bool is_ended_in_log(const struct kith_signer *s, const struct kith_mid *id)
{
	const struct kith_signed_entry *e = kith_signed_find(&s->log, id);

	return e != NULL && e->kind == KITH_SIGNED_ENDED;
}

static bool is_ended_in_cluster(const struct kith_signer *s, const struct kith_mid *id)
{
	return kith_reply_bool(kith_vouch_find(&s->known, id), "retired",
			       kith_signer_is_revoked(s, id, &s->current.own));
}

enum kith_exit kith_gate_check_retired(struct kith_cli *c, const struct kith_signer *s,
				       const struct kith_mid *id)
{
	const bool is_confirmed = is_ended_in_cluster(s, id);

	if (!is_confirmed && !is_ended_in_log(s, id))
		return KITH_EXIT_YES;
	return kith_cli_fail(
		c, KITH_EXIT_REFUSED, "retired",
		"use the file of its heir, which kith authority list names, or create one\n"
		"under a new name: kith authority vouch NAME, or pool NAME",
		"authority %s is retired permanently%s", KITH_HEX(id),
		is_confirmed ? ""
			     : ", according to the signing log\n"
			       "if that retirement failed, repeat its command to finish it");
}

/* A revocation that has expelled the host counts even if this signer could overrule it. */
enum kith_exit kith_gate_check_host(struct kith_cli *c, const struct kith_signer *s,
				    const struct kith_admit *m,
				    const struct kith_certificate *present)
{
	struct kith_mid id, issuer = s->current.own;
	bool is_revoked;

	kith_mid_make(&id, m->identity);
	is_revoked = is_ended_in_log(s, &id) || kith_signer_is_revoked(s, &id, &issuer);
	if (present != NULL) {
		memcpy(issuer.b, present->issuer, sizeof(issuer.b));
		is_revoked |= kith_signer_is_revoked(s, &id, &issuer);
	}
	if (!is_revoked)
		return KITH_EXIT_YES;
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "revoked",
			     "check the host; to admit it as a new member, stop its kithd and "
			     "empty its state directory",
			     "the host to be called %s has a revoked identity", m->name);
}

static enum kith_exit refuse_scope(struct kith_cli *c, const struct kith_signer *s,
				   const char *what)
{
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "outside_scope",
			     "get the current file from its parent authority, or stay within the "
			     "scope that kith authority list shows",
			     "%s has %s, so the cluster would refuse %s", s->file->path,
			     kith_chain_is_above(&s->current, NULL, &s->current.own)
				     ? "a scope or a parent that was narrowed"
				     : "a parent that is retired or may no longer delegate",
			     what);
}

enum kith_exit kith_gate_check_scope(struct kith_cli *c, const struct kith_signer *s,
				     const struct kith_certificate *cert)
{
	if (s->file->vouching_count == 0 || kith_chain_allows(&s->current, cert))
		return KITH_EXIT_YES;
	return refuse_scope(c, s, cert->name);
}

static enum kith_exit check_end(struct kith_cli *c, const struct kith_signer *s, uint32_t until_s)
{
	char date[KITH_DATE_TEXT];

	if ((int64_t)until_s > (int64_t)time(NULL))
		return KITH_EXIT_YES;
	return kith_cli_fail(
		c, KITH_EXIT_CONFIG, "outside_scope", "get a new file from its parent authority",
		"the delegation of %s ended on %s", s->file->path, kith_admit_date(until_s, date));
}

enum kith_exit kith_gate_refuse_keys(struct kith_cli *c, const struct kith_authority_file *f)
{
	char word[KITH_SHELL_WORD_MAX], hint[sizeof(word) + 200];

	snprintf(hint, sizeof(hint),
		 "finish the change of the key, or take the keys from a current authority file or "
		 "a\n"
		 "member's cluster.join: kith key copy FILE%s",
		 kith_shell_word(" --authority ", f->path, word));
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "outdated_key", hint,
			     "%s has other cluster keys than kithd", f->path);
}

/* A further key may also be the next one, which tickets can bring to their hosts first. */
enum kith_exit kith_gate_check_keys(struct kith_cli *c, const struct kith_signer *s)
{
	const struct kith_authority_file *f = s->file;
	char id[KITH_KEY_ID_TEXT];

	if (kith_value_count(kith_reply_get(s->known.root, "cluster_keys")) == 0 ||
	    !kith_signer_reaches_cluster(s))
		return KITH_EXIT_YES;
	for (int i = 1; i < f->cluster_key_count; i++) {
		kith_key_id(f->cluster_keys[i], id);
		if (kith_signer_key_place(s, f->cluster_keys[i]) < 0)
			kith_cli_say(c,
				     "warning: kithd does not accept the cluster key %s; if it is "
				     "a former key, drop it from %s",
				     id, f->path);
	}
	return kith_signer_key_place(s, f->cluster_keys[0]) < 0 ? kith_gate_refuse_keys(c, f)
								: KITH_EXIT_YES;
}

/* A file that gets the cluster key gets the signer's hubs too. */
static enum kith_exit check_new_file(struct kith_cli *c, const struct kith_signer *s)
{
	const enum kith_exit got = kith_gate_check_keys(c, s);

	if (got == KITH_EXIT_YES)
		kith_signer_warn_of_older_hubs(c, s);
	return got;
}

/* --- certificates --- */

static enum kith_exit sign_certificate(struct kith_cli *c,
				       const struct kith_authority_file *authority,
				       struct kith_certificate *cert, bool is_renewal,
				       unsigned long days, struct kith_idfile *f)
{
	struct kith_issued entry = {.what = is_renewal ? "renewed" : "admitted",
				    .name = cert->name,
				    .zone = cert->zone,
				    .services = cert->roles,
				    .until = cert->not_after,
				    .certificate = cert,
				    .days = days};
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	size_t len = sizeof(bytes);
	struct kith_identity key;
	struct kith_cid cid;
	enum kith_exit got = kith_admit_unlock(c, authority, &key);

	kith_cid_make(&cid, authority->cluster);
	if (got == KITH_EXIT_YES && kith_cert_sign(cert, &key, &cid, bytes, &len) != 0)
		got = kith_cli_fail(c, KITH_EXIT_USAGE, "usage", NULL,
				    "the name, zone or a service pattern has an invalid character: "
				    "use a-z, 0-9, '.' and '-'");
	kith_wipe(&key, sizeof(key));
	if (got == KITH_EXIT_YES)
		got = kith_admit_file(c, authority, (struct kith_bytes){bytes, len}, f);
	kith_mid_make(&entry.id, cert->identity);
	return got == KITH_EXIT_YES ? kith_issued_add(c, authority, &entry) : got;
}

/* Returns the lifetime that a renewal repeats, or 0 if it is unknown.
 * - A ticket's host has chosen its own serial, so a pool keeps only the time that is left.
 * - Taking a host out of a ticket or a pool admits it, since no pool renews it afterwards.
 * - A serial may be ahead merely to outrank another, and then only the log shows the lifetime. */
static int64_t former_life_s(const struct kith_signer *s, const struct kith_admit *m, int64_t now_s)
{
	const struct kith_certificate *old = m->former;
	const struct kith_signed_entry *logged;
	struct kith_mid id;

	if (old != NULL && s->chain.is_pool)
		return old->not_after - now_s;
	if (old != NULL && kith_chain_is_of_ticket(&s->chain, old))
		return (int64_t)KITH_ADMIT_DAYS_MAX * DAY_S;
	if (old != NULL && (int64_t)(old->serial / 1000) <= now_s + DAY_S)
		return old->not_after - (int64_t)(old->serial / 1000);
	kith_mid_make(&id, m->identity);
	logged = kith_signed_find(&s->log, &id);
	return logged != NULL ? logged->cert.not_after - (int64_t)(logged->cert.serial / 1000) : 0;
}

/* A renewal repeats the host's lifetime, so it neither shortens a long certificate nor turns a short
 * one into ten years. Its minimum is 370 to 400 days, by the host's key, so that hosts do not expire
 * together. A pool renews its hosts, so it gives that minimum to a new host too. No certificate may
 * outlast a revocation that is signed now. */
static void set_renewed_end(const struct kith_signer *s, const struct kith_admit *m,
			    struct kith_certificate *cert)
{
	const int64_t now_s = (int64_t)(kith_admit_unix_ms() / 1000);
	const int64_t max_s = (int64_t)KITH_ADMIT_DAYS_MAX * DAY_S;
	const int64_t min_s = (int64_t)KITH_ADMIT_DAYS * DAY_S -
			      kith_get_u32(m->identity) % (KITH_ADMIT_SPREAD_DAYS * DAY_S);
	const int64_t life_s = former_life_s(s, m, now_s);

	cert->not_after = (uint32_t)(now_s + (life_s < min_s   ? min_s
					      : life_s < max_s ? life_s
							       : max_s));
}

static enum kith_exit fit_certificate(struct kith_cli *c, const struct kith_signer *s,
				      struct kith_certificate *cert)
{
	enum kith_exit got = kith_vouch_narrow(c, s->file, cert);

	kith_current_scope_shorten(s, cert);
	memcpy(cert->issuer, s->current.own.b, sizeof(cert->issuer));
	if (got == KITH_EXIT_YES)
		got = check_end(c, s, cert->not_after);
	return got == KITH_EXIT_YES ? kith_gate_check_scope(c, s, cert) : got;
}

static unsigned long asked_days(const struct kith_admit *m)
{
	if (m->not_after != 0)
		return 0;
	return m->days != KITH_ADMIT_DAYS_ANY ? m->days : KITH_ADMIT_DAYS_MAX;
}

enum kith_exit kith_gate_certify(struct kith_cli *c, const struct kith_signer *s,
				 const struct kith_admit *m, bool gives_keys, struct kith_idfile *f)
{
	unsigned long days = asked_days(m);
	struct kith_certificate cert;
	enum kith_exit got = kith_admit_fill(c, m, &cert);

	if (got == KITH_EXIT_YES)
		got = kith_gate_check_retired(c, s, &s->current.own);
	if (got == KITH_EXIT_YES)
		got = kith_gate_check_host(c, s, m, NULL);
	if (m->days == KITH_ADMIT_DAYS_ANY && m->not_after == 0 &&
	    (m->is_renewal || s->chain.is_pool)) {
		set_renewed_end(s, m, &cert);
		days = 0;
	}
	if (got == KITH_EXIT_YES)
		got = fit_certificate(c, s, &cert);
	if (got == KITH_EXIT_YES && gives_keys)
		got = check_new_file(c, s);
	return got == KITH_EXIT_YES ? sign_certificate(c, s->file, &cert, m->is_renewal, days, f)
				    : got;
}

enum kith_exit kith_gate_certify_founder(struct kith_cli *c, const struct kith_authority_file *root,
					 const struct kith_admit *m, struct kith_idfile *f)
{
	struct kith_certificate cert;
	const enum kith_exit got = kith_admit_fill(c, m, &cert);

	return got == KITH_EXIT_YES ? sign_certificate(c, root, &cert, false, asked_days(m), f)
				    : got;
}

/* --- delegations and revocations --- */

/* Adds the owner and the signature to a record. */
static enum kith_exit sign_record(struct kith_cli *c, const struct kith_authority_file *authority,
				  uint8_t *record, size_t len)
{
	const size_t signed_len = len - KITH_RECORD_SIG;
	struct kith_identity key;
	struct kith_cid cid;
	const enum kith_exit got = kith_admit_unlock(c, authority, &key);

	if (got != KITH_EXIT_YES)
		return got;
	kith_cid_make(&cid, authority->cluster);
	kith_authority_id(record + 4, key.pk); /* the owner's place (wire/record.h) */
	kith_sign(&key, KITH_LABEL_RECORD, &cid, record, signed_len, record + signed_len);
	kith_wipe(&key, sizeof(key));
	return KITH_EXIT_YES;
}

static enum kith_exit sign_delegation(struct kith_cli *c,
				      const struct kith_authority_file *authority,
				      const struct kith_vouching *v, uint32_t above,
				      const char *renewer, struct kith_vouching_line *line)
{
	const uint32_t now = (uint32_t)time(NULL);
	struct kith_record_head h = {.kind = KITH_RECORD_VOUCH,
				     .seq = now > above ? now : above + 1,
				     .expires = v->until};
	struct kith_issued what = {.what = (v->flags & KITH_VOUCH_TICKET) != 0 ? "ticket"
									       : "vouched",
				   .name = v->name,
				   .zone = v->zone,
				   .services = v->services,
				   .until = v->until,
				   .delegation = line};
	uint8_t body[KITH_VOUCHING_MAX], record[KITH_RECORD_MAX];
	size_t len = sizeof(body);
	enum kith_exit got;

	if (kith_vouching_body_write(v, body, &len) != 0 ||
	    kith_record_write(&h, (struct kith_bytes){body, len}, record) != 0)
		return kith_cli_fail(
			c, KITH_EXIT_USAGE, "usage", NULL,
			"a pattern has an invalid character: use a-z, 0-9, '.', '-', '*' and "
			"'?'");
	got = sign_record(c, authority, record, h.len);
	memcpy(line->bytes, record, h.len);
	line->len = h.len;
	kith_authority_id(what.id.b, v->key);
	if (renewer != NULL) {
		what.what = "renewer";
		what.name = renewer;
	}
	return got == KITH_EXIT_YES ? kith_issued_add(c, authority, &what) : got;
}

/* Each heir lengthens the path of an inherited key, which that key's file does not show. */
static enum kith_exit refuse_delegation(struct kith_cli *c, const struct kith_signer *s,
					struct kith_vouching scope)
{
	const bool is_full = s->file->vouching_count == KITH_VOUCHINGS_MAX;

	if (!is_full && !kith_current_scope_fit(s, false, &scope))
		return refuse_scope(c, s, "these names, zones, rights or services");
	return kith_cli_fail(
		c, KITH_EXIT_REFUSED, is_full ? "too_deep" : "refused",
		"use an authority closer to the root, or the current heir; if those are retired,\n"
		"see REPLACING AN AUTHORITY in kith-recovery(7)",
		"the delegation chain is already at its limit of %d%s", KITH_VOUCHINGS_MAX,
		is_full ? "" : " through the heirs, or this key has lost --vouches");
}

/* A ticket's hosts choose their names, zones and dates from its scope, without asking a kithd. */
static void narrow_ticket(struct kith_cli *c, const struct kith_signer *s,
			  struct kith_vouching *ticket, const struct kith_vouching *fitted)
{
	const struct kith_limits limits = kith_limits_of_scope(fitted);
	char text[KITH_LIMITS_TEXT];
	kith_limit_set lost;

	ticket->hours = fitted->hours;
	lost = kith_limits_widened(limits, kith_limits_of_scope(ticket));
	if (lost != 0)
		fprintf(c->err,
			"kith: warning: %s is outdated, so the ticket gets the cluster's limits: "
			"%s\n"
			"      Get the current file from its parent authority.\n",
			s->file->path, kith_limits_text(limits, lost, text));
	*ticket = *fitted;
}

enum kith_exit kith_gate_delegate(struct kith_cli *c, const struct kith_signer *s,
				  const struct kith_grant *g, struct kith_idfile *f)
{
	const bool gives_keys = !g->is_inherited && g->scope->flags != 0; /* a renewer gets none */
	struct kith_vouching fitted = *g->scope;
	enum kith_exit got = kith_gate_check_retired(c, s, &s->current.own);
	bool fits;

	/* An existing key keeps its former names, which another parent may allow. */
	if (fitted.flags != KITH_VOUCH_TICKET)
		memcpy(fitted.name, "*", sizeof("*"));
	fits = g->is_inherited || kith_current_scope_fit(s, true, &fitted);
	if (got == KITH_EXIT_YES && (!fits || s->file->vouching_count == KITH_VOUCHINGS_MAX))
		got = refuse_delegation(c, s, fitted);
	if (got == KITH_EXIT_YES && !g->is_inherited)
		got = check_end(c, s, fitted.until);
	if (got == KITH_EXIT_YES && gives_keys)
		got = check_new_file(c, s);
	if (got == KITH_EXIT_YES)
		got = kith_admit_file(c, s->file, (struct kith_bytes){NULL, 0}, f);
	if (got != KITH_EXIT_YES)
		return got;
	if (!g->is_inherited && fitted.flags == KITH_VOUCH_TICKET)
		narrow_ticket(c, s, g->scope, &fitted);
	return sign_delegation(c, s->file, g->scope, g->former_s, g->renewer,
			       &f->vouchings[f->vouching_count++]);
}

/* Only kithd decides here, so that a failed retirement in the log can be repeated. */
static enum kith_exit check_revoker(struct kith_cli *c, const struct kith_signer *s)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(s->known.root, "authorities"));
	struct kith_value item;
	struct kith_mid id;

	while (kith_value_next(&walk, &item))
		if (kith_vouch_read_id(item, "id", &id) && kith_same_id(&id, &s->chain.own) &&
		    !kith_reply_bool(item, "retired", false) &&
		    kith_reply_bool(item, "revokes", true))
			return KITH_EXIT_YES;
	if (is_ended_in_cluster(s, &s->chain.own))
		return kith_gate_check_retired(c, s, &s->chain.own);
	return kith_cli_fail(c, KITH_EXIT_REFUSED, "refused",
			     "use the file of the authority above it; see kith authority list",
			     "%s: kithd accepts no revocation from authority %s", s->file->path,
			     KITH_HEX(&s->chain.own));
}

enum kith_exit kith_gate_revoke(struct kith_cli *c, const struct kith_signer *s, const char *action,
				const struct kith_revocation *what, uint32_t until_s,
				char hex[2 * KITH_REVOCATION_HEIR_LEN + 1])
{
	const struct kith_issued entry = {.what = action,
					  .name = "",
					  .zone = "",
					  .services = "",
					  .id = what->target,
					  .until = until_s};
	const bool repeats =
		kith_reply_bool(kith_vouch_find(&s->known, &what->target), "retired", false);
	uint8_t record[KITH_REVOCATION_HEIR_LEN] = {0};
	const size_t len =
		kith_revocation_write(&s->chain.own, what, (uint32_t)time(NULL), until_s, record);
	enum kith_exit got = repeats ? KITH_EXIT_YES : check_revoker(c, s);

	if (got == KITH_EXIT_YES)
		got = sign_record(c, s->file, record, len);
	kith_hex_write(record, len, hex);
	return got == KITH_EXIT_YES ? kith_issued_add(c, s->file, &entry) : got;
}
