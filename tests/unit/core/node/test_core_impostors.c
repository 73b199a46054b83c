/* SPDX-License-Identifier: ISC */
/* Packets and records whose sender lacks the right key. tests/FOES.md has the claims. */
#include "unit/core/core_line.h"
#include "unit/core/core_office.h"

static struct fix f;
static struct person member, outsider;

static int set_up(void **state)
{
	(void)state;
	fix_setup(&f);
	person_joins(&f, &member, 1);
	person_init(&f, &outsider, 2);
	fix_forget(&f);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	fix_end(&f);
	return 0;
}

/* Returns the number of datagrams that the node sends in response. */
static uint32_t deliver(const struct person *from, const uint8_t *datagram, size_t len)
{
	fix_forget(&f);
	kith_node_datagram(f.n, f.now, &from->addr, datagram, len);
	fix_collect(&f);
	return fix_count(&f, KITH_OUT_DATAGRAM);
}

static uint32_t introduce(struct person *p)
{
	uint8_t datagram[KITH_DATAGRAM_MAX];

	person_intro(&f, p, KITH_INTRO_WANT, NULL, datagram);
	return deliver(p, datagram, sizeof(datagram));
}

static size_t seal_ping(uint8_t datagram[KITH_DATAGRAM_MAX])
{
	const struct kith_msg ping = {.kind = KITH_MSG_PING, .n = 16, .root = fix_root};
	uint8_t plain[64];
	size_t len = 0;

	assert_true(kith_msg_write(&ping, plain, sizeof(plain), &len));
	return person_seal(&f, &member, plain, len, datagram);
}

static bool connects(struct person *p, uint64_t stream)
{
	struct line l;
	const bool is_open = line_open(&f, &l, p, stream);

	line_fini(&f, &l);
	return is_open;
}

/* --- without keys --- */

static void a_changed_ping_gets_no_reply(void **state)
{
	uint8_t datagram[KITH_DATAGRAM_MAX];
	const size_t len = seal_ping(datagram);

	(void)state;
	datagram[len - 1] ^= 1;
	assert_int_equal(deliver(&member, datagram, len), 0);
	assert_int_equal(f.n->stats.drops.bad_tag, 1);
	datagram[len - 1] ^= 1;
	assert_int_equal(deliver(&member, datagram, len), 1);
}

static void a_ping_counts_once(void **state)
{
	uint8_t datagram[KITH_DATAGRAM_MAX];
	const size_t len = seal_ping(datagram);

	(void)state;
	assert_int_equal(deliver(&member, datagram, len), 1);
	assert_int_equal(deliver(&member, datagram, len), 0);
}

/* The hint of the key is public, so the outsider has that right. */
static void another_cluster_key_gets_no_reply(void **state)
{
	const uint8_t key[KITH_KEY_LEN] = {9};
	const struct kith_gate right = f.gate;

	(void)state;
	kith_gate_make(&f.gate, key, &f.cid);
	f.gate.hint = right.hint;
	assert_int_equal(introduce(&outsider), 0);
	assert_false(connects(&outsider, 2));
	assert_int_equal(fix_count(&f, KITH_OUT_STREAM_DATA), 0);
	f.gate = right;
	assert_true(introduce(&outsider) > 0);
	assert_true(connects(&outsider, 4));
}

static void an_old_introduction_undoes_nothing(void **state)
{
	uint8_t old[KITH_DATAGRAM_MAX];

	(void)state;
	person_intro(&f, &member, 0, NULL, old);
	member.seq++;
	(void)introduce(&member);
	(void)deliver(&outsider, old, sizeof(old));
	assert_int_equal(person_peer(&f, &member)->record->seq, member.seq);
}

/* This is a limit in kith-threats(7): an introduction names no receiver. */
static void a_replay_lists_an_unknown_member_until_probes_fail(void **state)
{
	uint8_t recorded[KITH_DATAGRAM_MAX];
	struct person dead;

	(void)state;
	person_init(&f, &dead, 3);
	person_intro(&f, &dead, 0, NULL, recorded);
	(void)deliver(&outsider, recorded, sizeof(recorded));
	assert_int_equal(person_peer(&f, &dead)->status, KITH_STATUS_ALIVE);
	for (int i = 0; i < 600; i++) {
		fix_run(&f, 100 * KITH_MS);
		person_acks(&f, &member);
	}
	(void)deliver(&outsider, recorded, sizeof(recorded));
	assert_int_equal(person_peer(&f, &dead)->status, KITH_STATUS_FAILED);
}

