/* SPDX-License-Identifier: ISC */
/* The limits of a stolen delegate, ticket, pool or renewer. tests/FOES.md has the claims. */
#include "unit/core/core_office.h"

#include "core/trust/replace.h"

enum { RENEWER = 0, DELEGATE = KITH_VOUCH_REVOKES };

static struct fix f;
static struct office root;
static uint8_t serial;

static int set_up(void **state)
{
	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	serial = 1;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	fix_end(&f);
	return 0;
}

static int try_delegate(const struct office *by, struct office *to, uint8_t flags,
			const char *names)
{
	struct kith_vouching v;

	office_init(to, ++serial);
	v = scope_of(to, names);
	v.flags = flags;
	return vouch_as(&f, by, &v, 0);
}

static struct office delegate(const struct office *by, uint8_t flags, const char *names)
{
	struct office to;

	assert_int_equal(try_delegate(by, &to, flags, names), 0);
	return to;
}

/* Admits db-1, which names its issuer in its record as a real host does. */
static struct person host_of(const struct office *by)
{
	struct person p;
	const struct kith_peer *peer = admits(&f, by, &p, ++serial, "db-1");

	assert_non_null(peer);
	kith_replace_claim(f.n, peer->certificate, &p.body.claim);
	p.seq++;
	assert_true(person_known(&f, &p)->record->body.claim.has_issuer);
	return p;
}

/* Signs p's certificate with a higher serial, and returns whether the node stores it. */
static bool takes(const struct office *by, struct person p)
{
	const struct kith_peer *peer;

	p.c.serial = ++serial;
	p.cert_len = sizeof(p.cert);
	assert_int_equal(
		kith_certificate_sign(&p.c, by->seed, f.config.cluster, p.cert, &p.cert_len), 0);
	peer = person_known(&f, &p);
	return peer != NULL && peer->certificate->c.serial == serial;
}

/* The thief tries to rename, narrow and shorten the host. The first authority then can. */
static void assert_out_of_reach(const struct office *thief, struct person host)
{
	struct person changed[] = {host, host, host};

	memcpy(changed[0].c.name, "web", sizeof("web"));
	changed[1].c.rights = 0;
	changed[2].c.not_after = FIX_UNIX_S + 60;
	for (size_t i = 0; i < sizeof(changed) / sizeof(*changed); i++)
		assert_false(takes(thief, changed[i]));
	assert_true(takes(&root, changed[0]));
}

static bool expels(const struct office *by, struct person host)
{
	(void)expel(&f, by, &host);
	return person_peer(&f, &host) == NULL;
}

static void the_scope_binds_every_kind(void **state)
{
	static const uint8_t kinds[] = {DELEGATE, KITH_VOUCH_TICKET, KITH_VOUCH_POOL, RENEWER};
	struct person p;

	(void)state;
	for (size_t i = 0; i < sizeof(kinds); i++) {
		const struct office thief = delegate(&root, kinds[i], "web*");

		assert_null(admits(&f, &thief, &p, serial, "db-1"));
		assert_non_null(admits(&f, &thief, &p, serial, "web-1"));
	}
}

static void a_delegate_changes_only_its_hosts(void **state)
{
	const struct office thief = delegate(&root, DELEGATE, "*"),
			    other = delegate(&root, DELEGATE, "*");

	(void)state;
	assert_out_of_reach(&thief, host_of(&root));
	assert_out_of_reach(&thief, host_of(&other));
	assert_true(takes(&thief, host_of(&thief)));
}

/* The host that adopted such a certificate would name the thief as its issuer. */
static void a_host_refuses_a_foreign_certificate(void **state)
{
	const struct office signers[] = {delegate(&root, DELEGATE, "*"), root};
	struct kith_certificate c = f.n->own->certificate->c;
	uint8_t bytes[KITH_CERTIFICATE_MAX];

	(void)state;
	for (int is_root = 0; is_root <= 1; is_root++) {
		uint8_t record[KITH_RECORD_MAX];
		const struct kith_bytes own = f.n->own->peer->record->fact.raw;
		size_t len = sizeof(bytes);

		c.serial++;
		memcpy(record, own.p, own.len);
		assert_int_equal(kith_certificate_sign(&c, signers[is_root].seed, f.config.cluster,
						       bytes, &len),
				 0);
		(void)kith_store_record(f.n, NULL, (struct kith_bytes){bytes, len},
					(struct kith_bytes){record, own.len}, KITH_STORE_BY_SYNC);
		assert_int_equal(f.n->own->certificate->c.serial == c.serial, is_root);
	}
}

static void a_delegate_expels_only_its_hosts(void **state)
{
	const struct office thief = delegate(&root, DELEGATE, "*"),
			    other = delegate(&root, DELEGATE, "*");
	const struct person host = host_of(&other);

	(void)state;
	assert_false(expels(&thief, host_of(&root)));
	assert_false(expels(&thief, host));
	(void)retire(&f, &thief, &other, NULL);
	assert_non_null(person_peer(&f, &host));
	assert_true(expels(&thief, host_of(&thief)));
}

