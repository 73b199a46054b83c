/* SPDX-License-Identifier: ISC */
#include "unit/core/core_office.h"

#include <stdio.h>

void office_of_seed(struct office *o, const uint8_t seed[KITH_KEY_LEN])
{
	memcpy(o->seed, seed, KITH_KEY_LEN);
	assert_int_equal(kith_identity_public(o->seed, o->key, NULL), 0);
	kith_authority_id(o->id.b, o->key);
}

void office_init(struct office *o, uint8_t number)
{
	const uint8_t seed[KITH_KEY_LEN] = {number, 0xa0};

	office_of_seed(o, seed);
}

void root_of(const struct fix *f, struct office *o)
{
	office_of_seed(o, f->authority.sk); /* an Ed25519 secret key begins with its seed */
}

/* For names of this pattern, with all else. */
struct kith_vouching scope_of(const struct office *o, const char *name)
{
	struct kith_vouching v = {.flags = KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES, .rights = 0xff,
				  .until = LATER, .services = "*"};

	memcpy(v.key, o->key, sizeof(v.key));
	snprintf(v.name, sizeof(v.name), "%s", name);
	return v;
}

int vouch_as(struct fix *f, const struct office *by, const struct kith_vouching *v, uint32_t after_s)
{
	uint8_t bytes[KITH_VOUCHING_MAX];
	size_t len = sizeof(bytes);
	int r;

	assert_int_equal(kith_vouching_sign(v, (FIX_UNIX_S + (int64_t)after_s) * 1000, by->seed,
					    f->config.cluster, bytes, &len), 0);
	r = kith_node_vouch(f->n, f->now, (struct kith_bytes){bytes, len});
	fix_collect(f);
	return r;
}

int vouch(struct fix *f, const struct office *by, const struct office *whom, const char *name)
{
	const struct kith_vouching v = scope_of(whom, name);

	return vouch_as(f, by, &v, 0);
}

int retire_now(struct fix *f, const struct office *by, const struct office *whom,
		 const struct office *heir)
{
	uint8_t bytes[KITH_RETIREMENT_SIZE];
	size_t len;

	assert_int_equal(kith_retirement_sign(whom->key, heir != NULL ? heir->key : NULL, UINT32_MAX,
					      (int64_t)FIX_UNIX_S * 1000, by->seed, f->config.cluster,
					      bytes, &len),
			 0);
	return kith_node_revoke(f->n, f->now, (struct kith_bytes){bytes, len});
}

int retire(struct fix *f, const struct office *by, const struct office *whom,
		  const struct office *heir)
{
	const int r = retire_now(f, by, whom, heir);

	fix_run(f, heir != NULL ? KITH_HEIR_WAIT + KITH_SECOND : KITH_SECOND);
	return r;
}

int expel(struct fix *f, const struct office *by, const struct person *whom)
{
	uint8_t bytes[KITH_REVOCATION_SIZE];
	int r;

	assert_int_equal(kith_revocation_sign(&whom->id.mid, LATER, (int64_t)FIX_UNIX_S * 1000, by->seed,
					      f->config.cluster, bytes), 0);
	r = kith_node_revoke(f->n, f->now, (struct kith_bytes){bytes, sizeof(bytes)});
	fix_run(f, KITH_SECOND);
	return r;
}

/* Person i of that name, with a certificate of this authority. */
void certify(struct fix *f, const struct office *by, struct person *p, uint32_t i, const char *name)
{
	person_init(f, p, i);
	snprintf(p->c.name, sizeof(p->c.name), "%s", name);
	p->cert_len = sizeof(p->cert);
	assert_int_equal(kith_certificate_sign(&p->c, by->seed, f->config.cluster, p->cert, &p->cert_len),
			 0);
}

/* The same, whom another member tells of. */
struct kith_peer *admits(struct fix *f, const struct office *by, struct person *p, uint32_t i,
				const char *name)
{
	certify(f, by, p, i, name);
	return person_known(f, p);
}
