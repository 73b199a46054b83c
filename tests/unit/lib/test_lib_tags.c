/* SPDX-License-Identifier: ISC */
#include <kith/kith.h>
#include <kith/tags.h>
#include <string.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static uint8_t bytes[8192];

static void values_of_every_length_come_back(void **state)
{
	char pair[303] = "k=", value[301];

	(void)state;
	for (size_t n = 0; n < 300; pair[2 + n++] = '=') {
		const char *const pairs[] = {"k=old", "kk=other", pair, NULL};
		struct kith_bytes tags = {bytes, sizeof bytes};

		assert_int_equal(kith_tags_encode(pairs, bytes, &tags.len), 0);
		assert_int_equal(kith_tag_get(tags, "k", value, n + 1), 0);
		assert_string_equal(value, pair + 2);
		assert_int_equal(kith_tag_get(tags, "k", value, n), KITH_ETOOBIG);
		assert_int_equal(kith_tag_get(tags, "", value, n), KITH_ENOTFOUND);
		tags.len--;
		assert_int_equal(kith_tags_encode(pairs, bytes, &tags.len), KITH_ETOOBIG);
	}
}

static void lists_of_every_length_come_back(void **state)
{
	struct kith_named_port ports[21] = {{0}};
	const char *texts[21] = {NULL};

	(void)state;
	for (size_t n = 0; n < 20; n++) {
		struct kith_bytes list = {bytes, sizeof bytes}, text;
		size_t count = 0;
		uint16_t port;

		assert_int_equal(kith_texts_encode(texts, bytes, &list.len), 0);
		for (size_t at = 0; kith_text_next(list, &at, &text); count++)
			assert_memory_equal(text.p, "v2", 2);
		list.len = sizeof bytes;
		assert_int_equal(kith_ports_encode(ports, bytes, &list.len), 0);
		for (size_t at = 0; kith_port_next(list, &at, &text, &port); count++)
			assert_int_equal(port, 9100);
		assert_int_equal(count, 2 * n);
		texts[n] = "v2";
		ports[n] = (struct kith_named_port){"metrics", 9100};
	}
}

static void invalid_items_are_refused(void **state)
{
	static const char *const lists[][2] = {{""}, {"key"}, {"=value"}, {"k=\xff"}};
	size_t len = sizeof bytes;

	(void)state;
	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
		assert_int_equal(kith_tags_encode(lists[i], bytes, &len), KITH_EINVAL);
	assert_int_equal(len, sizeof bytes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(values_of_every_length_come_back),
		cmocka_unit_test(lists_of_every_length_come_back),
		cmocka_unit_test(invalid_items_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
