/* SPDX-License-Identifier: ISC */
#include "codec/expr.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* An object is its fields as text: "Name=web-1|Port=80|Tags=a,b|Meta=env:prod,a.b:x". */
static bool next_part(const char *value, size_t len, size_t *at, struct kith_bytes *part)
{
	size_t start = *at;

	if (start >= len)
		return false;
	while (*at < len && value[*at] != ',')
		++*at;
	*part = (struct kith_bytes){(const uint8_t *)value + start, *at - start};
	++*at;
	return true;
}

static bool next(const struct kith_expr_field *row, const void *object, size_t *at,
		 struct kith_expr_value *v)
{
	const size_t name_len = strlen(row->name);
	const char *p = object;

	while (strncmp(p, row->name, name_len) != 0 || p[name_len] != '=') {
		p = strchr(p, '|');
		if (p == NULL)
			return false;
		p++;
	}
	p += name_len + 1;
	if (row->kind == KITH_EXPR_LIST || row->kind == KITH_EXPR_MAP || row->is_each) {
		if (!next_part(p, strcspn(p, "|"), at, &v->text))
			return false;
		if (row->kind == KITH_EXPR_MAP) {
			const uint8_t *colon = memchr(v->text.p, ':', v->text.len);

			v->key = (struct kith_bytes){v->text.p, (size_t)(colon - v->text.p)};
			v->text.len -= v->key.len + 1;
			v->text.p = colon + 1;
		}
		return true;
	}
	v->text = (struct kith_bytes){(const uint8_t *)p, strcspn(p, "|")};
	v->number = strtol(p, NULL, 10);
	return true;
}

#define FIELD(n, k, ...) {.name = n, .kind = KITH_EXPR_##k, __VA_ARGS__}
static const struct kith_expr_field rows[] = {
	FIELD("Name", TEXT), FIELD("Port", NUMBER), FIELD("Tags", LIST), FIELD("Meta", MAP), FIELD("Rtt", TIME),
	FIELD("Up", BOOL), FIELD("State", TEXT, .words = "good bad"),
	FIELD("Checks.Status", TEXT, .is_each = true), FIELD("Node.Meta", MAP),
};
enum { ROWS = sizeof(rows) / sizeof(rows[0]) };

/* As Consul takes them, and as the command does. */
static const struct kith_expr_fields strict = {
	.rows = rows, .count = ROWS, .has_go_numbers = true, .next = next};
static const struct kith_expr_fields easy = {.rows = rows, .count = ROWS, .next = next, .word = &rows[0]};

static const char object[] = "Name=web-10|Port=80|Tags=v1,blue sky|Meta=env:prod,a.b:x,none:|Rtt=1500|Up=1|"
			     "State=good|Checks.Status=passing,warning|Node.Meta=os:linux";

static struct kith_bytes bytes(const char *text)
{
	return (struct kith_bytes){(const uint8_t *)text, strlen(text)};
}

static void expect(const struct kith_expr_fields *fields, const char *text, bool is)
{
	char why[KITH_EXPR_WHY_MAX];
	struct kith_expr e;

	if (kith_expr_parse(&e, fields, bytes(text), why) != 0)
		fail_msg("'%s': %s", text, why);
	if (kith_expr_matches(&e, object) != is)
		fail_msg("'%s' is %s", text, is ? "false" : "true");
}

