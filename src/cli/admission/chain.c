/* SPDX-License-Identifier: ISC */
#include "cli/admission/chain.h"

#include "base/text.h"
#include "cli/admission/vouch.h"
#include "seal/scope.h"

/* --- questions ------------------------------------------------------------------------------- */

static struct kith_mid issuer_of(const struct kith_certificate *cert)
{
	struct kith_mid id;

	memcpy(id.b, cert->issuer, sizeof(id.b));
	return id;
}

static size_t position(const struct kith_chain *chain, const struct kith_mid *by,
		       const struct kith_mid *id)
{
	size_t i = 0;

	while (i < chain->count &&
	       !(kith_same_id(&chain->all[i].by, by) && kith_same_id(&chain->all[i].id, id)))
		i++;
	return i;
}

const struct kith_delegation *kith_chain_find(const struct kith_chain *chain,
					      const struct kith_mid *by, const struct kith_mid *id)
{
	const size_t i = position(chain, by, id);

	return i < chain->count ? &chain->all[i] : NULL;
}

/* An id is the hash of its key, so every entry for that id has the same key. */
static const uint8_t *key_of(const struct kith_chain *chain, const struct kith_mid *id)
{
	for (size_t i = 0; i < chain->count; i++)
		if (kith_same_id(&chain->all[i].id, id))
			return chain->all[i].scope.key;
	return NULL;
}

/* Marks the entries that lie on a valid path up from `id`, one level in each round, as the core
 * judges them. Returns whether `above` is among them, or an anchor if that is NULL. */
static bool climb(const struct kith_chain *chain, const struct kith_mid *id,
		  const struct kith_mid *above, const struct kith_certificate *cert)
{
	uint8_t level[KITH_CHAIN_MAX] = {0};

	for (int round = 1; round <= KITH_VOUCHINGS_MAX + 1; round++) {
		for (size_t i = 0; i < chain->count; i++) {
			const struct kith_delegation *d = &chain->all[i];
			const bool may_delegate = (d->scope.flags & KITH_VOUCH_VOUCHES) != 0;
			bool is_next = round == 1 && !d->is_retired && kith_same_id(&d->id, id);

			for (size_t k = 0; round > 1 && may_delegate && k < chain->count; k++)
				is_next |= level[k] == round - 1 &&
					   kith_same_id(&chain->all[k].by, &d->id) &&
					   (!d->is_retired ||
					    kith_same_id(&d->heir, &chain->all[k].id));
			if (!is_next || level[i] != 0 ||
			    (cert != NULL && !d->is_anchor &&
			     kith_scope_judge(&d->scope, cert) != KITH_SCOPE_NONE))
				continue;
			if (above != NULL ? kith_same_id(&d->id, above) : d->is_anchor)
				return true;
			level[i] = (uint8_t)round;
		}
	}
	return false;
}

bool kith_chain_is_above(const struct kith_chain *chain, const struct kith_mid *above,
			 const struct kith_mid *id)
{
	return climb(chain, id, above, NULL);
}

bool kith_chain_allows(const struct kith_chain *chain, const struct kith_certificate *cert)
{
	const struct kith_mid issuer = issuer_of(cert);

	return climb(chain, &issuer, NULL, cert);
}

bool kith_chain_is_own(const struct kith_chain *chain, const struct kith_certificate *cert)
{
	const struct kith_mid issuer = issuer_of(cert);
	const struct kith_delegation *d = kith_chain_find(chain, &chain->principal, &issuer);
	const uint8_t deputy_flags = chain->is_pool ? KITH_VOUCH_TICKET : 0;

	return kith_same_id(&issuer, &chain->principal) || kith_same_id(&issuer, &chain->own) ||
	       (d != NULL && d->scope.flags == deputy_flags && !d->is_retired);
}

bool kith_chain_is_of_ticket(const struct kith_chain *chain, const struct kith_certificate *cert)
{
	const struct kith_mid issuer = issuer_of(cert);

	for (size_t i = 0; i < chain->count; i++)
		if (kith_same_id(&chain->all[i].id, &issuer) &&
		    (chain->all[i].scope.flags & KITH_VOUCH_TICKET) != 0)
			return !kith_chain_is_own(chain, cert);
	return false;
}

bool kith_chain_is_orphaned(const struct kith_chain *chain, struct kith_reply *r)
{
	char id[KITH_ID_TEXT];

	kith_hex_write(chain->principal.b, sizeof(chain->principal.b), id);
	return kith_reply_bool(kith_vouch_find(r, id), "retired", true);
}

