/* SPDX-License-Identifier: ISC */
/* Property: random settings are read back unchanged, whatever the layout of their file. */
#include "base/rng.h"
#include "base/text.h"
#include "files/ini.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { FILES = 2000, ITEMS = 12, WORD_SIZE = 16 };

struct expected {
	char section[WORD_SIZE], key[WORD_SIZE], value[WORD_SIZE];
	unsigned line;
	bool continued;
};

static struct kith_rng rng;

static const char *one_of(const char *a, const char *b, const char *c)
{
	const char *const all[] = {a, b, c};

	return all[kith_rng_below(&rng, 3)];
}

static void draw_word(char out[WORD_SIZE], bool is_value)
{
	struct kith_text t;

	kith_text_init(&t, out, WORD_SIZE);
	kith_text_str(&t, one_of("a", "Z", "7"));
	for (uint32_t n = kith_rng_below(&rng, 5); n > 0; n--) {
		kith_text_str(&t, one_of("-", ".", "b"));
		if (is_value)
			kith_text_str(&t, one_of(one_of(";", " #", "="), one_of(":", "[]", "\""),
						 "\xc3\xa9"));
	}
}

static void end_line(struct kith_text *t, const char *newline, struct expected *e)
{
	kith_text_str(t, one_of("", " \t", " ; a = [b]"));
	kith_text_str(t, newline);
	e->line++;
}

/* Writes the item that follows *e, and updates *e to describe it. */
static void write_item(struct kith_text *t, const char *newline, struct expected *e)
{
	const bool has_header = e->line == 0 || kith_rng_below(&rng, 4) == 0;

	if (has_header) {
		draw_word(e->section, false);
		kith_text_str(t, one_of("[", "[", "\xef\xbb\xbf["));
		kith_text_str(t, e->section);
		kith_text_str(t, one_of("]", "];c", "] # c"));
		end_line(t, newline, e);
	}
	if (kith_rng_below(&rng, 3) == 0) {
		kith_text_str(t, one_of("", "  # a = b", ";[c]"));
		end_line(t, newline, e);
	}
	e->continued = !has_header && kith_rng_below(&rng, 3) == 0;
	if (e->continued) {
		kith_text_str(t, one_of("   ", "\t\t\t", "        "));
	} else {
		draw_word(e->key, false);
		kith_text_str(t, "  ");
		kith_text_str(t, e->key);
		kith_text_str(t, one_of("=", "\t= ", ": "));
	}
	draw_word(e->value, true);
	kith_text_str(t, e->value);
	end_line(t, newline, e);
}

static bool stands_alone(const struct kith_ini_indented *line)
{
	return !line->is_deeper;
}

static void check_one_file(void)
{
	const char *newline = one_of("\n", "\r\n", "\r");
	struct expected all[ITEMS], e = {.line = 0};
	struct kith_report report = {0};
	char text[4096];
	struct kith_ini ini = {.at = text, .report = &report, .stands_alone = stands_alone};
	struct kith_ini_item item;
	struct kith_text t;

	kith_text_init(&t, text, sizeof text);
	for (int i = 0; i < ITEMS; i++) {
		write_item(&t, newline, &e);
		all[i] = e;
	}
	ini.end = text + t.len - kith_rng_below(&rng, 2);
	for (int i = 0; i < ITEMS; i++) {
		assert_true(kith_ini_next(&ini, &item));
		assert_string_equal(item.section, all[i].section);
		assert_string_equal(item.key, all[i].key);
		assert_string_equal(item.value, all[i].value);
		assert_int_equal(item.line, all[i].line);
		assert_int_equal(item.continued, all[i].continued);
	}
	assert_false(kith_ini_next(&ini, &item));
	assert_string_equal(kith_report_text(&report), "");
}

static void layout_changes_no_item(void **state)
{
	static const uint8_t seed[16] = {1};

	(void)state;
	kith_rng_init(&rng, seed);
	for (int i = 0; i < FILES; i++)
		check_one_file();
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(layout_changes_no_item)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