static void consul_s_filters_mean_the_same(void **state)
{
	static const struct {
		const char *text;
		bool is;
	} cases[] = {
		{"", true}, {"  ", true},
		{"Name == \"web-10\"", true}, {"Name == `web-10`", true}, {"Name != \"web-10\"", false},
		{"Name==\"web-10\"", true}, {"Port == 80", true}, {"Port == \"80\"", true}, {"Port != 80", false},
		{"Port == -1", false}, {"Up == true", true}, {"Up == false", false},
		{"v1 in Tags", true}, {"v2 in Tags", false}, {"v2 not in Tags", true},
		{"\"blue sky\" in Tags", true}, {"Tags contains v1", true}, {"Tags not contains v1", false},
		{"Tags is empty", false}, {"Tags is not empty", true},
		{"Name contains \"eb\"", true}, {"\"eb-1\" in Name", true}, {"Name contains \"\"", true},
		{"Name matches \"^web-[0-9]+$\"", true}, {"Name matches `^web-\\d+$`", true},
		{"Name matches \"^web-\\\\d+$\"", true}, {"Name not matches `web`", false},
		{"Meta.env == prod", true}, {"Meta[\"env\"] == prod", true}, {"Meta.env != prod", false},
		{"Meta.gone == prod", false}, {"Meta.gone != prod", true}, {"env in Meta", true},
		{"gone in Meta", false}, {"Meta contains env", true}, {"Meta is empty", false},
		{"Meta[\"a.b\"] == x", true}, {"Node.Meta.os == linux", true}, {"Node.Meta[\"os\"] != linux", false},
		{"Meta.none is empty", true}, {"Meta.gone is empty", true}, {"Meta.env is not empty", true},
		{"Up == True", true}, {"Up == False", false}, {"Up != 0", true}, {"Up == \"T\"", true},
		{"Port != 9223372036854775807", true},
		{"Name == \"\\x77\\145\\u0062\\U0000002d10\"", true}, {"Name contains \"\\t\"", false},
		{"Name matches \"^[^\\u00e9\\u20ac\\U0001F600]+$\"", true}, {"Name contains \"\\x00\"", false},
		{"Node[\"Meta\"].os == linux", true}, {"Node[ `Meta` ][\"os\"]==linux", true},
		{"os in Node[\"Meta\"]", true}, {"a[\"b\"] in Meta", true}, {"Meta contains a[`b`]", true},
		/* any check will do */
		{"Checks.Status == warning", true}, {"Checks.Status != passing", true},
		{"Checks.Status == critical", false}, {"Checks.Status matches `^pass`", true},
		{"Checks.Status not matches `ing$`", false},
		/* not, then and, then or */
		{"not Port == 80 or Port == 80", true}, {"not (Port == 80 or Port == 80)", false},
		{"Port == 1 and Port == 2 or Port == 80", true}, {"Port == 80 or Port == 1 and Port == 2", true},
		{"(Port == 80 or Port == 1) and Port == 2", false}, {"not not Port == 80", true},
		{"not Port == 1 and not Port == 2", true}, {"((Port == 80))", true}, {"(Port==80)and(Up==true)", true},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		expect(&strict, cases[i].text, cases[i].is);
		expect(&easy, cases[i].text, cases[i].is);
	}
}

