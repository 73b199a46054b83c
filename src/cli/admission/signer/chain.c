/* SPDX-License-Identifier: ISC */
#include "cli/admission/signer/chain.h"

#include "base/text.h"
#include "cli/admission/file/vouch.h"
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

bool kith_delegation_beats(const struct kith_delegation *a, const struct kith_delegation *b)
{
	return a->scope.until != b->scope.until ? a->scope.until > b->scope.until
						: a->signed_s > b->signed_s;
}

bool kith_delegation_is_renewer_of(const struct kith_delegation *d, const struct kith_mid *parent)
{
	return d->scope.flags == 0 && kith_same_id(&d->by, parent);
}

/* As in the core, a retired authority carries only its heir. */
static bool carries(const struct kith_delegation *d, const struct kith_chain_path *below)
{
	if (below->count == 0)
		return !d->is_retired;
	return (d->scope.flags & KITH_VOUCH_VOUCHES) != 0 &&
	       (!d->is_retired || kith_same_id(&d->heir, &below->all[below->count - 1]->id));
}

static bool climb(const struct kith_chain *chain, const struct kith_mid *id,
		  const struct kith_chain_path *below, kith_chain_path_f visit, void *ctx)
{
	for (size_t i = 0; i < chain->count && below->count <= KITH_VOUCHINGS_MAX; i++) {
		const struct kith_delegation *d = &chain->all[i];
		struct kith_chain_path path = *below;

		path.all[path.count++] = d;
		if (kith_same_id(&d->id, id) && carries(d, below) &&
		    (visit(ctx, &path) ||
		     (!d->is_anchor && climb(chain, &d->by, &path, visit, ctx))))
			return true;
	}
	return false;
}

bool kith_chain_walk(const struct kith_chain *chain, const struct kith_mid *id,
		     kith_chain_path_f visit, void *ctx)
{
	return climb(chain, id, &(struct kith_chain_path){.count = 0}, visit, ctx);
}

static bool ends_at(void *ctx, const struct kith_chain_path *path)
{
	const struct kith_mid *const *above = ctx;
	const struct kith_delegation *top = path->all[path->count - 1];

	return *above != NULL ? kith_same_id(&top->id, *above) : top->is_anchor;
}

bool kith_chain_path_allows(const struct kith_chain_path *path, const struct kith_certificate *cert)
{
	for (size_t i = 0; i + 1 < path->count; i++)
		if (kith_scope_judge(&path->all[i]->scope, cert) != KITH_SCOPE_NONE)
			return false;
	return path->all[path->count - 1]->is_anchor;
}

static bool allows(void *cert, const struct kith_chain_path *path)
{
	return kith_chain_path_allows(path, *(const struct kith_certificate **)cert);
}

bool kith_chain_is_above(const struct kith_chain *chain, const struct kith_mid *above,
			 const struct kith_mid *id)
{
	return kith_chain_walk(chain, id, ends_at, &above);
}

bool kith_chain_allows(const struct kith_chain *chain, const struct kith_certificate *cert)
{
	const struct kith_mid issuer = issuer_of(cert);

	return kith_chain_walk(chain, &issuer, allows, &cert);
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

/* An older log has no rights or flags, so any later entry may be narrower. The time of an entry can
 * be a second after the signature's. */
static bool is_superseded(const struct kith_delegation *d, const struct kith_signed_entry *e)
{
	const struct kith_delegation logged = {.scope.until = e->cert.not_after,
					       .signed_s = e->cert.serial / 1000};

	if (logged.scope.until != d->scope.until || logged.signed_s < d->signed_s ||
	    logged.signed_s > d->signed_s + 1)
		return kith_delegation_beats(&logged, d);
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

bool kith_delegation_read(const struct kith_vouching_line *line, struct kith_delegation *d)
{
	struct kith_record_head h;

	*d = (struct kith_delegation){.signed_s = 0};
	if (!kith_vouch_read(line, &d->scope) ||
	    kith_record_read(line->bytes, line->len, &h) != 0 || h.len != line->len)
		return false;
	kith_authority_id(d->id.b, d->scope.key);
	d->by = h.owner;
	d->signed_s = h.seq;
	return true;
}

void kith_chain_add(struct kith_chain *chain, const struct kith_vouching_line *line)
{
	struct kith_delegation d;
	const uint8_t *key = kith_delegation_read(line, &d) ? key_of(chain, &d.by) : NULL;

	if (key != NULL && chain->count < KITH_CHAIN_MAX &&
	    kith_chain_find(chain, &d.by, &d.id) == NULL &&
	    kith_verify(key, KITH_LABEL_RECORD, &chain->cid, line->bytes,
			line->len - KITH_RECORD_SIG,
			line->bytes + line->len - KITH_RECORD_SIG) == 0)
		chain->all[chain->count++] = d;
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
	struct kith_mid id, by, heir;
	struct kith_value item;

	while (kith_value_next(&walk, &item)) {
		if (!kith_vouch_read_id(item, "id", &id) || !kith_same_id(&id, &d->id))
			continue;
		(void)kith_vouch_read_id(item, "by", &by); /* an anchor has zeros */
		if (!kith_same_id(&by, &d->by))
			continue;
		d->is_retired = kith_reply_bool(item, "retired", false);
		if (!d->is_retired)
			return;
		if (kith_vouch_read_id(item, "heir", &heir))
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

	if (key != NULL && chain->count < KITH_CHAIN_MAX && !kith_chain_is_above(chain, NULL, id) &&
	    kith_vouch_is_accepted(r, id))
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

bool kith_chain_is_first_or_heir(const struct kith_chain *chain, struct kith_mid id)
{
	for (size_t depth = 0; depth <= KITH_VOUCHINGS_MAX; depth++) {
		const struct kith_mid heir = id;

		for (const struct kith_delegation *d = chain->all; d < chain->all + chain->count;
		     d++) {
			if (d->is_anchor && kith_same_id(&d->id, &heir))
				return true;
			if (kith_same_id(&d->heir, &heir))
				id = d->id;
		}
	}
	return false;
}
