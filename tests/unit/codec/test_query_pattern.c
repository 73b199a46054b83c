/* SPDX-License-Identifier: ISC */
#include "codec/pattern.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct kith_bytes bytes(const char *text)
{
	return (struct kith_bytes){(const uint8_t *)text, strlen(text)};
}

static void regular_expressions_as_re2_means_them(void **state)
{
	static const struct {
		const char *pattern, *text;
		bool is;
	} rows[] = {
		{"", "", true},              {"", "anything", true},        {"web", "a web page", true},
		{"web", "we b", false},      {"^web$", "web", true},        {"^web$", "web-1", false},
		{"^web", "a web", false},    {"web$", "a web", true},       {"web$", "web a", false},
		{"^web-[0-9]+$", "web-12", true}, {"^web-[0-9]+$", "web-", false},
		{"^alive|failed$", "alivexx", true}, {"^alive|failed$", "xxfailed", true},
		{"^alive|failed$", "xxalive", false}, {"^(a|b|cd)$", "cd", true}, {"^(a|b|cd)$", "bd", false},
		{"^(|a)b$", "b", true},      {"^(a|)b$", "ab", true},       {"^()*x$", "x", true},
		{"^\\d+$", "12", true},      {"^\\d+$", "1a", false},       {"^\\w+$", "a_b9", true},
		{"^\\w+$", "a-b", false},    {"^\\D+$", "abc", true},       {"^\\D+$", "a1", false},
		{"^\\S+$", "a b", false},    {"^a\\sb$", "a\tb", true},     {"^[\\d.]+$", "10.0.0.1", true},
		{"^[^\\d]+$", "ab1", false}, {"^[\\D]+$", "ab", true},      {"^[\\D]+$", "1", false},
		{"^a.*?b$", "axxb", true},   {"^a+?b$", "aab", true},       {"^a??b$", "b", true},
		{"^a{2,3}$", "aaa", true},   {"^a{2,3}$", "a", false},      {"^a{2,3}$", "aaaa", false},
		{"^a{2}?$", "aa", true},     {"^a{0}b$", "b", true},        {"^a{0}b$", "ab", false},
		{"^a{0,2}b$", "aab", true},  {"^a{0,2}b$", "aaab", false},  {"^a{2,}$", "a", false},
		{"^a{2,}$", "aaaaa", true},  {"^a{0,}b$", "aaab", true},    {"^a{1,2}$", "aa", true},
		{"^(ab){2}$", "abab", true}, {"^(ab){2}$", "aba", false},   {"^(a|bc){2,3}$", "abcbc", true},
		{"^(a{2}b){2}$", "aabaab", true}, {"^(a{2}b){2}$", "aababb", false},
		{"^a\\.b$", "a.b", true},    {"^a\\.b$", "axb", false},     {"^a\\*$", "a*", true},
		{"^[[:alpha:]]+$", "aZ", true}, {"^[[:alpha:]]+$", "a1", false}, {"^[^[:digit:]]$", "a", true},
		{"^[]a]+$", "]a", true},     {"^[^]]$", "]", false},        {"^[\\]]$", "]", true},
		{"^[a-]$", "-", true},       {"^[a\\-c]$", "b", false},     {"^[+--]$", ",", true},
		{"^[\\.]$", "x", false},     {"a.c", "a\nc", false},        {"a\\nc", "a\nc", true},
		{"\\bweb\\b", "a web-1", true}, {"\\bweb\\b", "cobweb", false}, {"\\Bweb\\b", "cobweb", true},
		{"\\Aweb\\z", "web", true},  {"\\Aweb\\z", "web1", false},
		{"(?i)web", "WEB", true},    {"^(?i)web$", "wEb", true},    {"(?i)[a-c]x", "BX", true},
		{"(?i:a)b", "Ab", true},     {"(?i:a)b", "AB", false},      {"((?i)a)b", "AB", false},
		{"(?i)[^a]", "A", false},    {"^(?:a|b)c$", "bc", true},    {"^(?:a|b)c$", "cc", false},
		{"^.$", "\xC3\xA9", true},   {"^.$", "\xF0\x9F\x98\x80", true}, {"^..$", "\xC3\xA9", false},
		{"^[\xC3\xA0-\xC3\xBC]$", "\xC3\xA9", true}, {"^[\xC3\xA0-\xC3\xBC]$", "e", false},
		{"\xC3\xA9+$", "\xC3\xA9\xC3\xA9", true}, {"^.$", "\xFF", true}, {"^..$", "\xE2\x82", true},
	};
	struct kith_patterns all;
	struct kith_pattern p;
	const char *why = NULL;

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		kith_patterns_init(&all);
		if (kith_pattern_compile(&all, &p, bytes(rows[i].pattern), &why) != 0)
			fail_msg("'%s': %s", rows[i].pattern, why);
		if (kith_pattern_matches(&all, &p, bytes(rows[i].text)) != rows[i].is)
			fail_msg("'%s' on '%s'", rows[i].pattern, rows[i].text);
	}
}

