/* SPDX-License-Identifier: ISC */
/* The calls of <kith/trust.h>: signing and reading, and the lists of a node's authority records. */
#include "base/text.h"
#include "core/node/node.h"
#include "seal/certificate.h"
#include "wire/vouching.h"
#include <string.h>

int kith_identity_public(const uint8_t seed[KITH_KEY_LEN], uint8_t public_key[KITH_KEY_LEN],
			 struct kith_mid *mid)
{
	struct kith_identity id;
	int r;

	if (seed == NULL)
		return KITH_EINVAL;
	r = kith_seal_init();
	if (r == 0)
		r = kith_identity_init(&id, seed);
	if (r != 0)
		return r;
	if (public_key != NULL)
		memcpy(public_key, id.pk, sizeof(id.pk));
	if (mid != NULL)
		*mid = id.mid;
	kith_wipe(&id, sizeof(id));
	return 0;
}

int kith_certificate_sign(struct kith_certificate *c, const uint8_t authority_seed[KITH_KEY_LEN],
			  const char *cluster, uint8_t *out, size_t *out_len)
{
	struct kith_identity authority;
	struct kith_cid cid;
	int r;

	if (c == NULL || authority_seed == NULL || out == NULL || out_len == NULL ||
	    cluster == NULL || !kith_name_is_valid(cluster, KITH_CLUSTER_NAME_MAX))
		return KITH_EINVAL;
	r = kith_seal_init();
	if (r == 0)
		r = kith_identity_init(&authority, authority_seed);
	if (r != 0)
		return r;
	kith_cid_make(&cid, cluster);
	r = kith_cert_sign(c, &authority, &cid, out, out_len);
	kith_wipe(&authority, sizeof(authority));
	return r;
}

/* Signs a record of the authority, all but whose signature is there. */
static int sign(uint8_t *record, size_t len, const uint8_t authority_seed[KITH_KEY_LEN],
		const char *cluster)
{
	const size_t signed_len = len - KITH_RECORD_SIG;
	struct kith_identity authority;
	struct kith_cid cid;
	struct kith_mid id;
	int r = kith_seal_init();

	if (r == 0)
		r = kith_identity_init(&authority, authority_seed);
	if (r != 0)
		return r;
	kith_cid_make(&cid, cluster);
	kith_authority_id(id.b, authority.pk);
	memcpy(record + 4, id.b, sizeof(id.b)); /* its owner (wire/record.h) */
	kith_sign(&authority, KITH_LABEL_RECORD, &cid, record, signed_len, record + signed_len);
	kith_wipe(&authority, sizeof(authority));
	return 0;
}

static bool can_sign(const uint8_t *authority_seed, int64_t unix_ms, const char *cluster)
{
	return authority_seed != NULL && unix_ms >= 0 && cluster != NULL &&
	       kith_name_is_valid(cluster, KITH_CLUSTER_NAME_MAX);
}

int kith_revocation_sign(const struct kith_mid *target, uint32_t until, int64_t unix_ms,
			 const uint8_t authority_seed[KITH_KEY_LEN], const char *cluster,
			 uint8_t out[KITH_REVOCATION_SIZE])
{
	struct kith_revocation r = {.heir = {{0}}};
	uint8_t record[KITH_REVOCATION_HEIR_LEN];
	const struct kith_mid nobody = {{0}};
	size_t len;
	int error;

	static_assert((int)KITH_REVOCATION_SIZE == (int)KITH_REVOCATION_LEN, "the record as it is");
	if (target == NULL || out == NULL || !can_sign(authority_seed, unix_ms, cluster))
		return KITH_EINVAL;
	r.target = *target;
	len = kith_revocation_write(&nobody, &r, (uint32_t)(unix_ms / 1000), until, record);
	error = sign(record, len, authority_seed, cluster);
	if (error == 0)
		memcpy(out, record, KITH_REVOCATION_SIZE);
	return error;
}

int kith_revocation_read(const uint8_t *bytes, size_t len, struct kith_mid *target)
{
	struct kith_record_head h;
	struct kith_revocation r;
	int error;

	if (bytes == NULL || target == NULL)
		return KITH_EINVAL;
	if (kith_record_read(bytes, len, &h) != 0 || h.kind != KITH_RECORD_REVOKE)
		return KITH_EMALFORMED;
	error = kith_revocation_body_read(kith_record_body(bytes, &h), &r);
	if (error == 0)
		*target = r.target;
	return error;
}