enum kith_exit kith_chain_verify(struct kith_cli *c, const struct kith_chain *chain,
				 const struct kith_listed *m)
{
	const struct kith_mid issuer = issuer_of(&m->cert);
	const uint8_t *key = key_of(chain, &issuer);

	if (key != NULL && kith_cert_verify(m->bytes, m->len, key, &chain->cid) != 0)
		return kith_cli_fail(
			c, KITH_EXIT_REFUSED, "unverified",
			"distrust the host behind this socket, and use another member's",
			"the certificate that kithd lists for %s has a false signature", m->id);
	if (kith_chain_allows(chain, &m->cert))
		return KITH_EXIT_YES;
	return kith_cli_fail(
		c, KITH_EXIT_CONFIG, "authority",
		"use the file of the authority that admitted the member, or admit it again: "
		"kith admit NAME --key KEY",
		"%s was admitted by authority %s, which this file does not trust to admit it",
		m->cert.name, m->issuer);
}

/* --- changes --------------------------------------------------------------------------------- */

void kith_chain_delegate(struct kith_chain *chain, const struct kith_mid *by,
			 const struct kith_vouching *scope)
{
	struct kith_mid id;
	size_t i;

	kith_authority_id(id.b, scope->key);
	i = position(chain, by, &id);
	if (i == chain->count && i < KITH_CHAIN_MAX)
		chain->all[chain->count++] = (struct kith_delegation){.id = id, .by = *by};
	if (i < chain->count)
		chain->all[i].scope = *scope;
}

/* Two retirements that name different heirs leave none. */
void kith_chain_retire(struct kith_chain *chain, const struct kith_revocation *what)
{
	for (size_t i = 0; i < chain->count; i++) {
		struct kith_delegation *d = &chain->all[i];

		if (!kith_same_id(&d->id, &what->target) ||
		    !(kith_same_id(&d->id, &chain->own) ||
		      kith_chain_is_above(chain, &chain->own, &d->by)))
			continue;
		if (!d->is_retired)
			d->heir = what->heir;
		else if (!kith_same_id(&d->heir, &what->heir))
			memset(&d->heir, 0, sizeof(d->heir));
		d->is_retired = true;
	}
}

/* Of two delegations the one that lasts longer counts, then the later. The log has no rights or
 * flags, so any later entry may be narrower. Its time can be a second after the signature's. */
static bool is_superseded(const struct kith_delegation *d, const struct kith_signed_entry *e)
{
	const uint64_t logged_s = e->cert.serial / 1000;

	if (e->cert.not_after != d->scope.until)
		return e->cert.not_after > d->scope.until;
	if (logged_s < d->signed_s || logged_s > d->signed_s + 1)
		return logged_s > d->signed_s;
	return strcmp(e->cert.zone, d->scope.zone) != 0 ||
	       strcmp(e->cert.roles, d->scope.services) != 0 ||
	       (e->kind == KITH_SIGNED_DELEGATION &&
		strncmp(e->cert.name, d->scope.name, sizeof(e->cert.name) - 1) != 0);
}

void kith_chain_apply_log(struct kith_chain *chain, const struct kith_signed *log,
			  const struct kith_mid *except)
{
	for (size_t i = 0; i < chain->count; i++) {
		struct kith_delegation *d = &chain->all[i];
		const struct kith_signed_entry *e = kith_signed_find(log, &d->id);

		if (e != NULL && e->kind == KITH_SIGNED_ENDED &&
		    (except == NULL || !kith_same_id(except, &d->id)))
			d->is_retired = true;
		d->is_outdated = e != NULL && e->kind != KITH_SIGNED_ENDED &&
				 kith_same_id(&d->by, &chain->own) && is_superseded(d, e);
	}
}

/* --- reading --------------------------------------------------------------------------------- */

static void add_anchor(struct kith_chain *chain, const uint8_t key[KITH_KEY_LEN])
{
	struct kith_delegation *d = &chain->all[chain->count++];

	*d = (struct kith_delegation){.is_anchor = true, .scope.flags = KITH_VOUCH_VOUCHES};
	memcpy(d->scope.key, key, KITH_KEY_LEN);
	kith_authority_id(d->id.b, key);
}

void kith_chain_add(struct kith_chain *chain, const struct kith_vouching_line *line)
{
	struct kith_record_head h;
	struct kith_vouching scope;
	const uint8_t *key;
	struct kith_mid id;

	if (!kith_vouch_read(line, &scope) || kith_record_read(line->bytes, line->len, &h) != 0)
		return;
	kith_authority_id(id.b, scope.key);
	key = key_of(chain, &h.owner);
	if (key != NULL && chain->count < KITH_CHAIN_MAX &&
	    kith_chain_find(chain, &h.owner, &id) == NULL &&
	    kith_verify(key, KITH_LABEL_RECORD, &chain->cid, line->bytes, h.len - KITH_RECORD_SIG,
			line->bytes + h.len - KITH_RECORD_SIG) == 0)
		chain->all[chain->count++] = (struct kith_delegation){
			.id = id, .by = h.owner, .scope = scope, .signed_s = h.seq};
}