/* --- with the cluster key, or as a member --- */

/* The certificate names the real authority as its issuer. */
static void a_member_signs_no_certificate(void **state)
{
	const size_t len = outsider.cert_len - KITH_SIG_LEN;

	(void)state;
	kith_sign(&member.id, KITH_LABEL_CERT, &f.cid, outsider.cert, len, outsider.cert + len);
	assert_int_equal(introduce(&outsider), 0);
	assert_false(connects(&outsider, 2));
	assert_null(person_peer(&f, &outsider));
}

/* An expelled member may connect to receive the records against it. */
static void a_forged_certificate_gets_no_revocation(void **state)
{
	struct office root;

	(void)state;
	root_of(&f, &root);
	assert_int_equal(expel(&f, &root, &outsider), 0);
	assert_true(connects(&outsider, 2));
	outsider.cert[outsider.cert_len - 1] ^= 1;
	assert_false(connects(&outsider, 4));
}

static void a_member_signs_no_revocation(void **state)
{
	uint8_t record[KITH_REVOCATION_SIZE];
	const size_t len = sizeof(record) - KITH_SIG_LEN;
	struct office root, stolen;

	(void)state;
	assert_non_null(person_known(&f, &outsider));
	office_of_seed(&stolen, member.id.sk);
	assert_int_equal(expel(&f, &stolen, &outsider), KITH_ECERT);
	root_of(&f, &root);
	assert_int_equal(kith_revocation_sign(&outsider.id.mid, LATER, FIX_UNIX_S * INT64_C(1000),
					      root.seed, f.config.cluster, record),
			 0);
	kith_sign(&member.id, KITH_LABEL_RECORD, &f.cid, record, len, record + len);
	assert_int_equal(person_tells(&f, &member, record, sizeof(record)), KITH_STORE_FORGED);
	fix_run(&f, KITH_SECOND);
	assert_non_null(person_peer(&f, &outsider));
}

/* An authority can give the outsider any certificate, so this covers the authorities too. */
static void a_record_needs_its_owners_key(void **state)
{
	(void)state;
	outsider.c.serial++;
	outsider.cert_len = sizeof(outsider.cert);
	assert_int_equal(kith_cert_sign(&outsider.c, &f.authority, &f.cid, outsider.cert,
					&outsider.cert_len),
			 0);
	outsider.id.mid = member.id.mid;
	outsider.seq = member.seq + 1;
	(void)introduce(&outsider);
	assert_int_equal(person_peer(&f, &member)->record->seq, member.seq);
	memcpy(outsider.cert, member.cert, sizeof(outsider.cert));
	outsider.cert_len = member.cert_len;
	(void)introduce(&outsider);
	assert_int_equal(person_peer(&f, &member)->record->seq, member.seq);
}

static void a_copied_certificate_opens_no_stream(void **state)
{
	struct person copy = member;
	struct line l;

	(void)state;
	memcpy(copy.id.sk, outsider.id.sk, sizeof(copy.id.sk));
	assert_false(connects(&copy, 2));
	assert_true(connects(&member, 4));
	(void)kith_stream_dial(f.n, &member.addr, KITH_STREAM_FOR_SYNC, &member.id.mid, 0);
	fix_collect(&f);
	assert_false(line_answer(&f, &l, &copy));
	line_fini(&f, &l);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_changed_ping_gets_no_reply, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_ping_counts_once, set_up, tear_down),
		cmocka_unit_test_setup_teardown(another_cluster_key_gets_no_reply, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(an_old_introduction_undoes_nothing, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_replay_lists_an_unknown_member_until_probes_fail,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_member_signs_no_certificate, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_forged_certificate_gets_no_revocation, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_member_signs_no_revocation, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_record_needs_its_owners_key, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_copied_certificate_opens_no_stream, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
