/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/signer.h"

#include "base/bytes.h"
#include "cli/admission/file/vouch.h"
#include "cli/admission/log/issued.h"
#include "cli/admission/signer/hubs.h"

#include <errno.h>
#include <stdlib.h>

const struct kith_admit kith_signer_no_host = {.name = NULL};

static enum kith_exit ask(struct kith_cli *c, const struct kith_mid *by, struct kith_reply *r)
{
	kith_reply_fini(r);
	return kith_ask_plain(c, "kith.authorities", "by", KITH_HEX(by), r);
}

static enum kith_exit add_revocations(struct kith_cli *c, struct kith_signer *s,
				      const struct kith_mid *by, const struct kith_reply *r)
{
	const struct kith_value list = kith_reply_get(r->root, "revocations");
	struct kith_reported *all = reallocarray(
		s->revocations, s->revocation_count + kith_value_count(list) + 1, sizeof(*all));
	struct kith_value_walk walk = kith_value_walk(list);
	struct kith_value item;

	if (all == NULL)
		return kith_cli_fail_errno(c, ENOMEM, NULL, "cannot list the revocations");
	s->revocations = all;
	while (kith_value_next(&walk, &item))
		if (kith_vouch_read_id(item, "id", &all[s->revocation_count].target))
			all[s->revocation_count++].by = *by;
	return KITH_EXIT_YES;
}

/* An answer has the revocations of one authority. Those of a retired authority do not count. */
static enum kith_exit read_revocations(struct kith_cli *c, struct kith_signer *s)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(s->known.root, "authorities"));
	struct kith_reply other = {.is_complete = false};
	struct kith_value item;
	struct kith_mid id;
	enum kith_exit got = add_revocations(c, s, &s->chain.own, &s->known);

	while (got == KITH_EXIT_YES && kith_value_next(&walk, &item)) {
		if (!kith_vouch_read_id(item, "id", &id) || kith_same_id(&id, &s->chain.own) ||
		    !kith_reply_bool(item, "revokes", false) ||
		    kith_reply_bool(item, "retired", false) ||
		    !(s->needs_all_revocations ||
		      kith_chain_is_above(&s->current, &id, &s->chain.own)))
			continue;
		got = ask(c, &id, &other);
		if (got == KITH_EXIT_YES)
			got = add_revocations(c, s, &id, &other);
	}
	kith_reply_fini(&other);
	return got;
}

static void take_later_scopes(struct kith_signer *s)
{
	for (unsigned i = 0; i < s->file->vouching_count; i++) {
		struct kith_delegation filed;
		const struct kith_delegation *listed =
			kith_delegation_read(&s->file->vouchings[i], &filed)
				? kith_chain_find(&s->current, &filed.by, &filed.id)
				: NULL;

		if (listed != NULL && kith_delegation_beats(&filed, listed))
			kith_chain_delegate(&s->current, &filed.by, &filed.scope);
	}
}

/* kithd lists no key that was retired before its first use, but has that key's revocation. */
static void retire_unlisted(struct kith_signer *s)
{
	for (struct kith_delegation *d = s->current.all; d < s->current.all + s->current.count; d++)
		d->is_retired |= !d->is_anchor && kith_vouch_find(&s->known, &d->id).tree == NULL &&
				 kith_signer_is_revoked(s, &d->id, &d->by);
}

/* The hubs only cause a warning, so kithd need not answer. A renewer gives no host a file. */
static void read_hubs(const struct kith_cli *c, struct kith_signer *s)
{
	struct kith_cli asking = *c;
	KITH_SCOPED_REPLY(r);

	if (s->file->cluster_key_count == 0 || !kith_signer_reaches_cluster(s))
		return;
	if (kith_ask_plain(&asking, "kith.hubs", NULL, NULL, &r) == KITH_EXIT_YES &&
	    kith_reply_bool(r.root, "is_partial", false))
		s->hubs = kith_signer_read_hubs(s, &r);
}

enum kith_exit kith_signer_need_kithd(struct kith_cli *c, const struct kith_signer *s)
{
	if (s->known.is_complete)
		return KITH_EXIT_YES;
	c->failure = s->silence;
	return c->failure.exit;
}