int kith_retirement_sign(const uint8_t key[KITH_KEY_LEN], const uint8_t heir[KITH_KEY_LEN], uint32_t until,
			 int64_t unix_ms, const uint8_t authority_seed[KITH_KEY_LEN], const char *cluster,
			 uint8_t out[KITH_RETIREMENT_SIZE], size_t *out_len)
{
	struct kith_revocation r = {.heir = {{0}}};
	const struct kith_mid nobody = {{0}};
	uint8_t record[KITH_REVOCATION_HEIR_LEN];
	size_t len;
	int error;

	static_assert((int)KITH_RETIREMENT_SIZE == (int)KITH_REVOCATION_HEIR_LEN, "the longer one");
	if (key == NULL || out == NULL || out_len == NULL || !can_sign(authority_seed, unix_ms, cluster))
		return KITH_EINVAL;
	kith_authority_id(r.target.b, key);
	if (heir != NULL)
		kith_authority_id(r.heir.b, heir);
	len = kith_revocation_write(&nobody, &r, (uint32_t)(unix_ms / 1000), until, record);
	error = sign(record, len, authority_seed, cluster);
	if (error != 0)
		return error;
	memcpy(out, record, len);
	*out_len = len;
	return 0;
}

int kith_vouching_sign(const struct kith_vouching *v, int64_t unix_ms,
		       const uint8_t authority_seed[KITH_KEY_LEN], const char *cluster, uint8_t *out,
		       size_t *out_len)
{
	struct kith_record_head h = {.kind = KITH_RECORD_VOUCH};
	uint8_t body[KITH_VOUCHING_MAX], record[KITH_RECORD_MAX];
	size_t len = sizeof(body);
	int r;

	if (v == NULL || out == NULL || out_len == NULL || !can_sign(authority_seed, unix_ms, cluster))
		return KITH_EINVAL;
	h.seq = (uint32_t)(unix_ms / 1000);
	h.expires = v->until;
	r = kith_vouching_body_write(v, body, &len);
	if (r == 0)
		r = kith_record_write(&h, (struct kith_bytes){body, len}, record);
	if (r == 0 && h.len > *out_len)
		r = KITH_EINVAL;
	if (r == 0)
		r = sign(record, h.len, authority_seed, cluster);
	if (r != 0)
		return r;
	memcpy(out, record, h.len);
	*out_len = h.len;
	return 0;
}

int kith_vouching_read(const uint8_t *bytes, size_t len, struct kith_vouching *v, uint8_t by[16])
{
	struct kith_vouching got;
	struct kith_record_head h;

	if (bytes == NULL || v == NULL)
		return KITH_EINVAL;
	if (kith_record_read(bytes, len, &h) != 0 || h.kind != KITH_RECORD_VOUCH)
		return KITH_EMALFORMED;
	got.until = h.expires;
	if (kith_vouching_body_read(kith_record_body(bytes, &h), &got) != 0)
		return KITH_EMALFORMED;
	*v = got;
	if (by != NULL)
		memcpy(by, h.owner.b, sizeof(h.owner.b));
	return 0;
}

int kith_certificate_read(const uint8_t *bytes, size_t len, struct kith_certificate *c)
{
	return bytes == NULL || c == NULL ? KITH_EINVAL : kith_cert_read(bytes, len, c);
}

int kith_certificate_verify(const uint8_t *bytes, size_t len, const uint8_t authority[KITH_KEY_LEN],
			    const char *cluster, struct kith_certificate *c)
{
	struct kith_certificate read;
	struct kith_cid cid;
	uint8_t id[16];
	int r;

	if (bytes == NULL || authority == NULL || c == NULL || cluster == NULL ||
	    !kith_name_is_valid(cluster, KITH_CLUSTER_NAME_MAX))
		return KITH_EINVAL;
	r = kith_seal_init();
	if (r == 0)
		r = kith_cert_read(bytes, len, &read);
	if (r != 0)
		return r;
	kith_cid_make(&cid, cluster);
	kith_authority_id(id, authority);
	if (memcmp(id, read.issuer, sizeof(id)) != 0)
		return KITH_ECERT;
	r = kith_cert_verify(bytes, len, authority, &cid);
	if (r == 0)
		*c = read;
	return r;
}

int kith_node_authorities(const struct kith_node *n, uint32_t *cursor, struct kith_authority *a)
{
	if (*cursor >= n->trust->count)
		return 0;
	*a = n->trust->table[*cursor].is;
	a->members = kith_peers_of_issuer(n, &n->trust->table[(*cursor)++]);
	return 1;
}

int kith_node_revocations(const struct kith_node *n, uint32_t *cursor, struct kith_revoked *r)
{
	const uint32_t at = n->words->vouchings + *cursor;
	const struct kith_authority_record *w = &n->words->table[at];

	if (at >= n->words->count)
		return 0;
	(*cursor)++;
	r->target = w->key.target;
	memcpy(r->by, w->key.by.b, sizeof(r->by));
	r->until = w->until;
	return 1;
}

uint64_t kith_node_trust_digest(const struct kith_node *n)
{
	return n->words->sum;
}

size_t kith_node_delegations(const struct kith_node *n, struct kith_bytes out[KITH_VOUCHINGS_MAX])
{
	return kith_trust_delegations(n, out);
}
