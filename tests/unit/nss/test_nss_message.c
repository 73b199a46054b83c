/* SPDX-License-Identifier: ISC */
#include "nss/message.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

static void other_names_are_other_peoples(void **state)
{
	(void)state;
	assert_true(kith_nss_is_ours("web.service.kith.internal"));
	assert_true(kith_nss_is_ours("WEB.Service.Kith.Internal."));
	assert_false(kith_nss_is_ours("kith.internal"));
	assert_false(kith_nss_is_ours(".kith.internal"));
	assert_false(kith_nss_is_ours("notkith.internal"));
	assert_false(kith_nss_is_ours("web.kith.internal.example"));
	assert_false(kith_nss_is_ours("example.com"));
	assert_false(kith_nss_is_ours(""));
	assert_true(kith_nss_is_listed("v2.web.SERVICE.dc1.consul.", "example.org\nconsul.\n"));
	assert_true(kith_nss_is_listed("a.node.example.org", "example.org\nconsul.\n"));
	assert_false(kith_nss_is_listed("www.example.org", "example.org\n"));
	assert_false(kith_nss_is_listed("service.example.org", "example.org\n"));
	assert_false(kith_nss_is_listed("www.service.example.org", "service.example.org\n"));
	assert_false(kith_nss_is_listed("a.node.myconsul", "consul\n"));
	assert_false(kith_nss_is_listed("a.node.org", "\n.\norg"));
}

static void a_name_becomes_a_question(void **state)
{
	static const uint8_t want[] = "\0\0\1\0\0\1\0\0\0\0\0\0\2db\4kith\0\0\34\0\1";
	char label[80];
	uint8_t out[KITH_NSS_QUERY_MAX];

	(void)state;
	assert_int_equal(kith_nss_ask("db.kith.", 16, out), sizeof(want) - 1);
	assert_memory_equal(out, want, sizeof(want) - 1);
	assert_int_equal(kith_nss_ask("a..b", 4, out), 0);
	assert_int_equal(kith_nss_ask(".b", 4, out), 0);
	assert_int_equal(kith_nss_ask("", 4, out), 0);
	memset(label, 'x', 64);
	label[64] = '\0';
	assert_int_equal(kith_nss_ask(label, 4, out), 0);
	label[63] = '\0';
	assert_int_equal(kith_nss_ask(label, 4, out), 12 + 1 + 63 + 1 + 4);
}

/* A question for "a", then an alias, 10.0.0.1, 2001:db8::1 and 10.0.0.2. */
static const uint8_t answer[] =
	"\0\0\x85\x80\0\1\0\4\0\0\0\0" "\1a\0\0\1\0\1"
	"\xC0\x0C\0\5\0\1\0\0\0\0\0\2\xC0\x0C"
	"\xC0\x0C\0\1\0\1\0\0\0\0\0\4\12\0\0\1"
	"\1a\0\0\34\0\1\0\0\0\0\0\20\x20\1\x0D\xB8\0\0\0\0\0\0\0\0\0\0\0\1"
	"\xC0\x0C\0\1\0\1\0\0\0\0\0\4\12\0\0\2";

static void addresses_are_taken_from_an_answer(void **state)
{
	struct kith_nss_addrs a;
	uint8_t copy[sizeof(answer)];

	(void)state;
	assert_true(kith_nss_read(answer, sizeof(answer) - 1, 4, &a));
	assert_int_equal(a.count, 2);
	assert_memory_equal(a.all[0], "\12\0\0\1", 4);
	assert_memory_equal(a.all[1], "\12\0\0\2", 4);
	assert_true(kith_nss_read(answer, sizeof(answer) - 1, 16, &a));
	assert_int_equal(a.count, 1);
	/* Of one that is cut, what is whole counts. */
	for (size_t len = 0; len < sizeof(answer) - 1; len++) {
		assert_int_equal(kith_nss_read(answer, len, 4, &a), len >= 12);
		assert_int_equal(a.count, len >= 19 + 14 + 16);
	}
	memcpy(copy, answer, sizeof(copy));
	copy[3] |= 3; /* NXDOMAIN */
	assert_false(kith_nss_read(copy, sizeof(copy) - 1, 4, &a));
	copy[3] = 0;
	copy[2] = 1; /* a question */
	assert_false(kith_nss_read(copy, sizeof(copy) - 1, 4, &a));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(other_names_are_other_peoples),
		cmocka_unit_test(a_name_becomes_a_question),
		cmocka_unit_test(addresses_are_taken_from_an_answer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
