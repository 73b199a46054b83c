/* SPDX-License-Identifier: ISC */
/* Authorities that vouch for others: what counts, what does not, and what becomes of whom. */
#include "core/ingest/store.h"
#include "core/trust/trust.h"
#include "unit/core/core_office.h"

#include <stdio.h>

static void what_a_vouched_key_signs_counts_inside_its_scope(void **state)
{
	struct office root, a;
	struct person in, out, early;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	assert_null(admits(&f, &a, &early, 1, "a-1"));
	assert_int_equal(f.n->stats.drops.record_certificate, 1);
	assert_int_equal(vouch(&f, &root, &a, "a-*"), 0);
	assert_int_equal(f.n->trust->count, 2);
	assert_non_null(admits(&f, &a, &in, 1, "a-1"));
	assert_null(admits(&f, &a, &out, 2, "b-1"));
	assert_int_equal(f.n->stats.drops.record_scope, 1);
	fix_run(&f, KITH_SECOND);
	assert_non_null(person_peer(&f, &in));
	fix_check(&f);
	fix_end(&f);
}

static void two_administrators_are_two(void **state)
{
	struct office root, a, b;
	struct person host, forged;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&b, 2);
	assert_int_equal(vouch(&f, &root, &a, "a-*"), 0);
	assert_int_equal(vouch(&f, &root, &b, "b-*"), 0);
	assert_non_null(admits(&f, &a, &host, 1, "a-1"));
	/* A host, a revocation, a retirement, and that it vouches for the other's key, to be above it. */
	assert_null(admits(&f, &b, &forged, 2, "a-2"));
	assert_int_equal(expel(&f, &b, &host), 0);
	assert_int_equal(retire(&f, &b, &a, NULL), 0);
	assert_int_equal(f.n->stats.drops.record_scope, 3);
	assert_int_equal(vouch(&f, &b, &a, "*"), 0);
	fix_run(&f, KITH_SECOND);
	assert_non_null(person_peer(&f, &host));
	assert_non_null(admits(&f, &a, &forged, 3, "a-3"));
	/* Its own can. */
	assert_int_equal(expel(&f, &a, &host), 0);
	assert_null(person_peer(&f, &host));
	/* And so can who vouches for that. */
	assert_int_equal(expel(&f, &root, &forged), 0);
	assert_null(person_peer(&f, &forged));
	fix_check(&f);
	fix_end(&f);
}

static void who_is_retired_takes_all_along_but_its_heir(void **state)
{
	struct office root, a, b, c, thief;
	struct person of[4];
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&b, 2);
	office_init(&c, 3);
	office_init(&thief, 4);
	assert_int_equal(vouch(&f, &root, &a, "*"), 0);
	assert_int_equal(vouch(&f, &a, &b, "*"), 0);
	assert_int_equal(vouch(&f, &a, &c, "*"), 0);
	assert_non_null(admits(&f, &root, &of[0], 1, "r"));
	assert_non_null(admits(&f, &a, &of[1], 2, "a"));
	assert_non_null(admits(&f, &b, &of[2], 3, "b"));
	assert_non_null(admits(&f, &c, &of[3], 4, "c"));
	fix_forget(&f);
	assert_int_equal(retire(&f, &a, &a, &b), 0);
	assert_int_equal(fix_events(&f, KITH_EVENT_REVOKED), 2);
	assert_non_null(person_peer(&f, &of[0]));
	assert_null(person_peer(&f, &of[1]));
	assert_non_null(person_peer(&f, &of[2]));
	assert_null(person_peer(&f, &of[3]));
	/* It is final, whoever has the key now. */
	assert_null(admits(&f, &a, &of[1], 5, "a2"));
	assert_int_equal(vouch(&f, &a, &thief, "*"), 0);
	assert_null(admits(&f, &thief, &of[1], 5, "a2"));
	assert_int_equal(expel(&f, &a, &of[2]), 0);
	assert_non_null(person_peer(&f, &of[2]));
	/* All that is left to it is to take its heir along. */
	assert_int_equal(retire(&f, &a, &a, &thief), 0);
	assert_null(admits(&f, &thief, &of[1], 5, "a2"));
	assert_null(person_peer(&f, &of[2]));
	assert_non_null(person_peer(&f, &of[0]));
	fix_check(&f);
	fix_end(&f);
}