static void it_says_more_than_consul_s(void **state)
{
	static const struct {
		const char *text;
		bool is;
	} cases[] = {
		{"Port > 79", true}, {"Port > 80", false}, {"Port >= 80", true}, {"Port<81", true}, {"Port <= 79", false},
		{"Rtt < 1.6ms", true}, {"Rtt < 1ms", false}, {"Rtt == 1500us", true}, {"Rtt > 0.001s", true},
		{"Rtt < 1m and Rtt < 1h", true}, {"Rtt < 0.0000000000000001s", false},
		{"Name > web-9", true}, {"Name < web-11", true}, {"Name >= web-010", true}, {"Name < web", false},
		{"Name > web", true}, {"Name > x", false},
		{"Meta.gone < x", false}, {"Meta.gone > x", false}, {"not Meta.gone < x", true},
		{"Name=web-*", true}, {"Name = web-*", true}, {"Name= web-*", true}, {"Name=web-?", false},
		{"Name=db-*,web-*", true}, {"Name=db-*,x", false}, {"Name=\"db-*,web-*\"", false},
		{"Tags=blue*", true}, {"Tags=v2,v1", true}, {"Tags='blue sky'", true}, {"Port=80,81", true},
		{"State=good", true}, {"State=bad,good", true}, {"State=b*", false}, {"Meta:env=pr*", true},
		{"Meta.none=", true}, {"Meta.env=", false}, {"(Meta.none=)", true}, {"Tags matches `sky$`", true},
		{"Name == 'web-10'", true}, {"Name == \"web-*\"", false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		expect(&strict, cases[i].text, cases[i].is);
		expect(&easy, cases[i].text, cases[i].is);
	}
}

static void words_stand_side_by_side(void **state)
{
	static const struct {
		const char *text;
		bool is;
	} cases[] = {
		{"web-10", true}, {"web-*", true}, {"db-*", false}, {"\"web-10\"", true}, {"db-1,web-10", true},
		{"db-* web-*", true}, {"db-* web-* Port=81", false}, {"db-* Port=80 web-*", true},
		{"db-* Port=81 web-* Port=80 x", true}, {"Meta:env", true}, {"Meta:gone", false},
		{"Meta:env=x Meta:env=prod", true}, {"Meta:env=prod Meta:none=x", false},
		{"not db-*", true}, {"not web-* db-*", false}, {"not db-* web-*", true}, {"not db-* not x", true},
		{"not web-1 not web-10", false}, {"not (db-* x)", true}, {"(db-*) web-*", false},
		{"web-* and db-*", false}, {"db-* or web-* Port=80", true}, {"Port=80\nMeta.none=\nweb-*", true},
		{"web-* Port == 81", false}, {"Port == 80 Port == 81", false}, {"Port=81 (web-* db-*)", false},
		{"(web-* db-*) Port=80", true},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		expect(&easy, cases[i].text, cases[i].is);
}

#define ESCAPE "invalid escape: write \\\\ for a backslash, or use `...` for literal text"

static void mistakes_are_named_with_their_place(void **state)
{
	static const struct {
		const struct kith_expr_fields *fields;
		const char *text, *why;
	} cases[] = {
		{&strict, "Foo == 1", "filter, character 1, 'Foo': unknown field; use one of: Name, Port, Tags, "
				      "Meta.KEY, Rtt, Up, State, Checks.Status, Node.Meta.KEY"},
		{&strict, "Name", "filter, character 1, 'Name': expected an operator: ==, !=, <, >, in, contains, "
				  "matches, is empty"},
		{&strict, "Name == a Name == b", "filter, character 11: expected 'and', 'or' or the end of the filter"},
		{&strict, "Name ==", "filter, character 8: expected a value"},
		{&strict, "Name == a and", "filter, character 14: expected a condition"},
		{&strict, "(Name == a", "filter, character 11: the closing ) is missing"},
		{&strict, "Name == a)", "filter, character 10: expected 'and', 'or' or the end of the filter"},
		{&strict, "Name == \"a", "filter, character 9: the closing quote is missing"},
		{&strict, "Name == \"a\\d\"", "filter, character 11: " ESCAPE},
		{&strict, "Name == \"a\\x4", "filter, character 11: " ESCAPE},
		{&strict, "Name == \"a\\", "filter, character 11: " ESCAPE},
		{&strict, "Name == \"a\\400\"", "filter, character 11: " ESCAPE},
		{&strict, "Name == \"a\\ud800\"", "filter, character 11: " ESCAPE},
		{&strict, "Port == \"08\"", "filter, character 10, '08': expected a number without a unit"},
		{&strict, "Port == x", "filter, character 9, 'x': expected a number without a unit"},
		{&strict, "Port == 9223372036854775808", "filter, character 9, '9223372036854775808': expected a "
							 "number without a unit"},
		{&strict, "Rtt < 5", "filter, character 7, '5': expected a duration, such as 5ms or 1.5s"},
		{&strict, "Rtt < .s", "filter, character 7, '.s': expected a duration, such as 5ms or 1.5s"},
		{&strict, "Up == yes", "filter, character 7, 'yes': expected true or false"},
		{&strict, "State == ugly", "filter, character 10, 'ugly': unknown State; use one of: good, bad"},
		{&strict, "State=good,ugly", "filter, character 12, 'ugly': unknown State; use one of: good, bad"},
		{&strict, "Tags == a", "filter, character 1, 'Tags': the field has several values: use FIELD=GLOB, or "
				       "FIELD contains VALUE"},
		{&strict, "Port matches a", "filter, character 1, 'Port': the field is not a string: use ==, !=, <, <=, > or >="},
		{&strict, "Meta == a", "filter, character 1, 'Meta': expected a key, as in FIELD.KEY"},
		{&strict, "Meta. == a", "filter, character 1, 'Meta.': the key is missing"},
		{&strict, "Meta[\"a\" == a", "filter, character 7, 'a': the closing ] is missing"},
		{&strict, "(Meta[\"a\"", "filter, character 8, 'a': the closing ] is missing"},
		{&strict, "Name matches `(`", "filter, character 15, '(': the closing ) is missing"},
		{&easy, "Name == web-*", "filter, character 9, 'web-*': == and != compare literally: quote the value, or "
					 "use FIELD=GLOB"},
		{&easy, "web && db", "filter, character 5, '&&': unknown operator: use and, or, not"},
		{&easy, "a or", "filter, character 5: expected a condition"},
		{&easy, "web-* not", "filter, character 10: expected a condition"},
		{&easy, "Name:x", "filter, character 1, 'Name:x': unknown field; use one of: Name, Port, Tags, "
				  "Meta.KEY, Rtt, Up, State, Checks.Status, Node.Meta.KEY"},
	};
	char why[KITH_EXPR_WHY_MAX];
	struct kith_expr e;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (kith_expr_parse(&e, cases[i].fields, bytes(cases[i].text), why) != KITH_EINVAL)
			fail_msg("'%s' is taken", cases[i].text);
		assert_string_equal(why, cases[i].why);
	}
	assert_int_equal(kith_expr_parse(&e, &easy, (struct kith_bytes){(const uint8_t *)"a\0b", 3}, why),
			 KITH_EINVAL);
}

/* "OPEN OPEN ... MIDDLE CLOSE CLOSE ..." */
static int parse_nested(const char *open, int times, const char *close)
{
	char text[1024] = "", why[KITH_EXPR_WHY_MAX];
	size_t len = 0;
	struct kith_expr e;

	for (int i = 0; i < 2 * times + 1; i++) {
		const char *part = i < times ? open : i == times ? "a" : close;

		memcpy(text + len, part, strlen(part));
		len += strlen(part);
	}
	return kith_expr_parse(&e, &easy, (struct kith_bytes){(const uint8_t *)text, len}, why);
}

static void depth_number_and_length_are_bounded(void **state)
{
	char text[KITH_EXPR_TEXT_MAX + 1], why[KITH_EXPR_WHY_MAX];
	struct kith_bytes longest = {(const uint8_t *)text, KITH_EXPR_TEXT_MAX};
	struct kith_expr e;

	(void)state;
	assert_int_equal(parse_nested("(", KITH_EXPR_DEPTH_MAX, ")"), 0);
	assert_int_equal(parse_nested("(", KITH_EXPR_DEPTH_MAX + 1, ")"), KITH_ETOOBIG);
	assert_int_equal(parse_nested("not ", KITH_EXPR_DEPTH_MAX, ""), 0);
	assert_int_equal(parse_nested("not ", KITH_EXPR_DEPTH_MAX + 1, ""), KITH_ETOOBIG);
	/* a test and what joins it to the one before */
	assert_int_equal(parse_nested("a or ", KITH_EXPR_NODES_MAX / 2 - 1, ""), 0);
	assert_int_equal(parse_nested("a or ", KITH_EXPR_NODES_MAX / 2, ""), KITH_ETOOBIG);
	assert_int_equal(parse_nested("a ", KITH_EXPR_NODES_MAX / 2, ""), KITH_ETOOBIG);
	assert_int_equal(parse_nested("a,", KITH_EXPR_NODES_MAX / 2, ""), KITH_ETOOBIG);
	memset(text, 'a', sizeof(text));
	assert_int_equal(kith_expr_parse(&e, &easy, longest, why), 0);
	longest.len++;
	assert_int_equal(kith_expr_parse(&e, &easy, longest, why), KITH_ETOOBIG);
}

static void it_knows_what_is_asked_about(void **state)
{
	char why[KITH_EXPR_WHY_MAX];
	struct kith_expr e, copy;

	(void)state;
	assert_int_equal(kith_expr_parse(&e, &easy, bytes("web-* or not Port == 80"), why), 0);
	assert_true(kith_expr_asks(&e, "Name"));
	assert_true(kith_expr_asks(&e, "Port"));
	assert_false(kith_expr_asks(&e, "State"));
	copy = e;
	memset(&e, 0xFF, sizeof(e));
	assert_true(kith_expr_matches(&copy, object));
}

static void a_leading_zero_is_octal_only_for_consul(void **state)
{
	(void)state;
	expect(&easy, "Port == \"080\"", true);
	expect(&easy, "Port='0120'", false);
	expect(&strict, "Port == \"0120\" and Port == \"0x50\"", true);
	expect(&strict, "Port == \"+8_0\" and Port == `0b1010000`", true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leading_zero_is_octal_only_for_consul),
		cmocka_unit_test(consul_s_filters_mean_the_same),
		cmocka_unit_test(it_says_more_than_consul_s),
		cmocka_unit_test(words_stand_side_by_side),
		cmocka_unit_test(mistakes_are_named_with_their_place),
		cmocka_unit_test(depth_number_and_length_are_bounded),
		cmocka_unit_test(it_knows_what_is_asked_about),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
