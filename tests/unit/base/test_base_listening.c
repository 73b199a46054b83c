/* SPDX-License-Identifier: ISC */
/* The verdict on a service's sockets, and its pairs in the meta. */
#include "base/listening.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* A look is unknown, silent, nowhere, loopback, elsewhere, or here with TCP, UDP or both. */
static struct kith_listening look(char letter)
{
	static const char letters[] = "?s-left";

	if (letter == 'u')
		return (struct kith_listening){KITH_SOCKET_HERE, .protocols = KITH_ON_UDP};
	if (letter == 'b')
		return (struct kith_listening){KITH_SOCKET_HERE,
					       .protocols = KITH_ON_TCP | KITH_ON_UDP};
	return (struct kith_listening){(enum kith_socket_place)(strchr(letters, letter) - letters),
				       .protocols =
					       strchr("left", letter) != NULL ? KITH_ON_TCP : 0};
}

static void the_verdict(void **)
{
	/* Among the looks, R is a new registration. The facts are Checked, Warning of a command,
	 * Fault of another kind, and Address written. */
	static const struct {
		const char *looks, *facts, *verdict;
	} rows[] = {
		/* a socket serves the port, or nothing is known */
		{"t", "", "tcp"},
		{"u", "", "udp"},
		{"tb", "", "both"},
		{"t", "CW", "tcp"},
		{"?", "CW", ""},
		{"t?", "", "tcp"},
		/* there never was one, so a firewall rule may forward the port */
		{"-", "", ""},
		{"-", "C", ""},
		{"e", "", "tcp note"},
		{"e", "CW", "tcp note"},
		{"e-", "", "tcp"},
		{"-", "CW", "none critical guess note"},
		{"-", "CWF", ""},
		/* it has gone */
		{"t-", "", "none critical guess open note"},
		{"te", "", "none critical guess open note"},
		{"f-", "", "none critical guess open note"},
		{"efe", "", "tcp note"}, /* the host has moved */
		{"tfe", "", "none critical guess open note"},
		{"t?-", "", "none critical guess open note"},
		{"t-", "F", "tcp"},
		{"u-", "C", "udp"},
		{"t-", "CW", "tcp critical note"},
		{"t-t", "", "tcp"},
		{"t-R", "", ""},
		{"t-R", "CW", "none critical guess note"},
		{"tR-", "", "none critical guess open note"},
		/* loopback */
		{"l", "", "tcp critical note"},
		{"tl", "C", "tcp critical note"},
		{"l", "F", "tcp critical note"},
		{"l", "A", "none critical guess local note"},
		{"l", "CWA", "none critical guess local note"},
		{"l", "CAF", "tcp"},
		{"l-", "", "tcp"},
		/* another machine */
		{"s", "CWA", "none critical guess open note"},
		{"s", "CWAF", ""},
		{"s", "CA", ""},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const char *f = rows[i].facts;
		struct kith_listening_history h = {};
		struct kith_listening_verdict v;
		char got[64];

		for (const char *l = rows[i].looks; *l != '\0'; l++)
			if (*l == 'R')
				kith_listening_forget(&h);
			else
				(void)kith_listening_follow(&h, look(*l), 0);
		v = kith_listening_judge(&h, (struct kith_listening_facts){strchr(f, 'C') != NULL,
									   strchr(f, 'W') != NULL,
									   strchr(f, 'F') != NULL,
									   strchr(f, 'A') != NULL});
		(void)snprintf(got, sizeof(got), "%s%s%s%s%s%s", v.word != NULL ? v.word : "",
			       v.is_critical ? " critical" : "", v.is_guess ? " guess" : "",
			       v.fails_open ? " open" : "", v.is_local ? " local" : "",
			       v.note != NULL ? " note" : "");
		if (strcmp(got, rows[i].verdict) != 0)
			fail_msg("\"%s\" with \"%s\" gives \"%s\"", rows[i].looks, f, got);
	}
}

static void a_server_that_has_gone_is_looked_for_most_often(void **)
{
	struct kith_listening_history h = {};
	const struct kith_listening_facts unchecked = {};

	(void)kith_listening_follow(&h, look('t'), 0);
	assert_int_equal(kith_listening_limit_us(kith_listening_judge(&h, unchecked), false),
			 30 * KITH_SECOND);
	(void)kith_listening_follow(&h, look('-'), 0);
	assert_int_equal(kith_listening_limit_us(kith_listening_judge(&h, unchecked), false),
			 2 * KITH_SECOND);
}

static void so_is_a_standby_server_unless_a_check_watches_it(void **)
{
	struct kith_listening_history h = {};
	const struct kith_listening_facts unchecked = {}, checked = {.is_checked = true};

	(void)kith_listening_follow(&h, look('-'), 0);
	assert_int_equal(kith_listening_limit_us(kith_listening_judge(&h, unchecked), false),
			 2 * KITH_SECOND);
	assert_int_equal(kith_listening_limit_us(kith_listening_judge(&h, checked), false),
			 30 * KITH_SECOND);
}

static void only_a_settled_look_spares_the_listing_of_udp(void **)
{
	struct kith_listening_history h = {};

	assert_true(kith_listening_follow(&h, look('t'), 100 * KITH_SECOND));
	assert_false(kith_listening_follow(&h, look('t'), 120 * KITH_SECOND));
	assert_int_equal(kith_listening_former(&h, 129 * KITH_SECOND).protocols, 0);
	assert_int_equal(kith_listening_former(&h, 130 * KITH_SECOND).protocols, KITH_ON_TCP);
}

static void a_possible_client_counts_after_ten_seconds(void **)
{
	struct kith_listening_history h = {};

	(void)kith_listening_follow(&h, (struct kith_listening){.udp_id = 7}, 100 * KITH_SECOND);
	(void)kith_listening_follow(&h, (struct kith_listening){.udp_id = 7}, 105 * KITH_SECOND);
	assert_int_equal(kith_listening_former(&h, 109 * KITH_SECOND).udp_id, 0);
	assert_int_equal(kith_listening_former(&h, 110 * KITH_SECOND).udp_id, 7);
}

static void the_marks_follow_the_meta(void **)
{
	static const char wanted[] = "\x82\xABkith-socket\xA4none\xAEkith-fail-open\xA4true";
	struct kith_bytes meta = {};
	uint8_t room[512];

	assert_false(kith_listening_mark(&meta, room, sizeof(wanted) - 2, "none", true));
	assert_int_equal(meta.len, 0);
	assert_true(kith_listening_mark(&meta, room, sizeof(wanted) - 1, "none", true));
	assert_memory_equal(meta.p, wanted, sizeof(wanted) - 1);
	/* From 16 pairs on, the map has a longer head. */
	for (int pairs = 2; pairs < 17; pairs++)
		assert_true(kith_listening_mark(&meta, room, sizeof(room), "tcp", false));
	assert_int_equal(meta.len, 2 + sizeof(wanted) - 1 + 15 * strlen(".kith-socket.tcp"));
	assert_memory_equal(meta.p, "\xDE\x00\x11", 3);
	assert_memory_equal(meta.p + 3, wanted + 1, sizeof(wanted) - 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_verdict),
		cmocka_unit_test(a_server_that_has_gone_is_looked_for_most_often),
		cmocka_unit_test(so_is_a_standby_server_unless_a_check_watches_it),
		cmocka_unit_test(only_a_settled_look_spares_the_listing_of_udp),
		cmocka_unit_test(a_possible_client_counts_after_ten_seconds),
		cmocka_unit_test(the_marks_follow_the_meta),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
