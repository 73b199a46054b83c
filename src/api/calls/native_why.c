/* SPDX-License-Identifier: ISC */
/* The row kith.why: what is held against a member, and what to make of it. */
#include "api/calls/native.h"

#include "api/state/diagnosis.h"
#include "api/state/expiry.h"
#include "api/state/returns.h"
#include "api/state/revoked.h"
#include "codec/when.h"

#include <string.h>

/* --- the evidence ---------------------------------------------------------------------------- */

static void write_path(struct kith_writer *w, uint8_t path)
{
	char nacks[] = "nack:0";

	kith_write_array(w);
	if (path & KITH_PATH_DIRECT)
		kith_write_text(w, "direct");
	if (path & KITH_PATH_NACK_MASK) {
		nacks[5] = (char)('0' + ((path & KITH_PATH_NACK_MASK) >> KITH_PATH_NACK_SHIFT));
		kith_write_text(w, nacks);
	}
	if (path & KITH_PATH_TCP_TIMEOUT)
		kith_write_text(w, "tcp_timeout");
	if (path & KITH_PATH_TCP_REFUSED)
		kith_write_text(w, "tcp_refused");
	if (path & KITH_PATH_TCP_ACCEPTED)
		kith_write_text(w, "tcp_accepted");
	kith_write_end(w);
}

static void write_why(struct kith_writer *w, const struct kith_why *why)
{
	static const char *const kinds[] = {
		[KITH_WHY_ROUND] = "round",
		[KITH_WHY_SUSPICION] = "suspicion",
		[KITH_WHY_STATUS] = "status",
		[KITH_WHY_ANSWER] = "answer",
		[KITH_WHY_RESTORED] = "restored",
		[KITH_WHY_VERDICT] = "verdict",
	};
	char when[KITH_WHEN_TEXT];

	kith_write_map(w);
	kith_write_key_text(w, "at", kith_when_rfc3339(why->unix_ms, when));
	kith_write_key_text(w, "kind", kinds[why->kind]);
	kith_write_key(w, "by");
	if (why->kind == KITH_WHY_SUSPICION || why->kind == KITH_WHY_VERDICT)
		kith_write_name_and_id(w, why->by_name, &why->by);
	else
		kith_write_null(w);
	kith_write_key_bool(w, "refusal", why->refusal);
	kith_write_key(w, "path");
	write_path(w, why->path);
	if (why->kind == KITH_WHY_STATUS) {
		kith_write_key_text(w, "from", kith_status_name(why->from));
	} else {
		kith_write_key_null(w, "from");
	}
	if (why->kind == KITH_WHY_STATUS || why->kind == KITH_WHY_RESTORED)
		kith_write_key_text(w, "to", kith_status_name(why->to));
	else
		kith_write_key_null(w, "to");
	kith_write_key_u64(w, "evidence", why->evidence);
	kith_write_key_u64(w, "need", why->need);
	kith_write_key_u64(w, "epoch", why->epoch);
	kith_write_key_u64(w, "seq", why->seq);
	kith_write_end(w);
}

static void write_return(struct kith_writer *w, const struct kith_return *back)
{
	if (back == NULL)
		return;
	kith_write_key_map(w, "returned");
	kith_write_key_text(w, "cause", back->cause);
	kith_write_key_text(w, "message", back->message);
	kith_write_end(w);
}

/* --- revoked members ------------------------------------------------------------------------- */

