/* SPDX-License-Identifier: ISC */
#include "sim/world/authorities.h"

#include "base/glob.h"
#include "sim/world/process.h"
#include "sim/world/report.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VOUCHED_S (400u * 86400u)

static struct cluster_authority *add(struct cluster *c, const char *name)
{
	struct cluster_authority *a;

	CLUSTER_CHECK(c, c->authority_count < CLUSTER_AUTHORITIES_MAX, "too many authorities");
	c->authorities = realloc(c->authorities, (c->authority_count + 1) * sizeof(*c->authorities));
	assert(c->authorities != NULL);
	a = &c->authorities[c->authority_count++];
	memset(a, 0, sizeof(*a));
	a->again = CLUSTER_ANY;
	snprintf(a->name, sizeof(a->name), "%s", name);
	return a;
}

void cluster_authorities_init(struct cluster *c)
{
	struct cluster_authority *root = add(c, "root");

	memcpy(root->seed, c->authority_seed, sizeof(root->seed));
	memcpy(root->key, c->authority, sizeof(root->key));
}

uint32_t cluster_delegate(struct cluster *c, const char *name, const char *names, uint32_t under,
			  uint8_t flags)
{
	struct kith_vouching v = {.flags = flags, .rights = 0xff,
				  .until = (uint32_t)(CLUSTER_UNIX_MS / 1000) + VOUCHED_S, .services = "*"};
	struct cluster_authority *a = add(c, name);
	int err;

	a->under = under;
	a->is_ticket = (flags & KITH_VOUCH_TICKET) != 0;
	world_fill(&c->world, a->seed, sizeof(a->seed));
	err = kith_identity_public(a->seed, a->key, NULL);
	memcpy(v.key, a->key, sizeof(v.key));
	snprintf(v.name, sizeof(v.name), "%s", names);
	a->vouching_len = sizeof(a->vouching);
	if (err == 0)
		err = kith_vouching_sign(&v, CLUSTER_UNIX_MS, c->authorities[under].seed, c->cluster_name,
					 a->vouching, &a->vouching_len);
	CLUSTER_CHECK(c, err == 0, "kith_vouching_sign: %s", kith_strerror(err));
	return c->authority_count - 1;
}

uint32_t cluster_authority_add(struct cluster *c, const char *name, const char *names, uint32_t under)
{
	return cluster_delegate(c, name, names, under, KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES);
}

uint32_t cluster_ticket_add(struct cluster *c, const char *name, const char *names)
{
	return cluster_delegate(c, name, names, CLUSTER_ROOT, KITH_VOUCH_TICKET);
}

uint32_t cluster_authority_find(const struct cluster *c, const char *name)
{
	uint32_t i;

	for (i = 0; i < c->authority_count; i++)
		if (strcmp(c->authorities[i].name, name) == 0)
			return i;
	return CLUSTER_ANY;
}

void cluster_admit(struct cluster *c, uint32_t i, uint32_t authority)
{
	struct cluster_node *n = &c->nodes[i];
	struct kith_certificate cert;
	int err;

	assert(n->starts == 0);
	err = kith_certificate_read(n->certificate, n->certificate_len, &cert);
	n->certificate_len = sizeof(n->certificate);
	if (err == 0)
		err = kith_certificate_sign(&cert, c->authorities[authority].seed, c->cluster_name,
					    n->certificate, &n->certificate_len);
	CLUSTER_CHECK(c, err == 0, "kith_certificate_sign: %s", kith_strerror(err));
	n->issuer = authority;
}

void cluster_vouchings(struct cluster *c, uint32_t i, struct kith_config *cfg)
{
	uint32_t at, depth = 0;

	for (at = c->nodes[i].issuer; at != CLUSTER_ROOT; at = c->authorities[at].under)
		depth++;
	cfg->vouching_count = (uint8_t)depth;
	for (at = c->nodes[i].issuer; at != CLUSTER_ROOT; at = c->authorities[at].under)
		cfg->vouchings[--depth] =
			(struct kith_bytes){c->authorities[at].vouching, c->authorities[at].vouching_len};
}

/* --- what they say, and what has to come of it -------------------------------------------------- */

/* Whether `by` is `at`, or vouches for it, or for who does. */
static bool is_above(const struct cluster *c, uint32_t at, uint32_t by)
{
	const struct cluster_authority *a = &c->authorities[at];

	if (at == by || at == CLUSTER_ROOT)
		return at == by;
	return is_above(c, a->under, by) || (a->again != CLUSTER_ANY && is_above(c, a->again, by));
}

static bool has_a_say(const struct cluster *c, uint32_t at, uint32_t by)
{
	return !c->authorities[by].is_retired && !c->authorities[by].is_ticket && is_above(c, at, by);
}

static struct kith_vouching scope_of(const struct cluster *c, uint32_t at)
{
	const struct cluster_authority *a = &c->authorities[at];
	struct kith_vouching v = {.flags = KITH_VOUCH_VOUCHES, .name = "*"};