/* The heir vouches for the same ones, and that comes after the retirement. */
static void who_rests_on_an_heir_waits_for_its_word(void **state)
{
	struct office root, a, heir;
	struct person own, below;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&heir, 2);
	assert_int_equal(vouch(&f, &root, &a, "*"), 0);
	assert_int_equal(vouch(&f, &root, &heir, "*"), 0);
	assert_non_null(admits(&f, &root, &own, 1, "own"));
	assert_non_null(admits(&f, &a, &below, 2, "below"));
	fix_forget(&f);
	assert_int_equal(retire_now(&f, &root, &root, &heir), 0);
	fix_run(&f, KITH_HEIR_WAIT - 2 * KITH_SECOND);
	assert_non_null(person_peer(&f, &own));
	assert_int_equal(vouch(&f, &heir, &a, "*"), 0);
	fix_run(&f, 4 * KITH_SECOND);
	assert_null(person_peer(&f, &own));
	assert_non_null(person_peer(&f, &below));
	/* While we know that we lack something, for a minute at most. */
	f.n->partners->differs_since = f.now;
	assert_int_equal(retire_now(&f, &a, &a, &root), 0);
	fix_run(&f, KITH_HEIR_WAIT_MAX - 2 * KITH_SECOND);
	assert_non_null(person_peer(&f, &below));
	fix_run(&f, 4 * KITH_SECOND);
	assert_null(person_peer(&f, &below));
	fix_check(&f);
	fix_end(&f);
}

/* Each key on the path has its say, each about something else. */
static void all_scopes_on_the_path_count(void **state)
{
	static const struct {
		const char *name, *zone, *roles;
		uint8_t rights;
		uint32_t hours;
		bool counts;
	} certificates[] = {
		{"a-1", "east", "web", KITH_RIGHT_SERVICE, 48, true},
		{"b-1", "east", "web", KITH_RIGHT_SERVICE, 48, false},
		{"a-1", "west", "web", KITH_RIGHT_SERVICE, 48, false},
		{"a-1", "", "web", KITH_RIGHT_SERVICE, 48, false},
		{"a-1", "east", "*", KITH_RIGHT_SERVICE, 48, false},
		{"a-1", "east", "web", KITH_RIGHT_SERVICE | KITH_RIGHT_EXTERNAL, 48, false},
		{"a-1", "east", "web", KITH_RIGHT_SERVICE, 49, false},
	};
	struct office key[KITH_TRUSTED_DEPTH + 1];
	struct kith_vouching v[KITH_TRUSTED_DEPTH];
	struct fix f;
	uint8_t i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &key[0]);
	for (i = 0; i < KITH_TRUSTED_DEPTH; i++) {
		office_init(&key[i + 1], i + 1);
		v[i] = scope_of(&key[i + 1], i == 0 ? "a-*" : "*");
	}
	snprintf(v[1].zone, sizeof(v[1].zone), "east");
	snprintf(v[2].services, sizeof(v[2].services), "web db");
	v[2].rights = KITH_RIGHT_SERVICE;
	v[3].hours = 48;
	for (i = 0; i < KITH_TRUSTED_DEPTH; i++)
		assert_int_equal(vouch_as(&f, &key[i], &v[i], 0), 0);
	for (i = 0; i < sizeof(certificates) / sizeof(certificates[0]); i++) {
		struct person p;

		person_init(&f, &p, i + 1);
		snprintf(p.c.name, sizeof(p.c.name), "%s", certificates[i].name);
		snprintf(p.c.zone, sizeof(p.c.zone), "%s", certificates[i].zone);
		snprintf(p.c.roles, sizeof(p.c.roles), "%s", certificates[i].roles);
		p.c.rights = certificates[i].rights;
		p.c.serial = FIX_UNIX_S * UINT64_C(1000);
		p.c.not_after = (uint32_t)(p.c.serial / 1000 + certificates[i].hours * 3600);
		p.cert_len = sizeof(p.cert);
		assert_int_equal(kith_certificate_sign(&p.c, key[KITH_TRUSTED_DEPTH].seed, f.config.cluster,
						       p.cert, &p.cert_len), 0);
		assert_int_equal(person_known(&f, &p) != NULL, certificates[i].counts);
	}
	assert_int_equal(f.n->stats.drops.record_scope, i - 1);
	fix_end(&f);
}

