/* SPDX-License-Identifier: ISC */
/*
 * A property over random trees of delegates, tickets, pools and renewers: nothing that a credential
 * signs, and nothing that cures its theft, changes or expels a host outside its own subtree.
 */
#include "story/annex.h"
#include "story/story.h"

#include "base/glob.h"
#include "core/runtime/state.h"
#include "sim/world/authorities.h"
#include "sim/world/insider.h"
#include "sim/world/process.h"
#include "sim/world/rotation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CREDENTIALS = 8, HOSTS = 12, THIEF = 1, NEWCOMER = HOSTS - 1 };

enum { TREES = 40 }; /* drawn at random for each test */

/* Each covers the later ones, and all cover the thief's name. */
static const char *const scopes[] = {"*", "n*", "n0*", "n00 n01 n02 n03"};
enum { SCOPES = sizeof(scopes) / sizeof(scopes[0]) };

struct tree {
	struct cluster *c;
	uint32_t scope[CREDENTIALS + 1], depth[CREDENTIALS + 1];
	uint8_t flags[CREDENTIALS + 1];
};

static uint32_t draw(struct tree *t, uint32_t count)
{
	return (uint32_t)world_below(&t->c->world, count);
}

static void add_credential(struct tree *t, uint32_t at)
{
	static const uint8_t kinds[] = {KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES,
					KITH_VOUCH_VOUCHES | KITH_VOUCH_REVOKES,
					KITH_VOUCH_REVOKES,
					KITH_VOUCH_TICKET,
					KITH_VOUCH_POOL,
					0};
	uint32_t parent;
	char name[8];

	do
		parent = draw(t, at);
	while ((t->flags[parent] & KITH_VOUCH_VOUCHES) == 0 || t->depth[parent] == 3);
	t->scope[at] = t->scope[parent] + draw(t, SCOPES - t->scope[parent]);
	t->depth[at] = t->depth[parent] + 1;
	t->flags[at] = t->flags[parent] == KITH_VOUCH_POOL ? KITH_VOUCH_TICKET
							   : kinds[draw(t, sizeof(kinds))];
	snprintf(name, sizeof(name), "a%u", at);
	assert_int_equal(cluster_delegate(t->c, name, scopes[t->scope[at]], parent, t->flags[at]),
			 at);
}

static struct kith_bytes name_of(const struct tree *t, uint32_t who)
{
	const char *name = t->c->nodes[who].name;

	return (struct kith_bytes){(const uint8_t *)name, strlen(name)};
}

static bool covers(const struct tree *t, uint32_t credential, uint32_t who)
{
	return kith_globs_match(scopes[t->scope[credential]], name_of(t, who));
}

/* Host 0 is the first authority's. All hosts but the newcomer run. */
static void plant(struct tree *t, uint64_t seed)
{
	*t = (struct tree){.c = story_new(HOSTS, seed), .flags = {KITH_VOUCH_VOUCHES}};
	for (uint32_t at = 1; at <= CREDENTIALS; at++)
		add_credential(t, at);
	for (uint32_t who = 1; who < NEWCOMER; who++) {
		uint32_t by;

		do
			by = draw(t, CREDENTIALS + 1);
		while (!covers(t, by, who) || (who == THIEF && by == CLUSTER_ROOT));
		cluster_admit(t->c, who, by);
	}
	for (uint32_t who = 0; who < NEWCOMER; who++)
		cluster_start(t->c, who);
	cluster_run(t->c, S);
	for (uint32_t at = 1; at <= CREDENTIALS; at++)
		assert_int_equal(cluster_vouch(t->c, 0, at, t->c->authorities[at].under), 0);
	for (uint32_t who = 1; who < NEWCOMER; who++)
		cluster_join(t->c, who, 0);
	cluster_wait_all_see_all(t->c, 30 * S);
}

static bool shows(struct cluster *c, uint32_t at, uint32_t who)
{
	const struct cluster_node *n = &c->nodes[who];
	struct kith_member m;

	return kith_node_member(cluster_node(c, at), &n->mid, &m) == 0 &&
	       m.status == KITH_STATUS_ALIVE && m.certificate.len == n->certificate_len &&
	       memcmp(m.certificate.p, n->certificate, n->certificate_len) == 0;
}

static void assert_all_show_all(struct cluster *c)
{
	for (uint32_t at = 0; at < HOSTS; at++)
		for (uint32_t who = 0; who < HOSTS; who++)
			if (cluster_is_running(c, at) && cluster_is_running(c, who) &&
			    !c->nodes[at].is_revoked && !c->nodes[who].is_revoked)
				CLUSTER_CHECK(c, shows(c, at, who),
					      "n%02u lacks the certificate of n%02u", at, who);
}

