/* SPDX-License-Identifier: ISC */
#include "cli/dispatch.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

/* No line is wider than a terminal of 80 columns. One blank line may separate paragraphs. */
static void assert_fits(const char *text)
{
	while (*text != '\0') {
		size_t len = strcspn(text, "\n");

		assert_in_range(len, 1, 80);
		text += len + (text[len] == '\n');
		text += text[0] == '\n' && text[1] != '\0';
	}
}

static void assert_flags(const struct kith_flag *flags, const struct kith_flag *others)
{
	for (const struct kith_flag *f = flags; f != NULL && f->name != NULL; f++) {
		assert_true(*f->help != '\0');
		for (const struct kith_flag *g = others; g != NULL && g->name != NULL; g++) {
			if (f == g)
				continue;
			assert_string_not_equal(f->name, g->name);
			if (f->letter != 0)
				assert_int_not_equal(f->letter, g->letter);
		}
	}
}

static void every_row_is_whole(void **state)
{
	(void)state;
	for (size_t i = 0; kith_verbs[i] != NULL; i++) {
		const struct kith_verb *v = kith_verbs[i];

		assert_true(*v->name != '\0' && *v->synopsis != '\0' && *v->group != '\0');
		assert_non_null(v->run);
		assert_fits(v->help);
		assert_true(v->operands_max < 0 || v->operands_min <= v->operands_max);
		assert_int_equal(*v->args != '\0', v->operands_max != 0);
		if (v->operands != KITH_OPERANDS_LOCAL_IDS) /* which may add words to the ids */
			assert_int_equal(v->operands == KITH_OPERANDS_WORDS, v->words != NULL);
	}
}

static void flags_do_not_collide(void **state)
{
	(void)state;
	assert_flags(kith_global_flags, kith_global_flags);
	for (size_t i = 0; kith_verbs[i] != NULL; i++) {
		const struct kith_verb *v = kith_verbs[i];

		assert_flags(v->flags, v->flags);
		assert_flags(v->flags, kith_global_flags);
	}
}

static void assert_not_swallowed(const struct kith_verb *v, const char *flag, const char *next)
{
	char words[3][48];
	char *argv[] = {words[0], words[1], words[2], NULL};
	struct kith_args a = {.given_count = 0};
	struct kith_cli c = {.err = NULL};

	snprintf(words[0], sizeof(words[0]), "%s", v->name);
	snprintf(words[1], sizeof(words[1]), "--%s", flag);
	snprintf(words[2], sizeof(words[2]), "%s", next);
	if (kith_args_after(&c, &a, 3, argv, 0, v->flags, v->operands == KITH_OPERANDS_COMMAND) !=
		    KITH_EXIT_USAGE ||
	    strstr(c.failure.message, "needs a value, but") == NULL)
		fail_msg("kith %s --%s swallows %s", v->name, flag, next);
}

static void assert_swallows_none(const struct kith_verb *v, const struct kith_flag *flags,
				 const struct kith_flag *following)
{
	char next[48];

	if (flags == NULL || following == NULL)
		return;
	for (const struct kith_flag *f = flags; f->name != NULL; f++)
		for (const struct kith_flag *g = following; f->value != NULL && g->name != NULL; g++) {
			snprintf(next, sizeof(next), "--%s", g->name);
			assert_not_swallowed(v, f->name, next);
			if (g->letter != 0)
				assert_not_swallowed(v, f->name, (const char[]){'-', g->letter, '\0'});
		}
}

static void no_flag_swallows_another(void **)
{
	for (size_t i = 0; kith_verbs[i] != NULL; i++) {
		const struct kith_flag *const tables[] = {kith_global_flags, kith_verbs[i]->flags};

		for (int pair = 0; pair < 4; pair++)
			assert_swallows_none(kith_verbs[i], tables[pair / 2], tables[pair % 2]);
	}
}

static void names_are_unique_and_groups_hang_together(void **state)
{
	(void)state;
	for (size_t i = 0; kith_verbs[i] != NULL; i++) {
		const struct kith_verb *v = kith_verbs[i];
		bool ended = false;

		assert_ptr_equal(kith_verb_find(kith_verbs, v->name), v);
		for (size_t k = i; kith_verbs[k] != NULL; k++) {
			const struct kith_verb *w = kith_verbs[k];

			ended |= strcmp(w->group, v->group) != 0;
			assert_false(ended && strcmp(w->group, v->group) == 0);
		}
	}
	assert_null(kith_verb_find(kith_verbs, "member"));
	assert_null(kith_verb_find(kith_verbs, ""));
}