static void a_ticket_changes_no_host(void **state)
{
	const struct office ticket = delegate(&root, KITH_VOUCH_TICKET, "*");

	(void)state;
	assert_out_of_reach(&ticket, host_of(&ticket));
	assert_out_of_reach(&ticket, host_of(&root));
}

static void no_ticket_pool_or_renewer_revokes(void **state)
{
	static const uint8_t kinds[] = {KITH_VOUCH_TICKET, KITH_VOUCH_POOL, RENEWER};

	(void)state;
	for (size_t i = 0; i < sizeof(kinds); i++) {
		const struct office thief = delegate(&root, kinds[i], "*");
		const struct person host = host_of(&thief);

		assert_false(expels(&thief, host));
		(void)retire(&f, &thief, &thief, NULL);
		assert_non_null(person_peer(&f, &host));
	}
}

static void a_pool_changes_only_its_hosts(void **state)
{
	const struct office pool = delegate(&root, KITH_VOUCH_POOL, "*");
	const struct office own = delegate(&pool, KITH_VOUCH_TICKET, "*"),
			    other = delegate(&root, KITH_VOUCH_TICKET, "*");
	struct kith_vouching adoption = scope_of(&other, "*");

	(void)state;
	adoption.flags = KITH_VOUCH_TICKET;
	assert_int_equal(vouch_as(&f, &pool, &adoption, 0), 0);
	assert_out_of_reach(&pool, host_of(&root));
	assert_out_of_reach(&pool, host_of(&other));
	assert_true(takes(&pool, host_of(&own)));
}

static void a_pool_creates_only_tickets_within_its_scope(void **state)
{
	const struct office pool = delegate(&root, KITH_VOUCH_POOL, "db*");
	const struct office ticket = delegate(&pool, KITH_VOUCH_TICKET, "*"),
			    escape = delegate(&pool, DELEGATE, "*");
	struct person p = host_of(&pool);

	(void)state;
	assert_true(kith_trust_is_by_ticket(f.n, &p.c));
	assert_null(admits(&f, &escape, &p, ++serial, "db-2"));
	assert_null(admits(&f, &ticket, &p, ++serial, "web-1"));
}

static void a_renewer_delegates_nothing(void **state)
{
	const struct office renewer = delegate(&root, RENEWER, "*");
	struct office to;

	(void)state;
	assert_int_equal(try_delegate(&renewer, &to, DELEGATE, "*"), KITH_ECERT);
	assert_int_equal(try_delegate(&renewer, &to, KITH_VOUCH_TICKET, "*"), KITH_ECERT);
}

static void a_renewer_readmits_no_revoked_host(void **state)
{
	const struct office renewer = delegate(&root, RENEWER, "*");
	struct person host = host_of(&root);

	(void)state;
	assert_true(expels(&root, host));
	host.epoch++;
	assert_false(takes(&renewer, host));
}

static void a_renewer_changes_only_its_parents_hosts_in_scope(void **state)
{
	const struct office narrow = delegate(&root, RENEWER, "web*"),
			    wide = delegate(&root, RENEWER, "*");
	const struct office other = delegate(&root, DELEGATE, "*"),
			    ticket = delegate(&root, KITH_VOUCH_TICKET, "*");

	(void)state;
	assert_out_of_reach(&narrow, host_of(&root));
	assert_out_of_reach(&wide, host_of(&other));
	assert_out_of_reach(&wide, host_of(&ticket));
	assert_true(takes(&wide, host_of(&root)));
}

/* This is a limit in kith-threats(7): the pool publishes a delegate's key as one of its tickets. */
static void the_first_authority_overrules_a_pool_that_hinders_a_delegate(void **state)
{
	const struct office pool = delegate(&root, KITH_VOUCH_POOL, "*");
	const struct office site = delegate(&root, DELEGATE | KITH_VOUCH_VOUCHES, "db*");
	const struct office team = delegate(&site, DELEGATE, "db*");
	struct kith_vouching adoption = scope_of(&team, "*");
	struct person host;

	(void)state;
	adoption.flags = KITH_VOUCH_TICKET;
	assert_int_equal(vouch_as(&f, &pool, &adoption, 0), 0);
	host = host_of(&team);
	assert_false(takes(&team, host));
	assert_false(expels(&team, host));
	assert_true(expels(&root, host_of(&team)));
	assert_int_equal(retire(&f, &root, &pool, NULL), 0);
	assert_null(person_peer(&f, &host));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_scope_binds_every_kind, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_delegate_changes_only_its_hosts, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_host_refuses_a_foreign_certificate, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_delegate_expels_only_its_hosts, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_ticket_changes_no_host, set_up, tear_down),
		cmocka_unit_test_setup_teardown(no_ticket_pool_or_renewer_revokes, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_pool_changes_only_its_hosts, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_pool_creates_only_tickets_within_its_scope,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_renewer_delegates_nothing, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_renewer_readmits_no_revoked_host, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_renewer_changes_only_its_parents_hosts_in_scope,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			the_first_authority_overrules_a_pool_that_hinders_a_delegate, set_up,
			tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