static void what_is_no_pattern_is_refused(void **state)
{
	static const char *const patterns[] = {
		"(", ")", ")(", "(a", "a)", "[", "[a", "[]", "[^]", "a\\", "(a)\\1", "\\pL", "\\q", "[\\b]",
		"(?P<n>a)", "(?=a)", "(?s)a", "a**", "a++", "a*+", "a*?*", "a{2}{2}", "*", "a|*", "(+)", "{2}",
		"a{x}", "a{", "a{2", "a{,2}", "a{3,2}", "a{1001}", "a{99999999999}", "[b-a]", "[a-\\d]",
		"[[:alpha]", "[[:none:]]",
	};
	struct kith_patterns all;
	struct kith_pattern p;
	const char *why;

	(void)state;
	for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
		why = NULL;
		kith_patterns_init(&all);
		if (kith_pattern_compile(&all, &p, bytes(patterns[i]), &why) != KITH_EINVAL)
			fail_msg("'%s' is taken", patterns[i]);
		assert_non_null(why);
	}
}

/* Several of one pool go beside each other, and their sum is bounded. */
static void a_pool_holds_several_and_is_bounded(void **state)
{
	static const char *const wide[] = {"a{600}", "((a{30}){30}){30}", "(a?){300}", "((((a+)+){9})+){99}"};
	struct kith_patterns all;
	struct kith_pattern web, db, p;
	char longer[300];
	const char *why = NULL;

	(void)state;
	kith_patterns_init(&all);
	assert_int_equal(kith_pattern_compile(&all, &web, bytes("^web"), &why), 0);
	assert_int_equal(kith_pattern_compile(&all, &db, bytes("^db|x$"), &why), 0);
	assert_true(kith_pattern_matches(&all, &web, bytes("web-1")));
	assert_false(kith_pattern_matches(&all, &web, bytes("db-1")));
	assert_true(kith_pattern_matches(&all, &db, bytes("db-1")));
	assert_true(kith_pattern_matches(&all, &db, bytes("web-x")));
	for (size_t i = 0; i < sizeof(wide) / sizeof(wide[0]); i++) {
		kith_patterns_init(&all);
		assert_int_equal(kith_pattern_compile(&all, &p, bytes(wide[i]), &why), KITH_ETOOBIG);
		assert_true(all.count <= KITH_PATTERN_STEPS_MAX);
	}
	memset(longer, 'a', sizeof(longer));
	kith_patterns_init(&all);
	assert_int_equal(kith_pattern_compile(&all, &p, (struct kith_bytes){(uint8_t *)longer, 257}, &why),
			 KITH_ETOOBIG);
	assert_int_equal(kith_pattern_compile(&all, &p, (struct kith_bytes){(uint8_t *)longer, 256}, &why),
			 0);
}

/* Those that take a backtracking engine for ever. */
static void the_worst_patterns_take_linear_time(void **state)
{
	static const char *const patterns[] = {"^(a*)*b$", "^(a|a)*b$", "^(a?){99}a{99}b$",
					       "(.*)(.*)(.*)(.*)(.*)b$"};
	static char text[65536];
	struct kith_patterns all;
	struct kith_pattern p;
	const char *why;

	(void)state;
	memset(text, 'a', sizeof(text));
	for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
		kith_patterns_init(&all);
		assert_int_equal(kith_pattern_compile(&all, &p, bytes(patterns[i]), &why), 0);
		assert_false(kith_pattern_matches(&all, &p,
						  (struct kith_bytes){(uint8_t *)text, sizeof(text)}));
	}
}

static void a_text_may_have_any_byte(void **state)
{
	const struct kith_bytes nul = {(const uint8_t *)"a\0b", 3};
	struct kith_patterns all;
	struct kith_pattern p;
	const char *why;

	(void)state;
	kith_patterns_init(&all);
	assert_int_equal(kith_pattern_compile(&all, &p, nul, &why), 0);
	assert_true(kith_pattern_matches(&all, &p, nul));
	assert_false(kith_pattern_matches(&all, &p, bytes("ab")));
	assert_int_equal(kith_pattern_compile(&all, &p, bytes("^$"), &why), 0);
	assert_true(kith_pattern_matches(&all, &p, (struct kith_bytes){NULL, 0}));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(regular_expressions_as_re2_means_them),
		cmocka_unit_test(what_is_no_pattern_is_refused),
		cmocka_unit_test(a_pool_holds_several_and_is_bounded),
		cmocka_unit_test(the_worst_patterns_take_linear_time),
		cmocka_unit_test(a_text_may_have_any_byte),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