static void they_are_listed(void **state)
{
	struct kith_authority listed[3];
	struct kith_revoked revoked;
	struct office root, a, b;
	struct person x;
	uint32_t at = 0;
	uint64_t digest;
	struct fix f;
	int i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&b, 2);
	assert_int_equal(kith_node_trust_digest(f.n), 0);
	assert_int_equal(vouch(&f, &root, &a, "a-*"), 0);
	assert_int_equal(vouch(&f, &a, &b, "*"), 0);
	assert_non_null(admits(&f, &b, &x, 1, "a-1"));
	for (i = 0; i < 3; i++)
		assert_int_equal(kith_node_authorities(f.n, &at, &listed[i]), 1);
	assert_int_equal(kith_node_authorities(f.n, &at, &listed[0]), 0);
	assert_true(listed[0].is_configured && !listed[1].is_configured);
	assert_memory_equal(listed[1].voucher, root.id.b, sizeof(root.id.b));
	assert_memory_equal(listed[2].id, b.id.b, sizeof(b.id.b));
	assert_string_equal(listed[1].scope.name, "a-*");
	assert_int_equal(listed[0].members, 1); /* the node itself */
	assert_int_equal(listed[2].members, 1);
	digest = kith_node_trust_digest(f.n);
	assert_int_not_equal(digest, 0);
	assert_int_equal(retire(&f, &root, &a, NULL), 0);
	assert_int_not_equal(kith_node_trust_digest(f.n), digest);
	at = 1;
	assert_int_equal(kith_node_authorities(f.n, &at, &listed[1]), 1);
	assert_int_equal(kith_node_authorities(f.n, &at, &listed[2]), 1);
	assert_true(listed[1].is_retired && listed[2].is_retired);
	assert_int_equal(listed[2].members, 0);
	at = 0;
	assert_int_equal(kith_node_revocations(f.n, &at, &revoked), 1);
	assert_memory_equal(revoked.target.b, a.id.b, sizeof(a.id.b));
	assert_memory_equal(revoked.by, root.id.b, sizeof(root.id.b));
	assert_int_equal(kith_node_revocations(f.n, &at, &revoked), 0);
	fix_end(&f);
}

static void a_later_word_narrows(void **state)
{
	struct kith_vouching wide, narrow;
	struct office root, a;
	struct person x, y;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	wide = scope_of(&a, "*");
	narrow = scope_of(&a, "x*");
	assert_int_equal(vouch_as(&f, &root, &wide, 0), 0);
	assert_non_null(admits(&f, &a, &x, 1, "x"));
	assert_non_null(admits(&f, &a, &y, 2, "y"));
	assert_int_equal(vouch_as(&f, &root, &narrow, 9), 0);
	fix_run(&f, KITH_SECOND);
	assert_non_null(person_peer(&f, &x));
	assert_null(person_peer(&f, &y));
	assert_int_equal(vouch_as(&f, &root, &wide, 5), 0); /* it comes late */
	assert_null(admits(&f, &a, &y, 2, "y"));
	assert_int_equal(f.n->words->count, 1);
	fix_check(&f);
	fix_end(&f);
}

/* Whatever came first, all hold the same and conclude the same. */
static void their_order_does_not_matter(void **state)
{
	uint8_t digests[2][16];
	struct office root, a, b;
	struct person x;
	struct fix f;
	int i;

	(void)state;
	for (i = 0; i < 2; i++) {
		fix_setup(&f);
		root_of(&f, &root);
		office_init(&a, 1);
		office_init(&b, 2);
		assert_int_equal(vouch(&f, &root, i == 0 ? &a : &b, "*"), 0);
		if (i == 1)
			assert_int_equal(retire(&f, &root, &a, NULL), 0);
		assert_int_equal(vouch(&f, &root, i == 0 ? &b : &a, "*"), 0);
		if (i == 0)
			assert_int_equal(retire(&f, &root, &a, NULL), 0);
		assert_null(admits(&f, &a, &x, 1, "x"));
		assert_non_null(admits(&f, &b, &x, 1, "x"));
		kith_words_digest(f.n, digests[i]);
		fix_end(&f);
	}
	assert_memory_equal(digests[0], digests[1], sizeof(digests[0]));
}