/* kithd lists parents before their delegates. */
static void add_listed(struct kith_chain *chain, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "authorities"));
	struct kith_value item;

	while (kith_value_next(&walk, &item)) {
		const char *hex = kith_reply_text(r, item, "vouching", "");
		struct kith_vouching_line line = {.len = strlen(hex) / 2};

		if (line.len <= sizeof(line.bytes) && kith_hex_read(hex, line.bytes, line.len) == 0)
			kith_chain_add(chain, &line);
	}
}

/* kithd lists a delegation once for each path to it. It is retired only if all those paths are. */
static void read_retirement(struct kith_delegation *d, struct kith_reply *r)
{
	struct kith_value_walk walk = kith_value_walk(kith_reply_get(r->root, "authorities"));
	char id[KITH_ID_TEXT], by[KITH_ID_TEXT] = "";
	struct kith_value item;
	struct kith_mid heir;

	kith_hex_write(d->id.b, sizeof(d->id.b), id);
	if (!d->is_anchor)
		kith_hex_write(d->by.b, sizeof(d->by.b), by);
	while (kith_value_next(&walk, &item)) {
		if (strcmp(kith_reply_text(r, item, "id", ""), id) != 0 ||
		    strcmp(kith_reply_text(r, item, "by", ""), by) != 0)
			continue;
		d->is_retired = kith_reply_bool(item, "retired", false);
		if (!d->is_retired)
			return;
		if (kith_hex_read(kith_reply_text(r, item, "heir", ""), heir.b, sizeof(heir.b)) ==
		    0)
			d->heir = heir;
	}
}

/* Returns the heir of a retired authority, if the heir may delegate to this renewer; else NULL. */
static const struct kith_mid *heir_of(const struct kith_chain *chain, const struct kith_mid *id,
				      const struct kith_vouching *renewer)
{
	if (kith_chain_is_above(chain, NULL, id))
		return NULL;
	for (size_t i = 0; i < chain->count; i++) {
		const struct kith_delegation *d = &chain->all[i];
		const struct kith_delegation *heir = kith_chain_find(chain, id, &d->heir);

		if (kith_same_id(&d->id, id) && heir != NULL &&
		    (heir->scope.flags & KITH_VOUCH_VOUCHES) != 0 &&
		    kith_vouch_excess(&heir->scope, renewer) == NULL)
			return &heir->id;
	}
	return NULL;
}

/* A renewer takes its parent from its own file, since anybody can claim to be its parent. */
static void find_principal(struct kith_chain *chain, const struct kith_authority_file *file)
{
	struct kith_vouching scope = kith_vouch_own_scope(file);
	const struct kith_vouching_line *line;
	const struct kith_mid *heir;
	struct kith_record_head h;

	chain->principal = chain->own;
	if (!kith_vouch_is_renewer_file(file))
		return;
	line = &file->vouchings[file->vouching_count - 1];
	if (kith_record_read(line->bytes, line->len, &h) == 0)
		chain->principal = h.owner;
	scope.rights = 0;
	for (int i = 0;
	     i < KITH_VOUCHINGS_MAX && (heir = heir_of(chain, &chain->principal, &scope)) != NULL;
	     i++)
		chain->principal = *heir;
}

/* Hosts may be configured with an heir that the file does not know, and accept an authority whose
 * path to the file's anchors is retired. The file's own key and its parent's need no proof. */
static void anchor_if_accepted(struct kith_chain *chain, struct kith_reply *r,
			       const struct kith_mid *id)
{
	const uint8_t *key = key_of(chain, id);
	char text[KITH_ID_TEXT];

	kith_hex_write(id->b, sizeof(id->b), text);
	if (key != NULL && chain->count < KITH_CHAIN_MAX && !kith_chain_is_above(chain, NULL, id) &&
	    !kith_reply_bool(kith_vouch_find(r, text), "retired", true))
		add_anchor(chain, key);
}

enum kith_exit kith_chain_read(struct kith_cli *c, const struct kith_authority_file *file,
			       struct kith_reply *r, struct kith_chain *chain)
{
	uint8_t key[KITH_KEY_LEN];
	const enum kith_exit got = kith_admit_public_key(c, file, key);

	if (got != KITH_EXIT_YES)
		return got;
	kith_cid_make(&chain->cid, file->cluster);
	kith_authority_id(chain->own.b, key);
	chain->is_pool = kith_vouch_is_pool_file(file);
	chain->count = 0;
	for (size_t i = 0; i < file->anchor_count; i++)
		add_anchor(chain, file->anchors[i]);
	if (file->anchor_count == 0)
		add_anchor(chain, key);
	/* kithd's version of a delegation comes first, since the file's may be outdated. */
	add_listed(chain, r);
	for (unsigned i = 0; i < file->vouching_count; i++) {
		kith_chain_add(chain, &file->vouchings[i]);
		add_listed(chain, r);
	}
	for (size_t i = 0; i < chain->count; i++)
		read_retirement(&chain->all[i], r);
	find_principal(chain, file);
	anchor_if_accepted(chain, r, &chain->principal);
	anchor_if_accepted(chain, r, &chain->own);
	return KITH_EXIT_YES;
}