/* Returns the host's certificate as `by` signs it, with another serial. */
static struct kith_bytes reissue(struct cluster *c, uint32_t who, uint32_t by, int64_t later_ms,
				 uint8_t bytes[KITH_CERTIFICATE_MAX])
{
	const struct cluster_node *n = &c->nodes[who];
	struct kith_certificate cert;
	size_t len = KITH_CERTIFICATE_MAX;

	assert_int_equal(kith_certificate_read(n->certificate, n->certificate_len, &cert), 0);
	cert.serial += (uint64_t)later_ms;
	assert_int_equal(
		kith_certificate_sign(&cert, c->authorities[by].seed, c->cluster_name, bytes, &len),
		0);
	return (struct kith_bytes){bytes, len};
}

static void install(struct cluster *c, uint32_t who, uint32_t by, struct kith_bytes certificate)
{
	memcpy(c->nodes[who].certificate, certificate.p, certificate.len);
	c->nodes[who].certificate_len = certificate.len;
	c->nodes[who].issuer = by;
}

/* The host could start again with the delegations that it would store now. */
static void assert_path_is_its_own(struct tree *t, uint32_t who)
{
	const uint32_t issuer = t->c->nodes[who].issuer;
	struct kith_bytes path[KITH_VOUCHINGS_MAX];
	const size_t count = kith_node_delegations(cluster_node(t->c, who), path);
	struct kith_vouching v;

	assert_int_equal(count == 0, issuer == CLUSTER_ROOT);
	for (size_t i = 0; i < count; i++) {
		assert_int_equal(kith_vouching_read(path[i].p, path[i].len, &v, NULL), 0);
		assert_true(kith_globs_match(v.name, name_of(t, who)));
		assert_int_equal(v.live_max, 0);
		if (i + 1 == count)
			assert_memory_equal(v.key, t->c->authorities[issuer].key, KITH_KEY_LEN);
	}
}

static void a_thief_harms_only_its_subtree(void **state)
{
	uint32_t usurped = 0;

	(void)state;
	for (uint64_t seed = 5400; seed < 5400 + TREES; seed++) {
		struct tree t;
		uint32_t stolen;

		plant(&t, seed);
		stolen = t.c->nodes[THIEF].issuer;
		cluster_insider(t.c, THIEF, 1u << INSIDER_USURP);
		cluster_run(t.c, 10 * S);
		cluster_start(t.c, NEWCOMER);
		cluster_join(t.c, NEWCOMER, THIEF);
		cluster_run(t.c, 10 * S);
		for (uint32_t who = 0; who < HOSTS; who++) {
			if (!t.c->nodes[who].is_usurped)
				continue;
			usurped++;
			assert_path_is_its_own(&t, who);
			(void)cluster_revoke_by(t.c, THIEF, who, stolen);
		}
		cluster_run(t.c, 2 * S);
		assert_all_show_all(t.c);
		assert_int_equal(cluster_retire(t.c, 0, stolen, CLUSTER_ROOT, CLUSTER_ANY), 0);
		cluster_run(t.c, 15 * S);
		assert_all_show_all(t.c);
		cluster_free(&t.c);
	}
	assert_true(usurped > 4 * TREES);
}

static void the_cluster_delivers_what_the_rule_allows(void **state)
{
	uint32_t results[2] = {0, 0};

	(void)state;
	for (uint64_t seed = 5500; seed < 5500 + TREES; seed++) {
		uint8_t bytes[KITH_CERTIFICATE_MAX];
		struct tree t;

		plant(&t, seed);
		for (int i = 0; i < 20; i++) {
			const uint32_t who = 1 + draw(&t, NEWCOMER - 1),
				       by = draw(&t, CREDENTIALS + 1);
			const bool may = covers(&t, by, who) && cluster_may_replace(t.c, by, who);
			const struct kith_bytes cert = reissue(t.c, who, by, 1, bytes);

			assert_int_equal(
				kith_node_renew(cluster_node(t.c, 0), cluster_clock(t.c, 0), cert),
				may ? 0 : KITH_ESCOPE);
			process_tick(&t.c->nodes[0]);
			results[may]++;
			if (may)
				install(t.c, who, by, cert);
			cluster_run(t.c, may ? 2 * S : 0);
			assert_all_show_all(t.c);
		}
		cluster_free(&t.c);
	}
	assert_true(results[false] > 4 * TREES && results[true] > 4 * TREES);
}