static void nobody_can_fill_the_table_for_others(void **state)
{
	struct office root, a, b, last, child;
	struct fix f;
	uint8_t i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&b, 2);
	assert_int_equal(vouch(&f, &root, &a, "a-*"), 0);
	for (i = 1; i < KITH_TRUSTED_BRANCH; i++) {
		office_init(&child, (uint8_t)(100 + i));
		assert_int_equal(vouch(&f, &a, &child, "*"), 0);
	}
	office_init(&child, 200);
	assert_int_equal(vouch(&f, &a, &child, "*"), KITH_EFULL);
	assert_int_equal(f.n->stats.drops.revocations_full, 1);
	/* Another has its own room, down to a depth. */
	assert_int_equal(vouch(&f, &root, &b, "*"), 0);
	last = b;
	for (i = 1; i < KITH_TRUSTED_DEPTH; i++) {
		office_init(&child, (uint8_t)(200 + i));
		assert_int_equal(vouch(&f, &last, &child, "*"), 0);
		last = child;
	}
	office_init(&child, 220);
	assert_int_equal(vouch(&f, &last, &child, "*"), KITH_ECERT);
	/* All together have so many; who is configured takes them. */
	for (i = 0; f.n->trust->count < KITH_TRUSTED_MAX; i++) {
		const uint8_t seed[KITH_KEY_LEN] = {i, 0xa1};

		office_of_seed(&child, seed);
		assert_int_equal(vouch(&f, &root, &child, "*"), 0);
	}
	office_init(&child, 230);
	assert_int_equal(vouch(&f, &root, &child, "*"), KITH_EFULL);
	assert_int_equal(f.n->stats.drops.revocations_full, 2);
	fix_end(&f);
}

static void number(struct office *o, uint8_t i)
{
	const uint8_t seed[KITH_KEY_LEN] = {i, 0xa2};

	office_of_seed(o, seed);
}

/* An heir vouches for all that its predecessor did, before that one is retired: each has two paths then. */
static void an_heir_takes_all_over(void **state)
{
	enum { MANY = KITH_TRUSTED_MAX - 2 };
	struct office root, heir, child;
	struct person last;
	struct fix f;
	int i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&heir, 1);
	assert_int_equal(vouch(&f, &root, &heir, "*"), 0);
	for (i = 0; i < MANY; i++) {
		number(&child, (uint8_t)i);
		assert_int_equal(vouch(&f, &root, &child, "*"), 0);
	}
	assert_non_null(admits(&f, &child, &last, 1, "last"));
	for (i = 0; i < MANY; i++) {
		number(&child, (uint8_t)i);
		assert_int_equal(vouch(&f, &heir, &child, "*"), 0);
	}
	number(&child, (uint8_t)i);
	assert_int_equal(vouch(&f, &heir, &child, "*"), KITH_EFULL);
	assert_int_equal(retire(&f, &root, &root, &heir), 0);
	assert_non_null(person_peer(&f, &last));
	fix_check(&f);
	fix_end(&f);
}

/* Who is retired takes no place. */
static void keys_come_and_go(void **state)
{
	struct office root, child;
	struct person p;
	struct fix f;
	int i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	for (i = 0; i < KITH_TRUSTED_MAX + 20; i++) {
		number(&child, (uint8_t)i);
		assert_int_equal(vouch(&f, &root, &child, "*"), 0);
		assert_non_null(admits(&f, &child, &p, (uint32_t)i + 1, "x"));
		assert_int_equal(retire(&f, &root, &child, NULL), 0);
		assert_null(person_peer(&f, &p));
	}
	fix_check(&f);
	fix_end(&f);
}

/* A ticket vouches for nobody. */
static void a_ticket_is_the_end(void **state)
{
	struct office root, b, child, a;
	struct kith_vouching v;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&b, 2);
	office_init(&child, 3);
	assert_int_equal(vouch(&f, &root, &b, "*"), 0);
	v = scope_of(&child, "*");
	v.flags = KITH_VOUCH_TICKET;
	assert_int_equal(vouch_as(&f, &b, &v, 0), 0);
	assert_int_equal(vouch(&f, &child, &a, "*"), KITH_ECERT);
	fix_end(&f);
}