static void guesses(void **state)
{
	static const char *const table[][2] = {
		{"member", "members"}, {"mebmers", "members"}, {"stauts", "status"},
		{"stat", "stats"}, {"jion", "join"}, {"admin", "admit"}, {"hlep", "help"},
		{"x", NULL}, {"frobnicate", NULL}, {"how", NULL},
		{"force-leave", "forget"}, {"maint", "drain"}, /* Serf's, Consul's */
		{"unregister", "deregister"}, {"remove", "deregister"}, {"nodes", "members"},
		{"logs", "watch"}, {"stop", "leave"}, {"validate", "config"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(table) / sizeof(*table); i++) {
		const struct kith_verb *v = kith_verb_guess(kith_verbs, table[i][0]);

		if (table[i][1] == NULL)
			assert_null(v);
		else
			assert_string_equal(v != NULL ? v->name : "none", table[i][1]);
	}
}

static void hints_address_the_named_member(void **state)
{
	static const struct {
		const char *via, *socket, *hint, *printed; /* NULL: the hint is unchanged */
	} rows[] = {
		{NULL, NULL, "To undo: kith deregister web", NULL},
		{"root@b", NULL, "To undo: kith deregister web", "To undo: kith deregister web --via root@b"},
		{"b", "/a b", "To undo: kith undrain", "To undo: kith undrain --via b --socket '/a b'"},
		{"b", NULL, "To undo: kith undrain -- -x", "To undo: kith undrain --via b -- -x"},
		{"b", NULL, "kith tag set 'a=kith reload'", "kith tag --via b set 'a=kith reload'"},
		{NULL, "/s", "To end it early: kith chaos off", "To end it early: kith chaos --socket /s off"},
		{"b", NULL, "see kith status; then: kith reload",
		 "see kith status --via b; then: kith reload --via b"},
		{"b", NULL, "on that host: kith undrain ID, or kith undrain", NULL},
		{"b", NULL, "run on each other host: kith release b", NULL},
		{"b", NULL, "on that host: start it; or: kith forget c",
		 "on that host: start it; or: kith forget --via b c"},
		{NULL, "/s", "If other hosts list it, run there: kith forget NAME", NULL},
		{"b", NULL, "see kith help drain", NULL},
		{NULL, "/s", "kith override lists them", "kith override --socket /s lists them"},
		{NULL, "/s", "see kith why c", "see kith why --socket /s c"},
		{"b", NULL, "run kith promote db", "run kith promote --via b db"},
		{"b", NULL, "see kith authority list", "see kith authority list --via b"},
		{"b", NULL, "see kith key list, or kith authority seeds; then kith join FILE", NULL},
		{"b", NULL, "run on the other's host: kith promote ID", NULL},
		{"b", NULL, "this kith is older", NULL},
		{NULL, "/s", "To prevent that: kith leave --permanent",
		 "To prevent that: kith leave --socket /s --permanent"},
		{"b", NULL, "To undo: kith tag set 'a=don'\\''t kith drain -- x'",
		 "To undo: kith tag --via b set 'a=don'\\''t kith drain -- x'"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		char text[128] = "";
		struct kith_cli c = {.err = fmemopen(text, sizeof(text), "w"),
				     .via_flag = rows[i].via, .socket_flag = rows[i].socket,
				     .verbs = kith_verbs, .member_verb_len = kith_member_verb_len};

		assert_non_null(c.err);
		kith_cli_print_hint(&c, c.err, rows[i].hint);
		assert_int_equal(fclose(c.err), 0);
		text[strcspn(text, "\n")] = '\0';
		assert_string_equal(text, rows[i].printed != NULL ? rows[i].printed : rows[i].hint);
	}
}

static void a_command_in_the_users_text_stays(void **state)
{
	char text[256] = "";
	struct kith_cli c = {.err = fmemopen(text, sizeof(text), "w"), .via_flag = "b",
			     .verbs = kith_verbs, .member_verb_len = kith_member_verb_len};

	(void)state;
	assert_non_null(c.err);
	kith_cli_say(&c, "%s is new", "motd=run kith reload");
	kith_cli_fail(&c, KITH_EXIT_NO, "not_serving", "see kith status", "%s", "ask for kith drain");
	kith_cli_report(&c);
	assert_int_equal(fclose(c.err), 0);
	assert_string_equal(text, "motd=run kith reload is new\nkith: ask for kith drain\n"
				  "      see kith status --via b\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_row_is_whole),
		cmocka_unit_test(flags_do_not_collide),
		cmocka_unit_test(no_flag_swallows_another),
		cmocka_unit_test(names_are_unique_and_groups_hang_together),
		cmocka_unit_test(guesses),
		cmocka_unit_test(hints_address_the_named_member),
		cmocka_unit_test(a_command_in_the_users_text_stays),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