/* Even if the former authority has left it a higher serial. */
static void a_file_moves_a_host_anywhere(void **state)
{
	(void)state;
	for (uint64_t seed = 5600; seed < 5600 + TREES; seed++) {
		uint8_t bytes[KITH_CERTIFICATE_MAX];
		struct tree t;

		plant(&t, seed);
		for (uint32_t who = 1; who <= 3; who++) {
			const uint32_t by = draw(&t, CREDENTIALS + 1),
				       former = t.c->nodes[who].issuer;
			bool is_in_reach;

			t.c->nodes[who].issuer = by;
			is_in_reach = by == former || cluster_may_replace(t.c, former, who);
			cluster_crash(t.c, who);
			install(t.c, who, by, reissue(t.c, who, by, is_in_reach ? 1 : -1, bytes));
			cluster_start(t.c, who);
			cluster_join(t.c, who, 0);
			cluster_run(t.c, 3 * S);
			assert_all_show_all(t.c);
		}
		cluster_free(&t.c);
	}
}

/* The checker fails the run if a host below the retired credential gets the key. */
static void a_new_key_reaches_exactly_the_remaining_hosts(void **state)
{
	(void)state;
	for (uint64_t seed = 5800; seed < 5800 + TREES; seed++) {
		struct tree t;

		plant(&t, seed);
		for (uint32_t by = 1; by <= CREDENTIALS; by++)
			assert_int_equal(cluster_rotate(t.c, THIEF, by, 0), KITH_ECERT);
		cluster_crash(t.c, THIEF);
		assert_int_equal(
			cluster_retire(t.c, 0, t.c->nodes[THIEF].issuer, CLUSTER_ROOT, CLUSTER_ANY),
			0);
		for (int step = 0; step < 3; step++) {
			assert_int_equal(cluster_rotate(t.c, 0, CLUSTER_ROOT, 3600), 0);
			cluster_run(t.c, 10 * S);
			assert_true(cluster_is_step_confirmed(t.c, 0));
		}
		cluster_start(t.c, THIEF);
		cluster_join(t.c, THIEF, 0);
		cluster_start(t.c, NEWCOMER);
		cluster_join(t.c, NEWCOMER, 0);
		cluster_run(t.c, 5 * S);
		assert_all_show_all(t.c);
		cluster_free(&t.c);
	}
}

static int deliver(struct cluster *c, uint32_t who, uint32_t by)
{
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	const int result = kith_node_renew(cluster_node(c, 0), cluster_clock(c, 0),
					   reissue(c, who, by, 1, bytes));

	process_tick(&c->nodes[0]);
	return result;
}

/* On the added path, the victim's issuer looks no wider than its own narrow delegate. */
static void two_delegates_together_gain_nothing(void **state)
{
	(void)state;
	for (int is_nested = 0; is_nested <= 1; is_nested++) {
		struct cluster *c = story_new(2, 5710);
		const uint32_t top = is_nested ? cluster_authority_add(c, "top", "n*", CLUSTER_ROOT)
					       : CLUSTER_ROOT;
		const uint32_t issuer = cluster_authority_add(c, "issuer", "n*", top);
		const uint32_t narrow = cluster_authority_add(c, "narrow", "n0*", issuer);
		const uint32_t rogue = cluster_authority_add(c, "rogue", "n0*", CLUSTER_ROOT);
		const uint32_t renewer = cluster_delegate(c, "renewer", "n*", issuer, 0);

		cluster_admit(c, 1, issuer);
		cluster_join_all(c);
		assert_int_equal(cluster_vouch(c, 0, narrow, issuer), 0);
		assert_int_equal(cluster_vouch(c, 0, rogue, CLUSTER_ROOT), 0);
		assert_int_equal(cluster_vouch(c, 0, renewer, issuer), 0);
		annex(c, rogue, issuer);
		assert_int_equal(deliver(c, 1, narrow), KITH_ESCOPE);
		assert_int_equal(deliver(c, 1, rogue), KITH_ESCOPE);
		assert_int_equal(deliver(c, 1, renewer), 0);
		cluster_free(&c);
	}
}

