/* SPDX-License-Identifier: ISC */
#include "proxy/mapping.h"
#include "base/bytes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct kith_proxy_settings s;
static char why[KITH_PROXY_WHY_SIZE];

static bool read_file(const char *text)
{
	kith_proxy_settings_clear(&s);
	return kith_proxy_settings_add_file(&s, "f", kith_bytes_of(text), why);
}

static int clear(void **)
{
	kith_proxy_settings_clear(&s);
	return 0;
}

static void a_mapping_has_all_its_parts(void **)
{
	assert_true(read_file(
		"6380=primary.eu.redis:admin where zone=a or zone=b\n[::]:443=pay.query"));
	assert_string_equal(s.mappings[0].name, "redis");
	assert_string_equal(s.mappings[0].port_name, "admin");
	assert_string_equal(s.mappings[0].filter, "tag matches \"(?i)^primary$\" and tag matches "
						  "\"(?i)^eu$\" and (zone=a or zone=b)");
	assert_int_equal(s.mappings[0].listen_count, 2);
	assert_true(s.mappings[1].is_list);
	assert_int_equal(s.mappings[1].listen[0].family, 4);
	assert_int_equal(s.mappings[1].listen[1].family, 6);
}

static void variants_mean_the_same(void **)
{
	static const char *const files[] = {
		"80=v2.web\nallow 10.0.0.1/32\nhold 2s\n",
		"\xef\xbb\xbf# ports\r\n80=v2.web\r\nallow 10.0.0.1\r\nhold 2s",
		"80=V2.WEB\rALLOW 10.0.0.1\rHOLD 2S\r",
		("\t80 = v2.web.service.kith.internal  # the canary\n\nallow = "
		 "10.0.0.1\t\nhold\t2s\nhold 2000ms"),
		"'80=v2.web.service'\nallow 10.0.0.1\nhold=2s"};

	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		assert_true(read_file(files[i]));
		assert_int_equal(s.mapping_count, 1);
		assert_string_equal(s.mappings[0].text, "80=v2.web");
		assert_int_equal(s.allowed[0].bits, 32);
		assert_int_equal(s.hold_us, 2 * KITH_SECOND);
	}
	assert_true(read_file("80=web where note == \"a #b\" # c"));
	assert_string_equal(s.mappings[0].filter, "note == \"a #b\"");
}

static void each_mistake_names_its_line_and_cure(void **)
{
	static const char *const rows[][2] = {
		{"\nweb", "f:2: 'web': it is not PORT=SERVICE"},
		{"0=web", "a port from 1 to 65535"},
		{"localhost:80=web", "172.17.0.1:80=web"},
		{"80=", "a name needs"},
		{"80=a..b", "a name needs"},
		{"80=web*", "a name needs"},
		{"80=web:8080", "only the name of a port"},
		{"80=web zone=a", "write 80=web where zone=a"},
		{"80=web where", "only a filter may follow"},
		{"80=pay.query where zone=a", "takes no filter"},
		{"80=a.pay.query", "a failover list none"},
		{"80=web\n0.0.0.0:80=api", "'80=web' has that port already"},
		{"allow 10.0.0.1/8", "is not a network"},
		{"hold 10", "is not a duration"},
		{"hold 1s\nhold 2s", "a second value"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		if (read_file(rows[i][0]) || strstr(why, rows[i][1]) == NULL)
			fail_msg("%s gives: %s", rows[i][0], why);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_mapping_has_all_its_parts),
		cmocka_unit_test(variants_mean_the_same),
		cmocka_unit_test(each_mistake_names_its_line_and_cure),
	};

	return cmocka_run_group_tests(tests, NULL, clear);
}
