/* SPDX-License-Identifier: ISC */
/* The tags that checks decide, in the published record. */
#include "published_fixture.h"

static const char db[] = "{'name':'db','tags':['v2'],'checks':[" PRIMARY "]}";

static const struct kith_checked *role(void)
{
	return kith_checks_find(kith_offers_checks(offers), "service:db:tag:primary");
}

static void the_tag_follows_each_result_and_the_health_none(void **state)
{
	(void)state;
	must_register(db);
	kith_offers_tick(offers, now); /* the first one publishes each service again */
	assert_string_equal(words(), "v2 " ROLES);
	for (int i = 0; i < 2 * KITH_CHECKS_BETTER;
	     i++) { /* more often than a health may recover */
		run_check(KITH_SERVICE_PASSING);
		assert_int_equal(node->put_count,
				 2); /* for the claim, and the same for the result */
		assert_string_equal(words(), "v2 primary " ROLES);
		run_check(i % 2 == 0 ? KITH_SERVICE_WARNING : KITH_SERVICE_CRITICAL);
		assert_int_equal(node->put_count, 2);
		assert_string_equal(words(), "v2 " ROLES);
		assert_int_equal(record()->def.health, KITH_SERVICE_PASSING);
		assert_null(record()->def.note);
	}
	assert_int_equal(kith_checks_counted(kith_offers_checks(offers), KITH_CHECK_TCP,
					     KITH_SERVICE_CRITICAL),
			 0);
}

static void a_definition_cannot_grant_a_checked_tag(void **state)
{
	(void)state;
	must_register("{'name':'db','tags':['Primary','primary'],'checks':[" PRIMARY "]}");
	assert_string_equal(words(), ROLES);
	run_check(KITH_SERVICE_PASSING);
	assert_string_equal(words(), "Primary primary " ROLES);
}

static void a_result_does_not_pass_to_another_tag(void **state)
{
	(void)state;
	must_register(
		"{'name':'db','checks':[{'id':'x','kind':'tcp','target':'1','tag':'standby'}]}");
	run_check(KITH_SERVICE_PASSING);
	must_register(
		"{'name':'db','checks':[{'id':'x','kind':'tcp','target':'1','tag':'primary'}]}");
	assert_string_equal(words(), ROLES);
}

static void a_standby_is_confirmed_and_keeps_its_interval(void **state)
{
	kith_us at;

	(void)state;
	must_register(db);
	assert_int_equal(kith_offers_drain(offers, now, "db", true, ""), 0);
	assert_int_equal(kith_offers_drain(offers, now, "db", false, ""), 0);
	assert_false(role()->has_passed);
	at = run_check(KITH_SERVICE_CRITICAL);
	assert_true(role()->has_passed);
	assert_true(kith_checks_deadline(kith_offers_checks(offers)) >= at + 9 * KITH_SECOND);
}

static void a_tag_outlives_only_a_short_restart(void **state)
{
	(void)state;
	must_register(db);
	run_check(KITH_SERVICE_PASSING);
	restart_at(now + KITH_SECOND, 1000001);
	assert_string_equal(words(), "v2 primary " ROLES);
	assert_int_equal(kith_checks_deadline(kith_offers_checks(offers)), now + KITH_SECOND);
	restart_at(now + 16 * KITH_SECOND, 1000016);
	assert_string_equal(words(), "v2 " ROLES);
}

static void the_size_is_checked_with_all_tags(void **state)
{
	(void)state;
	assert_int_equal(try_register(padded(KITH_SERVICE_WORDS_MAX - 40, "")), 0);
	assert_int_equal(
		try_register(padded(KITH_SERVICE_WORDS_MAX - 40, ",'checks':[" PRIMARY "]")),
		KITH_ETOOBIG);
	assert_null(role());
}

static void only_a_new_definition_needs_room_for_its_claim(void **)
{
	enum { PAD_BYTES = KITH_SERVICE_WORDS_MAX - 80 };
	static struct kith_definition d;
	struct parsed p;

	must_register(padded(PAD_BYTES, ",'checks':[{'kind':'tcp','target':'1','tag':'standby'}]"));
	assert_int_equal(try_register(padded(PAD_BYTES, ",'checks':[" PRIMARY "]")), KITH_ETOOBIG);
	assert_int_equal(
		kith_definition_read_stored(parse(&p, padded(PAD_BYTES, ",'checks':[" PRIMARY "]")),
					    &d, why, sizeof(why)),
		0);
	parsed_free(&p);
}

static void a_tag_without_room_holds_nothing_back(void **state)
{
	(void)state;
	must_register(db);
	run_check(KITH_SERVICE_PASSING);
	node->put_rc = KITH_EFULL;
	assert_string_equal(words(), "v2 ");
	assert_int_equal(record()->extent, KITH_EXTENT_BARE);
}

static void bad_tag_checks_are_refused(void **state)
{
	static const char *const rows[][2] = {
		{"'kind':'tcp','target':'1','tag':''", "must name a tag"},
		{"'kind':'tcp','target':'1','tag':'a,b'", "must name a tag"},
		{"'kind':'ttl','tag':'a'", "another kind"},
		{"'kind':'exec','target':'true','tag':'a'", "must be a URL"},
		{"'kind':'tcp','target':'1','tag':'a','failures':2", "follows each result"},
		{"'kind':'tcp','target':'1','tag':'a','warn_after':2", "follows each result"},
		{"'kind':'tcp','target':'1','tag':'a','initial':'passing'", "follows each result"},
		{"'kind':'tcp','target':'1','tag':'a','deregister_after_ms':60000",
		 "follows each result"},
	};
	char text[256];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		snprintf(text, sizeof(text), "{'name':'db','checks':[{%s}]}", rows[i][0]);
		assert_int_equal(try_register(text), KITH_EINVAL);
		assert_non_null(strstr(why, rows[i][1]));
	}
	assert_null(kith_offers_find(offers, "db"));
}

static void a_role_states_its_interval_and_five_seconds_as_its_grace(void **)
{
	must_register("{'name':'db','checks':[" PRIMARY "]}");
	assert_int_equal(kith_meta_get(record()->def.meta, KITH_META_ROLE_GRACE).len, 0);
	run_check(KITH_SERVICE_PASSING);
	assert_true(
		kith_bytes_are(kith_meta_get(record()->def.meta, KITH_META_ROLE_GRACE), "15000"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_tag_follows_each_result_and_the_health_none),
		TEST(a_definition_cannot_grant_a_checked_tag),
		TEST(a_result_does_not_pass_to_another_tag),
		TEST(a_standby_is_confirmed_and_keeps_its_interval),
		TEST(a_tag_outlives_only_a_short_restart),
		TEST(a_role_states_its_interval_and_five_seconds_as_its_grace),
		TEST(the_size_is_checked_with_all_tags),
		TEST(only_a_new_definition_needs_room_for_its_claim),
		TEST(a_tag_without_room_holds_nothing_back),
		TEST(bad_tag_checks_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
