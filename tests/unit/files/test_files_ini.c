/* SPDX-License-Identifier: ISC */
#include "files/ini.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

struct seen {
	char text[8192];
};

static void on_item(void *ctx, const struct kith_ini_item *item)
{
	struct seen *s = ctx;
	size_t len = strlen(s->text);

	snprintf(s->text + len, sizeof s->text - len, "%u[%s]%s%s=%s\n", item->line, item->section,
		 item->continued ? "+" : "", item->key, item->value);
}

static void parse(const char *text, size_t len, struct seen *s, struct kith_report *r)
{
	struct kith_ini ini = {.file = "f", .at = text, .end = text + len, .report = r};
	struct kith_ini_item item;

	while (kith_ini_next(&ini, &item))
		on_item(s, &item);
}

/* Items and mistakes of `text`, items first. */
static void claim(const char *text, size_t len, const char *items, const char *mistakes)
{
	struct seen s = {""};
	struct kith_report r = {0};

	parse(text, len, &s, &r);
	assert_string_equal(s.text, items);
	assert_string_equal(kith_report_text(&r), mistakes);
	kith_report_clear(&r);
}

#define CLAIM(text, items, mistakes) claim(text, sizeof(text) - 1, items, mistakes)

static void lines_are_numbered(void **state)
{
	(void)state;
	CLAIM("", "", "");
	CLAIM("a = 1\n\n; b = 2\n# c = 3\n[s]\nd=4 ; five\ne = 5", "1[]a=1\n6[s]d=4\n7[s]e=5\n", "");
	CLAIM("\xef\xbb\xbf" "a = 1\r\nb =\r\n", "1[]a=1\n2[]b=\n", "");
	CLAIM("url = http://x/;y # z\n", "1[]url=http://x/;y # z\n", "");
}

static void blank_continues(void **state)
{
	(void)state;
	CLAIM("a = 1\n\t2\n  b = 3\nc = 4\n", "1[]a=1\n2[]+a=2\n3[]+a=b = 3\n4[]c=4\n", "");
	/* There is nothing to continue at the start of a section. */
	CLAIM("a = 1\n[s]\n  b = 2\n", "1[]a=1\n3[s]b=2\n", "");
	/* Nor is there behind a line without a key. */
	CLAIM("a = 1\n= 2\n  b = 3\n", "1[]a=1\n3[]b=3\n", "f:2: syntax error: missing key before '='\n");
}

static void all_syntax_errors(void **state)
{
	(void)state;
	CLAIM("a\nb = 1\nc\n= 3\n", "2[]b=1\n",
	      "f:1: syntax error: expected a comment, a [section] or KEY = VALUE\n"
	      "f:3: syntax error: expected a comment, a [section] or KEY = VALUE\n"
	      "f:4: syntax error: missing key before '='\n");
	CLAIM("last", "", "f:1: syntax error: expected a comment, a [section] or KEY = VALUE\n");
	CLAIM("[s] x\na = 1\n[t] ; x\nb = 2\n", "2[s]a=1\n4[t]b=2\n",
	      "f:1: only a comment (; ...) may follow ']'\n");
	claim("a = 1\nb\0c = 2\n", 14, "1[]a=1\n",
	      "f:2: the line contains a NUL byte; this is not a text file\n");
}

static void broken_section_takes_nothing(void **state)
{
	(void)state;
	CLAIM("[a]\nx = 1\n[b\nx = 2\n  y\nz\n[c]\nx = 3\n", "2[a]x=1\n8[c]x=3\n",
	      "f:3: the section's ']' is missing; its settings were not read\n");
	CLAIM("[0123456789012345678901234567890123456789012345678]\nx = 1\n", "",
	      "f:1: the section's name is longer than 48 characters; its settings were not read\n");
}

static void long_lines(void **state)
{
	char text[9000];

	(void)state;
	snprintf(text, sizeof text, "a = %04092d\r\nb = %04093d\nc = 1\n", 1, 2);
	{
		struct seen s = {""};
		struct kith_report r = {0};

		parse(text, strlen(text), &s, &r);
		assert_string_equal(kith_report_text(&r),
				    "f:2: the line is longer than 4096 bytes; shorten it\n");
		assert_int_equal(strlen(s.text), strlen("1[]a=\n") + 4092 + strlen("3[]c=1\n"));
		kith_report_clear(&r);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_are_numbered),
		cmocka_unit_test(blank_continues),
		cmocka_unit_test(all_syntax_errors),
		cmocka_unit_test(broken_section_takes_nothing),
		cmocka_unit_test(long_lines),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