static void a_ticket_admits_so_many_who_come_by_themselves(void **state)
{
	uint8_t intro[KITH_DATAGRAM_MAX];
	struct office root, ticket;
	struct kith_vouching v;
	struct person p[2];
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&ticket, 1);
	v = scope_of(&ticket, "web-*");
	v.flags = KITH_VOUCH_TICKET;
	v.live_max = 1;
	assert_int_equal(vouch_as(&f, &root, &v, 0), 0);
	assert_non_null(admits(&f, &ticket, &p[0], 1, "web-1"));
	certify(&f, &ticket, &p[1], 2, "web-2");
	person_intro(&f, &p[1], 0, NULL, intro);
	kith_node_datagram(f.n, f.now, &p[1].addr, intro, sizeof(intro));
	fix_collect(&f);
	assert_null(person_peer(&f, &p[1]));
	assert_int_equal(f.n->stats.drops.ticket_full, 1);
	/* Another member has let it in: then all list it. */
	assert_non_null(person_known(&f, &p[1]));
	/* All go with the ticket. */
	assert_int_equal(retire(&f, &root, &ticket, NULL), 0);
	assert_null(person_peer(&f, &p[0]));
	assert_null(person_peer(&f, &p[1]));
	fix_check(&f);
	fix_end(&f);
}

/* A certificate comes with the vouchings that it rests on; not with what is none. */
static void a_credential_brings_its_reasons(void **state)
{
	uint8_t credential[KITH_CREDENTIAL_MAX];
	struct kith_bytes all = {credential, 0}, left;
	struct office root, a, stranger;
	struct kith_vouching v;
	struct person x;
	struct fix f;
	size_t len;
	int i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&stranger, 2);
	assert_null(admits(&f, &a, &x, 1, "x"));
	for (i = 0; i < 2; i++) {
		memcpy(credential, x.cert, x.cert_len);
		len = sizeof(credential) - x.cert_len;
		v = scope_of(&a, "*");
		assert_int_equal(kith_vouching_sign(&v, (int64_t)FIX_UNIX_S * 1000,
						    i == 0 ? stranger.seed : root.seed, f.config.cluster,
						    credential + x.cert_len, &len), 0);
		all.len = x.cert_len + len;
		left = kith_store_credential(f.n, all);
		fix_collect(&f);
		assert_int_equal(left.len, x.cert_len);
		assert_int_equal(f.n->trust->count, 1 + i);
	}
	assert_non_null(person_known(&f, &x));
	fix_end(&f);
}

/* The newest comes first, so what a word rests on may come after it. */
static void it_is_kept(void **state)
{
	static uint8_t kept[8][KITH_KEPT_ENTRY_MAX];
	size_t len[8], count = 0, i;
	struct office root, a, b;
	struct kith_bytes entry;
	struct person x;
	struct fix f;
	int round, r;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&b, 2);
	assert_int_equal(vouch(&f, &root, &a, "*"), 0);
	assert_int_equal(vouch(&f, &a, &b, "*"), 0);
	assert_non_null(admits(&f, &b, &x, 1, "x"));
	while (kith_node_keep(f.n, &entry) == 1) {
		assert_true(count < 8);
		memcpy(kept[count], entry.p, entry.len);
		len[count++] = entry.len;
	}
	fix_end(&f);

	fix_init(&f);
	assert_int_equal(kith_node_new(&f.n, &f.config, f.now, (int64_t)FIX_UNIX_S * 1000), 0);
	for (round = 0; round < 3; round++)
		for (i = count; i-- > 0;) {
			r = kith_node_restore(f.n, f.now, (struct kith_bytes){kept[i], len[i]});
			assert_true(r == 0 || r == KITH_EREPLAY || (r == KITH_ECERT && round < 2));
		}
	assert_int_equal(f.n->trust->count, 3);
	assert_non_null(kith_peer_find(f.n, &x.id.mid));
	kith_node_free(&f.n);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_a_vouched_key_signs_counts_inside_its_scope),
		cmocka_unit_test(two_administrators_are_two),
		cmocka_unit_test(who_is_retired_takes_all_along_but_its_heir),
		cmocka_unit_test(who_rests_on_an_heir_waits_for_its_word),
		cmocka_unit_test(all_scopes_on_the_path_count),
		cmocka_unit_test(they_are_listed),
		cmocka_unit_test(a_later_word_narrows),
		cmocka_unit_test(their_order_does_not_matter),
		cmocka_unit_test(nobody_can_fill_the_table_for_others),
		cmocka_unit_test(an_heir_takes_all_over),
		cmocka_unit_test(keys_come_and_go),
		cmocka_unit_test(a_ticket_is_the_end),
		cmocka_unit_test(a_ticket_admits_so_many_who_come_by_themselves),
		cmocka_unit_test(a_credential_brings_its_reasons),
		cmocka_unit_test(it_is_kept),
	};

	return cmocka_run_group_tests_name("core/trust", tests, NULL, NULL);
}