static void answer_revoked(struct kith_request *r, const struct kith_revoked_member *m)
{
	static const struct {
		const char *word, *text;
	} causes[] = {
		[KITH_REVOKED_MEMBER] = {"member", "it was revoked by authority "},
		[KITH_REVOKED_TICKET] = {"ticket", "it was revoked with its ticket "},
		[KITH_REVOKED_AUTHORITY] = {"authority", "it was revoked with its retired authority "},
		[KITH_REVOKED_SCOPE] = {"scope", "it is no longer inside the scope of its authority "},
	};
	struct kith_writer *w = &r->w;
	char message[128];
	struct kith_text t;

	kith_text_init(&t, message, sizeof(message));
	kith_text_str(&t, causes[m->cause].text);
	kith_text_hex(&t, m->authority.b, sizeof(m->authority.b));
	kith_reply_ok(r);
	kith_write_key_map(w, "member");
	kith_write_key_text(w, "name", m->name);
	kith_write_key_id(w, "id", &m->mid);
	kith_write_key_text(w, "state", kith_status_name(KITH_STATUS_LEFT));
	kith_write_key_when(r, "since", m->since);
	kith_write_key_age_ms(r, "state_age_ms", m->since);
	kith_write_end(w);
	kith_write_key_text(w, "verdict", "revoked");
	kith_write_key_text(w, "message", message);
	kith_write_key_text(w, "hint",
			    "to admit the host again: kith admit NAME with its former options, "
			    "then kith join FILE into an "
			    "empty state directory");
	kith_write_key_map(w, "revoked");
	kith_write_key_text(w, "cause", causes[m->cause].word);
	kith_write_key_id(w, "authority", &m->authority);
	kith_write_end(w);
	kith_write_key_array(w, "why");
	kith_write_end(w);
	kith_reply_end(r);
}

/* Returns false unless the name is that of a member that was dropped for its expired certificate. */
static bool answer_expired(struct kith_request *r)
{
	const struct kith_expired_member *x = kith_expired_by_name(r->s, kith_arg_text(r, "name"));
	const struct kith_diagnosis *d = kith_diagnose_expired();
	char hint[KITH_NAME_MAX + 128];
	struct kith_member m;
	struct kith_text t;

	if (x == NULL || kith_member_find(r->s, kith_arg_text(r, "name"), &m) != KITH_ENOTFOUND)
		return false;
	kith_text_init(&t, hint, sizeof(hint));
	kith_text_str(&t, "on the host with the authority file: kith renew ");
	kith_text_str(&t, x->name);
	kith_text_str(&t, " --file; a ticket's host needs a new ticket");
	kith_reply_ok(r);
	kith_write_key_map(&r->w, "member");
	kith_write_key_text(&r->w, "name", x->name);
	kith_write_key_id(&r->w, "id", &x->mid);
	kith_write_key_text(&r->w, "state", kith_status_name(KITH_STATUS_FAILED));
	kith_write_key_when(r, "since", x->dropped);
	kith_write_key_age_ms(r, "state_age_ms", x->dropped);
	kith_write_end(&r->w);
	kith_write_key_text(&r->w, "verdict", d->word);
	kith_write_key_text(&r->w, "message", d->text);
	kith_write_key_text(&r->w, "hint", hint);
	kith_write_key_array(&r->w, "why");
	kith_write_end(&r->w);
	kith_reply_end(r);
	return true;
}

void kith_native_why(struct kith_request *r)
{
	struct kith_revoked_member revoked;
	const uint32_t revoked_count = kith_revoked_find(r->s, kith_arg_text(r, "name"), &revoked);
	const struct kith_diagnosis *d;
	char hint[KITH_HINT_TEXT];
	struct kith_member m;
	struct kith_why why;
	uint32_t cursor = 0;

	if (revoked_count == 1)
		answer_revoked(r, &revoked);
	else if (revoked_count > 1)
		kith_reply_refuse(r, KITH_CALL_AMBIGUOUS,
				  "the ids of several revoked members begin with these digits",
				  "give the whole id");
	if (revoked_count > 0 || answer_expired(r) || !kith_native_find(r, "name", &m))
		return;
	d = kith_diagnose(r->s, &m);
	kith_reply_ok(r);
	kith_write_key(&r->w, "member");
	kith_write_member(r, &m, true);
	kith_write_key_text(&r->w, "verdict", d->word);
	kith_write_key_text(&r->w, "message", d->text);
	kith_write_key_text(&r->w, "hint", kith_diagnosis_hint(r->s, &m, d, hint));
	write_return(&r->w, kith_member_return(r->s->host.node, &m));
	kith_write_key_namesakes(r, &m);
	kith_write_key_array(&r->w, "why");
	while (kith_node_why(r->s->host.node, &m.mid, &cursor, &why))
		write_why(&r->w, &why);
	kith_write_end(&r->w);
	kith_reply_end(r);
}