	(void)kith_vouching_read(a->vouching, a->vouching_len, &v, NULL); /* the root has none */
	return v;
}

bool cluster_may_replace(const struct cluster *c, uint32_t by, uint32_t who)
{
	const struct cluster_node *n = &c->nodes[who];
	const struct kith_bytes name = {(const uint8_t *)n->name, strlen(n->name)};
	const uint32_t principal =
		scope_of(c, n->issuer).flags == 0 ? c->authorities[n->issuer].under : n->issuer;

	if (is_above(c, n->issuer, by))
		return scope_of(c, by).flags != KITH_VOUCH_TICKET;
	for (uint32_t at = by; at != CLUSTER_ROOT; at = c->authorities[at].under) {
		const uint32_t parent = c->authorities[at].under;
		const struct kith_vouching v = scope_of(c, at), above = scope_of(c, parent);
		const bool is_successor =
			c->authorities[parent].heir == at ||
			((v.flags & KITH_VOUCH_POOL) == KITH_VOUCH_VOUCHES &&
			 kith_globs_cover(v.name, above.name));

		if (v.flags == 0 ? !kith_globs_match(v.name, name) : !is_successor)
			return false;
		if (parent == principal)
			return true;
	}
	return false;
}

static bool is_carried_by(const struct cluster *c, uint32_t by, uint32_t at);

/* Whether some path leads to it on which all that is retired has the next one as its heir. */
static bool is_carried(const struct cluster *c, uint32_t at)
{
	const struct cluster_authority *a = &c->authorities[at];

	return at == CLUSTER_ROOT || is_carried_by(c, a->under, at) ||
	       (a->again != CLUSTER_ANY && is_carried_by(c, a->again, at));
}

static bool is_carried_by(const struct cluster *c, uint32_t by, uint32_t at)
{
	const struct cluster_authority *above = &c->authorities[by];

	return (!above->is_retired || above->heir == at) && is_carried(c, by);
}

/* Whether what it signs still counts. */
static bool stands(const struct cluster *c, uint32_t authority)
{
	return !c->authorities[authority].is_retired && is_carried(c, authority);
}

int cluster_vouch(struct cluster *c, uint32_t i, uint32_t authority, uint32_t by)
{
	struct cluster_authority *a = &c->authorities[authority];
	uint8_t bytes[KITH_VOUCHING_MAX];
	size_t len = a->vouching_len;
	struct kith_vouching v;
	int err = 0;

	memcpy(bytes, a->vouching, len);
	if (by != a->under) {
		CLUSTER_CHECK(c, !is_above(c, by, authority),
			      "circular delegation: %s already delegates to that authority", a->name);
		a->again = by;
		len = sizeof(bytes);
		err = kith_vouching_read(a->vouching, a->vouching_len, &v, NULL);
		if (err == 0)
			err = kith_vouching_sign(&v, process_wall_clock(&c->nodes[i]),
						 c->authorities[by].seed, c->cluster_name, bytes, &len);
	}
	if (err == 0)
		err = kith_node_vouch(c->nodes[i].node, cluster_clock(c, i),
				      (struct kith_bytes){bytes, len});
	process_tick(&c->nodes[i]);
	return err;
}

int cluster_revoke_by(struct cluster *c, uint32_t i, uint32_t who, uint32_t by)
{
	const uint32_t until = (uint32_t)(CLUSTER_UNIX_MS / 1000) + VOUCHED_S;
	uint8_t bytes[KITH_REVOCATION_SIZE];
	int err = kith_revocation_sign(&c->nodes[who].mid, until, process_wall_clock(&c->nodes[i]),
				       c->authorities[by].seed, c->cluster_name, bytes);

	c->nodes[who].is_revoked |= has_a_say(c, c->nodes[who].issuer, by);
	if (err == 0)
		err = kith_node_revoke(c->nodes[i].node, cluster_clock(c, i),
				       (struct kith_bytes){bytes, sizeof(bytes)});
	process_tick(&c->nodes[i]);
	return err;
}

int cluster_retire(struct cluster *c, uint32_t i, uint32_t authority, uint32_t by, uint32_t heir)
{
	struct cluster_authority *a = &c->authorities[authority];
	uint8_t bytes[KITH_RETIREMENT_SIZE];
	uint32_t k;
	size_t len;
	const uint8_t *heirs = heir != CLUSTER_ANY ? c->authorities[heir].key : NULL;
	int err = kith_retirement_sign(a->key, heirs, UINT32_MAX, process_wall_clock(&c->nodes[i]),
				       c->authorities[by].seed, c->cluster_name, bytes, &len);

	if (has_a_say(c, authority, by)) {
		a->is_retired = true;
		a->heir = heir;
	}
	for (k = 0; k < c->count; k++)
		c->nodes[k].is_revoked |= !stands(c, c->nodes[k].issuer);
	if (err == 0)
		err = kith_node_revoke(c->nodes[i].node, cluster_clock(c, i),
				       (struct kith_bytes){bytes, len});
	process_tick(&c->nodes[i]);
	return err;
}
