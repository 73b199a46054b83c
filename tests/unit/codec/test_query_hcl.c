/* SPDX-License-Identifier: ISC */
#include "base/mem.h"
#include "codec/hcl_read.h"
#include "codec/json.h"
#include "codec/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { RESULT_SIZE = 256 };

/* Returns the JSON, or the error. */
static const char *convert(const char *hcl, struct kith_buf *lines)
{
	static char result[RESULT_SIZE];
	struct kith_writer w;
	struct kith_buf buf;

	kith_buf_init(&buf, &kith_alloc_libc, KITH_RPC_BODY_MAX);
	kith_write_init(&w, &kith_form_json, &buf);
	if (kith_hcl_read((struct kith_bytes){(const uint8_t *)hcl, strlen(hcl)}, &w, lines, result,
			  sizeof(result)) == 0)
		(void)snprintf(result, sizeof(result), "%.*s", (int)buf.len, (const char *)buf.p);
	else
		assert_int_equal(buf.len, 0);
	kith_buf_fini(&buf);
	return result;
}

static void test_gives_the_value_of_the_json(void **state)
{
	static const char *const rows[][2] = {
		{"", "{}"},
		{"\xEF\xBB\xBF# a\r\n// b\r\n/* c\r\n*/ a = 1 # d", "{\"a\":1}"},
		{"a=true,\"b c\"=false d-1.x=-7,", "{\"a\":true,\"b c\":false,\"d-1.x\":-7}"},
		{"a = [0x1e, 010, 1.5, 1e2,]", "{\"a\":[30,8,1.5,100]}"},
		{"a { b = [] c = {} d {} }", "{\"a\":{\"b\":[],\"c\":{},\"d\":{}}}"},
		{"a \"b\" c { d = 1 }", "{\"a\":{\"b\":{\"c\":{\"d\":1}}}}"},
		{"a { b = 1 } c = 2 a = { b = 3 } a {}",
		 "{\"a\":[{\"b\":1},{\"b\":3},{}],\"c\":2}"},
		{"a = [] a = [{}] a { b = 1 } a = [2]", "{\"a\":[{},{\"b\":1},2]}"},
		{"a = 1 b = 2 a = \"x\"", "{\"a\":\"x\",\"b\":2}"},
		{"a = \"# // /* \\\" \\\\ \\n\"", "{\"a\":\"# // /* \\\" \\\\ \\n\"}"},
		{"a = \"\\x41\\101\\u00e9\\U0001F600\"", "{\"a\":\"AA\xC3\xA9\xF0\x9F\x98\x80\"}"},
		{"a = \"${f(\"x\", {})} $ {\"", "{\"a\":\"${f(\\\"x\\\", {})} $ {\"}"},
		{"a = <<E\n \\n\"\nEx\n\nE\nb = 1", "{\"a\":\" \\\\n\\\"\\nEx\\n\\n\",\"b\":1}"},
		{"a = <<E \r\nx\r\nE \r\n", "{\"a\":\"x\\n\"}"},
		{"# a\rb = <<-E\r x\r y\r E\r", "{\"b\":\"x\\ny\\n\"}"},
		{"a = <<E\nE", "{\"a\":\"\"}"},
		{"a = <<E\n  x\n  E", "{\"a\":\"  x\\n  \"}"},
		{"a = <<-E\n   x\n  y\n  E", "{\"a\":\" x\\ny\\n\"}"},
		{"a = <<-E\n   x\n y\n  E", "{\"a\":\"   x\\n y\\n\"}"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_string_equal(convert(rows[i][0], NULL), rows[i][1]);
}

static void test_errors_name_the_line_and_the_cure(void **state)
{
	static const char *const rows[][2] = {
		{"\na = 10s", "line 2: unexpected '10s'; put a string in double quotes"},
		{"\r\n\ra = b", "line 3: unexpected 'b'; put a string in double quotes"},
		{"a = null", "line 1: unexpected 'null'; put a string in double quotes"},
		{"a = 089", "line 1: unexpected '089'; put a string in double quotes"},
		{"a : 1", "line 1: unexpected ':'; write KEY = VALUE or KEY { ... }"},
		{"a {}\n}", "line 2: unexpected '}'; write KEY = VALUE or KEY { ... }"},
		{"a \"b\"\nc = 1", "line 1: = or { is missing; write KEY = VALUE or KEY { ... }"},
		{"a = [\"b\"\n\"c\"]",
		 "line 2: unexpected string; put a comma between items, and ] after the last"},
		{"\na {\nb {}\n", "line 2: this { has no end; add }"},
		{"a = [\n1", "line 1: this [ has no end; add ]"},
		{"a = \"b\n\"", "line 1: a string has no end; add \" on the same line"},
		{"a = \"${b\"\n", "line 1: a string has ${ without an end; add }"},
		{"a = \"C:\\d\"",
		 "line 1: a string has an invalid escape; write a backslash as \\\\"},
		{"a = \"caf\\xe9\"",
		 "line 1: a string is not UTF-8 text; write a character as \\uXXXX, and no NUL"},
		{"a = 'b'", "line 1: unexpected character; use plain double quotes and blanks"},
		{"/*\n*/\xC2\xA0z = 1",
		 "line 2: unexpected character; use plain double quotes and blanks"},
		{"\n/* a\n", "line 2: a comment has no end; add */"},
		{"a = <<E\nx\n", "line 1: a heredoc has no end; add its name on a line of its own"},
		{"a = <<E x\nE", "line 1: a heredoc needs a name and then a new line; write <<EOF"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_string_equal(convert(rows[i][0], NULL), rows[i][1]);
}

static void test_lines_follow_a_moved_block(void **state)
{
	/* The root, a, its list, the first block, b, 1, the second block, c, its text. */
	static const uint32_t wanted[] = {1, 1, 1, 1, 2, 2, 6, 3, 3};
	struct kith_buf lines;

	(void)state;
	kith_buf_init(&lines, &kith_alloc_libc, sizeof(wanted) + 1);
	(void)convert("a {\nb = 1 }\nc = <<E\nx\nE\na {}", &lines);
	assert_int_equal(lines.len, sizeof(wanted));
	assert_memory_equal(lines.p, wanted, sizeof(wanted));
	kith_buf_fini(&lines);
}

/* Returns `count` times the pattern, each with its number, between two texts. */
static const char *repeated(const char *before, const char *pattern, int count, const char *after)
{
	static char text[4 * KITH_DEFINITION_FILE_TOKENS];
	char *p = stpcpy(text, before);

	for (int i = 0; i < count; i++) {
		p = stpcpy(p, pattern);
		if (p[-1] == 'k')
			p += snprintf(p, 16, "%d=1 ", i);
	}
	memcpy(p, after, strlen(after) + 1);
	return text;
}

static void test_has_the_limits_of_json(void **state)
{
	(void)state;
	assert_int_equal(*convert(repeated("", "a ", 15, "{}"), NULL), '{');
	assert_non_null(strstr(convert(repeated("", "a ", 16, "{}"), NULL), "too deeply"));
	assert_non_null(strstr(convert(repeated("a {} ", "a ", 15, "{}"), NULL), "too deeply"));
	assert_non_null(strstr(convert(repeated("a = ", "[", 100000, ""), NULL), "too deeply"));
	assert_non_null(strstr(convert(repeated("", "a ", 100000, ""), NULL), "too deeply"));
	assert_non_null(
		strstr(convert(repeated("a = [", "1,", KITH_DEFINITION_FILE_TOKENS, "]"), NULL),
		       "too large"));
	assert_int_equal(*convert(repeated("", "k", 1024, ""), NULL), '{');
	assert_non_null(strstr(convert(repeated("", "k", 1025, ""), NULL), "over 1024 keys"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_gives_the_value_of_the_json),
		cmocka_unit_test(test_errors_name_the_line_and_the_cure),
		cmocka_unit_test(test_lines_follow_a_moved_block),
		cmocka_unit_test(test_has_the_limits_of_json),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