enum kith_exit kith_signer_ask(struct kith_cli *c, struct kith_signer *s, bool needs_kithd)
{
	struct kith_cli asking = *c;
	enum kith_exit got = kith_admit_authority_id(c, s->file, &s->chain.own);

	if (got == KITH_EXIT_YES && ask(&asking, &s->chain.own, &s->known) != KITH_EXIT_YES)
		kith_reply_fini(&s->known);
	s->silence = asking.failure;
	if (got == KITH_EXIT_YES)
		got = kith_chain_read(c, s->file, &s->known, &s->chain);
	if (got == KITH_EXIT_YES && needs_kithd)
		got = kith_signer_need_kithd(c, s);
	if (got != KITH_EXIT_YES)
		return got;
	s->current = s->chain;
	take_later_scopes(s);
	got = read_revocations(c, s);
	retire_unlisted(s);
	if (got == KITH_EXIT_YES)
		read_hubs(c, s);
	return got;
}

/* A pool cannot revoke, so its log, which can be very long, never has the pool's end. */
static bool needs_log(const struct kith_signer *s)
{
	if (s->only == &kith_signer_no_host && s->chain.is_pool)
		return false;
	return s->only == NULL || kith_issued_mentions(s->file, &s->chain.own, s->only);
}

enum kith_exit kith_signer_open(struct kith_cli *c, struct kith_signer *s, bool needs_kithd)
{
	const enum kith_exit got = kith_signer_ask(c, s, needs_kithd);

	return got == KITH_EXIT_YES && needs_log(s) ? kith_signed_read(c, s->file, &s->log) : got;
}

void kith_signer_close(struct kith_signer *s)
{
	kith_reply_fini(&s->known);
	kith_signed_fini(&s->log);
	free(s->revocations);
}

bool kith_signer_reaches_cluster(const struct kith_signer *s)
{
	for (size_t i = 0; i < s->chain.count; i++)
		if (kith_vouch_find(&s->known, &s->chain.all[i].id).tree != NULL)
			return true;
	return false;
}

int kith_signer_key_place(const struct kith_signer *s, const uint8_t key[KITH_KEY_LEN])
{
	struct kith_value_walk walk =
		kith_value_walk(kith_reply_get(s->known.root, "cluster_keys"));
	char id[KITH_KEY_ID_TEXT];
	struct kith_value item;
	struct kith_bytes listed;

	kith_key_id(key, id);
	for (int place = 0; kith_value_next(&walk, &item); place++)
		if (kith_value_text(item, &listed) && kith_bytes_are(listed, id))
			return place;
	return -1;
}

bool kith_signer_may_revoke(const struct kith_signer *s, const struct kith_mid *by,
			    const struct kith_mid *issuer)
{
	return kith_chain_is_above(&s->current, by, issuer) ||
	       !kith_chain_is_above(&s->current, NULL, by);
}

bool kith_signer_is_revoked(const struct kith_signer *s, const struct kith_mid *target,
			    const struct kith_mid *issuer)
{
	for (size_t i = 0; i < s->revocation_count; i++)
		if (kith_same_id(&s->revocations[i].target, target) &&
		    kith_signer_may_revoke(s, &s->revocations[i].by, issuer))
			return true;
	return false;
}

enum kith_exit kith_signer_check_name(struct kith_cli *c, const struct kith_signer *s,
				      const char *name, const struct kith_listed *m)
{
	const bool has_name = strcasecmp(m->cert.name, name) == 0;

	if (strcasecmp(m->id, name) == 0 ||
	    (has_name && !kith_chain_is_of_ticket(&s->chain, &m->cert)))
		return KITH_EXIT_YES;
	for (size_t i = 0; i < s->log.count; i++) {
		const struct kith_signed_entry *e = &s->log.all[i];

		if (e->signed_as != KITH_SIGNED_HOST || strcasecmp(e->cert.name, name) != 0 ||
		    kith_same_id(&e->id, &m->mid))
			continue;
		return kith_cli_fail(
			c, KITH_EXIT_NO, "not_found", "give the full id of the host that you mean",
			"the signing log has the name %s for %s, but it also %s %s (%s)", name,
			KITH_HEX(&e->id), has_name ? "names a ticket's host," : "begins the id of",
			m->cert.name, m->id);
	}
	return KITH_EXIT_YES;
}