static void a_ticket_stays_one_if_a_delegate_adopts_its_key(void **state)
{
	struct cluster *c = story_new(2, 5720);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "n*");
	const uint32_t next = cluster_ticket_add(c, "next", "n*");
	const uint32_t rogue = cluster_authority_add(c, "rogue", "n*", CLUSTER_ROOT);
	struct kith_bytes path[KITH_VOUCHINGS_MAX];

	(void)state;
	cluster_admit(c, 0, ticket);
	cluster_join_all(c);
	assert_int_equal(cluster_vouch(c, 0, next, CLUSTER_ROOT), 0);
	assert_int_equal(cluster_vouch(c, 0, rogue, CLUSTER_ROOT), 0);
	annex(c, rogue, ticket);
	annex(c, rogue, next);
	assert_int_equal(kith_node_delegations(cluster_node(c, 0), path), 1);
	assert_int_equal(deliver(c, 1, next), KITH_ESCOPE);
	assert_int_equal(deliver(c, 0, next), 0);
	cluster_free(&c);
}

static void a_renewer_only_signs_certificates(void **state)
{
	struct cluster *c = story_new(3, 5700);
	const uint32_t renewer = cluster_delegate(c, "renewer", "*", CLUSTER_ROOT, 0);
	const uint32_t ticket = cluster_delegate(c, "ticket", "*", renewer, KITH_VOUCH_TICKET);
	uint8_t bytes[KITH_CERTIFICATE_MAX];

	(void)state;
	cluster_admit(c, 2, renewer);
	cluster_join_all(c);
	assert_int_equal(cluster_vouch(c, 0, ticket, renewer), KITH_ECERT);
	assert_int_equal(cluster_revoke_by(c, 0, 1, renewer), KITH_ECERT);
	assert_int_equal(cluster_revoke_by(c, 0, 2, CLUSTER_ROOT), 0);
	assert_int_equal(kith_node_renew(cluster_node(c, 0), cluster_clock(c, 0),
					 reissue(c, 2, renewer, 1, bytes)),
			 KITH_EREVOKED);
	cluster_wait_status(c, 1, 2, CLUSTER_UNKNOWN, 10 * S);
	assert_int_equal(kith_node_renew(cluster_node(c, 0), cluster_clock(c, 0),
					 reissue(c, 1, renewer, INT64_MAX, bytes)),
			 KITH_ESCOPE); /* it would leave no serial for the cure */
	cluster_free(&c);
}

static void a_pool_reaches_only_its_own_hosts(void **state)
{
	struct cluster *c = story_new(4, 5730);
	const uint32_t pool = cluster_delegate(c, "pool", "*", CLUSTER_ROOT, KITH_VOUCH_POOL);
	const uint32_t ticket = cluster_delegate(c, "ticket", "*", pool, KITH_VOUCH_TICKET);
	const uint32_t escape = cluster_delegate(c, "escape", "*", pool, 0);
	const uint32_t renewer = cluster_delegate(c, "renewer", "*", CLUSTER_ROOT, 0);

	(void)state;
	cluster_admit(c, 1, ticket);
	cluster_admit(c, 2, cluster_ticket_add(c, "plain", "*"));
	cluster_join_all(c);
	assert_int_equal(cluster_vouch(c, 0, renewer, CLUSTER_ROOT), 0);
	assert_int_equal(cluster_vouch(c, 0, escape, pool), 0);
	assert_int_equal(deliver(c, 1, escape), KITH_ECERT);
	assert_int_equal(deliver(c, 1, renewer), KITH_ESCOPE);
	assert_int_equal(deliver(c, 2, pool), KITH_ESCOPE);
	assert_int_equal(deliver(c, 3, pool), KITH_ESCOPE);
	assert_int_equal(cluster_revoke_by(c, 0, 1, pool), KITH_ECERT);
	assert_int_equal(deliver(c, 1, pool), 0);
	cluster_run(c, 2 * S);
	assert_int_equal(deliver(c, 1, ticket), KITH_ESCOPE);
	assert_int_equal(deliver(c, 1, renewer), KITH_ESCOPE);
	cluster_crash(c, 1);
	cluster_wait_status(c, 0, 1, CLUSTER_UNKNOWN, 720 * S);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_thief_harms_only_its_subtree),
		cmocka_unit_test(the_cluster_delivers_what_the_rule_allows),
		cmocka_unit_test(a_file_moves_a_host_anywhere),
		cmocka_unit_test(a_new_key_reaches_exactly_the_remaining_hosts),
		cmocka_unit_test(two_delegates_together_gain_nothing),
		cmocka_unit_test(a_ticket_stays_one_if_a_delegate_adopts_its_key),
		cmocka_unit_test(a_renewer_only_signs_certificates),
		cmocka_unit_test(a_pool_reaches_only_its_own_hosts),
	};

	return story_run(tests);
}
