/* SPDX-License-Identifier: ISC */
/* Overrides and timed drains, in the published record and across a restart. */
#include <config.h>

#include "published_fixture.h"
#include "registry/timed_drain.h"

#define HOUR (3600 * KITH_SECOND)
enum { START_UNIX_S = 1000000, END_UNIX_S = START_UNIX_S + 3600 };

static const char db[] =
	"{'name':'db','weight':10,'tags':['canary','v2'],'meta':{'a':'1','b':'2'}}";

/* Adds to the override of "db". */
static int try_override(const char *text)
{
	static struct kith_overridden e;
	struct parsed p;
	int rc;

	e = kith_overrides_copy(offers, "db");
	rc = kith_override_read(parse(&p, text), &e.override, why);
	parsed_free(&p);
	node->put_count = 0;
	return rc != 0 ? rc : kith_overrides_set(offers, now, "db", &e.override);
}

static void must_override(const char *text)
{
	assert_int_equal(try_override(text), 0);
}

static void drain_for_an_hour(const char *id)
{
	assert_int_equal(kith_timed_drain_start(offers, now, id, "disk", now + HOUR, END_UNIX_S),
			 0);
}

static bool expires_at(kith_us at)
{
	char id[KITH_SERVICE_ID_MAX + 1];

	return kith_timed_drain_expire(offers, at, id);
}

/* --- overrides --- */

static void an_override_lies_on_top_of_each_definition(void **state)
{
	static const struct kith_override none;

	(void)state;
	must_register(db);
	must_override("{'weight':0,'untag':['CANARY'],'tag':['stable'],'unmeta':['a']}");
	assert_int_equal(node->put_count, 1);
	must_override("{'meta':{'b':'3'}}");
	assert_string_equal(words(), "v2 stable b=3 ");
	assert_int_equal(kith_offers_drop(offers, now, "db"), 0);
	restart_at(KITH_SECOND, START_UNIX_S + 60);
	must_register("{'name':'db','weight':20,'tags':['canary','v3']}");
	assert_int_equal(node->puts[0].weight, 0);
	assert_string_equal(words(), "v3 stable b=3 ");
	assert_int_equal(kith_overrides_set(offers, now, "db", &none), 0);
	assert_string_equal(words(), "canary v3 ");
	assert_int_equal(record()->def.weight, 20);
	assert_null(kith_overrides_at(offers, 0));
}

static void a_later_edit_replaces_an_earlier_one(void **state)
{
	uint64_t edits;

	(void)state;
	must_register(db);
	must_override("{'untag':['canary'],'meta':{'a':'9'}}");
	must_override("{'tag':['canary'],'unmeta':['a']}");
	assert_string_equal(words(), "canary v2 b=2 ");
	edits = kith_offers_edits(offers);
	must_override("{'tag':['canary']}");
	assert_int_equal(kith_offers_edits(offers), edits);
}

static void a_warning_never_raises_the_weight(void **state)
{
	(void)state;
	must_register("{'name':'db','weight':10,'warning_weight':5,'health':'warning'}");
	must_override("{'weight':2}");
	assert_int_equal(record()->def.weight, 2);
	must_override("{'weight':20}");
	assert_int_equal(record()->def.weight, 5);
}

static void a_checked_tag_can_be_removed_but_not_granted(void **state)
{
	(void)state;
	must_register("{'name':'db','checks':[" PRIMARY "]}");
	must_override("{'tag':['Primary']}");
	assert_string_equal(words(), ROLES);
	run_check(KITH_SERVICE_PASSING);
	must_override("{'untag':['primary']}");
	assert_string_equal(words(), ROLES);
}

static void bad_input_changes_nothing(void **state)
{
	static const char *const rows[][2] = {
		{"'weight':65536", "0 to 65535"},
		{"'tag':['']", "1 to 128 bytes"},
		{"'untag':['a\tb']", "control characters"},
		{"'tag':'a'", "list of strings"},
		{"'meta':{'k':1}", "map of strings"},
		{"'meta':{'kith-external':'true'}", "starts with kith-"},
		{"'unmeta':['kith-weights']", "starts with kith-"},
		{"'untag':['X']", "the same request adds"},
	};
	char text[256];

	(void)state;
	must_register(db);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		snprintf(text, sizeof(text), "{%s%s}", rows[i][0],
			 strstr(rows[i][0], "'tag'") == NULL ? ",'tag':['x']" : "");
		assert_int_equal(try_override(text), KITH_EINVAL);
		assert_non_null(strstr(why, rows[i][1]));
	}
	node->put_rc = KITH_ENOMEM;
	assert_int_equal(try_override("{'weight':1}"), KITH_ENOMEM);
	assert_null(kith_overrides_at(offers, 0));
}

static void edits_and_ids_have_limits(void **state)
{
	char text[32];

	(void)state;
	for (int i = 0; i <= KITH_OVERRIDE_EDITS_MAX; i++) {
		snprintf(text, sizeof(text), "{'tag':['t%d']}", i);
		assert_int_equal(try_override(text), i < KITH_OVERRIDE_EDITS_MAX ? 0 : KITH_EINVAL);
	}
	for (int i = 1; i <= KITH_OVERRIDES_MAX; i++) {
		snprintf(text, sizeof(text), "s%d", i);
		assert_int_equal(
			kith_timed_drain_start(offers, now, text, "", now + HOUR, END_UNIX_S),
			i < KITH_OVERRIDES_MAX ? 0 : KITH_EFULL);
	}
	must_override("{'untag':['t0']}");
}

static void the_size_is_checked_with_the_tags_to_come(void **state)
{
	static const char change[] = "{'meta':{'ticket':'0123456789012345678901234567890123456'}}";

	(void)state;
	must_register(padded(KITH_SERVICE_WORDS_MAX - 70,
			     ",'checks':[{'kind':'tcp','target':'1','tag':'standby'}]"));
	assert_int_equal(try_override(change), KITH_ETOOBIG);
	assert_null(kith_overrides_at(offers, 0));
}

static void an_override_blocks_no_later_definition(void **state)
{
	(void)state;
	must_register(db);
	must_override(
		"{'weight':3,'untag':['canary'],'meta':{'ticket':'012345678901234567890123'}}");
	must_register(padded(KITH_SERVICE_WORDS_MAX - 25, ",'tags':['canary']"));
	assert_int_equal(record()->extent, KITH_EXTENT_CHECKED);
	assert_int_equal(record()->def.weight, 3);
	assert_int_equal(strncmp(words(), "pad=", 4), 0);
	assert_null(strstr(words(), "ticket"));
	must_override("{'weight':0}");
	assert_int_equal(record()->def.weight, 0);
}

static void an_entry_holds_only_its_edits(void **)
{
	must_register(db);
	must_override("{'weight':7}");
	assert_in_range(kith_overrides_find(offers, "db")->room_bytes, 1, 1000);
	must_override("{'tag':['x','y'],'meta':{'b':'3'}}");
	assert_in_range(kith_overrides_find(offers, "db")->room_bytes, 1, 3000);
	node->put_rc = KITH_ENOMEM;
	assert_int_equal(kith_overrides_set(offers, now, "db", &(struct kith_override){}),
			 KITH_ENOMEM);
	node->put_rc = 0;
	must_override("{'weight':8}");
	assert_string_equal(words(), "canary v2 x y a=1 b=3 ");
}

/* --- timed drains --- */

static void a_timed_drain_outlasts_its_service(void **state)
{
	(void)state;
	must_register(db);
	assert_int_equal(kith_offers_drain(offers, now, "db", true, "plain"), 0);
	drain_for_an_hour("db");
	assert_string_equal(record()->def.note, "plain");
	assert_int_equal(kith_offers_drop(offers, now, "db"), 0);
	must_register(db);
	assert_string_equal(record()->def.note, "disk");
	assert_true(node->puts[0].maintenance);
	assert_int_equal(kith_timed_drain_deadline(offers), now + HOUR);
	assert_false(expires_at(now + HOUR - 1));
	assert_true(expires_at(now + HOUR));
	assert_false(node->puts[node->put_count - 1].maintenance);
	assert_int_equal(kith_timed_drain_deadline(offers), KITH_NEVER);
}

static void a_timed_drain_ends_no_lasting_one(void **)
{
	must_register(db);
	for (int i = 0; i < 2; i++) {
		const char *id = i == 0 ? "db" : NULL;

		assert_int_equal(kith_offers_drain(offers, now, id, true, "plain"), 0);
		drain_for_an_hour(id);
		restart_at(now, START_UNIX_S);
		assert_int_equal(kith_meta_get(record()->def.meta, KITH_META_DRAINED_UNTIL).len, 0);
		(void)expires_at(now + HOUR);
		assert_true(record()->def.maintenance);
		assert_string_equal(record()->def.note, "plain");
		assert_int_equal(kith_offers_drain(offers, now, id, false, ""), 0);
	}
}

static void the_wall_clock_ends_a_drain_after_a_reboot(void **state)
{
	(void)state;
	must_register(db);
	drain_for_an_hour("db");
	restart_at(KITH_SECOND, START_UNIX_S + 600);
	assert_true(record()->def.maintenance);
	assert_int_equal(kith_timed_drain_deadline(offers), 3001 * KITH_SECOND);
	restart_at(KITH_SECOND, 0); /* a clock that is behind adds no time */
	assert_int_equal(kith_timed_drain_deadline(offers), 3001 * KITH_SECOND);
	restart_at(KITH_SECOND, START_UNIX_S);
	assert_true(expires_at(KITH_SECOND));
	assert_false(record()->def.maintenance);
}

static void the_end_of_the_hosts_drain_leaves_other_drains(void **state)
{
	(void)state;
	must_register(db);
	assert_int_equal(kith_offers_drain(offers, now, "db", true, ""), 0);
	drain_for_an_hour(NULL);
	restart_at(now, START_UNIX_S);
	assert_true(kith_offers_is_drained(offers));
	assert_true(expires_at(now + HOUR));
	assert_false(kith_offers_is_drained(offers));
	assert_true(record()->def.maintenance);
}

static void the_deadline_follows_the_first_drain(void **)
{
	must_register(db);
	must_override("{'weight':7}");
	assert_int_equal(kith_timed_drain_deadline(offers), KITH_NEVER);
	drain_for_an_hour(NULL);
	assert_int_equal(kith_timed_drain_start(offers, now, "db", "", now + KITH_SECOND, 1), 0);
	assert_int_equal(kith_timed_drain_deadline(offers), now + KITH_SECOND);
	assert_int_equal(kith_timed_drain_cancel(offers, now, "db"), 0);
	assert_int_equal(kith_timed_drain_deadline(offers), now + HOUR);
	assert_true(expires_at(now + HOUR));
	assert_int_equal(kith_timed_drain_deadline(offers), KITH_NEVER);
}

static void no_drain_ends_during_a_shutdown(void **state)
{
	(void)state;
	drain_for_an_hour(NULL);
	kith_offers_shut_down(offers, now);
	assert_false(expires_at(now + HOUR));
	assert_int_equal(kith_timed_drain_deadline(offers), KITH_NEVER);
}

static void a_refused_end_is_tried_again(void **state)
{
	(void)state;
	must_register(db);
	drain_for_an_hour("db");
	node->put_rc = KITH_ENOMEM;
	assert_false(expires_at(now + HOUR));
	node->put_rc = 0;
	assert_true(kith_timed_drain_deadline(offers) > now + HOUR);
	assert_true(expires_at(kith_timed_drain_deadline(offers)));
}

/* Release 2.0.0 stores a timed drain a second time, in the entry of its service. */
static void the_stored_copy_of_a_timed_drain_ends_with_it(void **state)
{
	static const char copy[] = "\204\242id\242db\245timed\303\247drained\303\246reason\244disk";
	const struct kith_bytes entry = {(const uint8_t *)copy, sizeof(copy) - 1};
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	must_register(db);
	drain_for_an_hour("db");
	assert_int_equal(kith_offers_restore(offers, now, entry, about), 0);
	assert_string_equal(about, "db");
	assert_true(expires_at(now + HOUR));
	assert_false(node->puts[node->put_count - 1].maintenance);
}

/* --- what other hosts learn --- */

static bool has_mark(enum kith_meta_id id, const char *value)
{
	return kith_bytes_are(kith_meta_get(record()->def.meta, id), value);
}

static void the_record_marks_an_override(void **)
{
	must_register("{'name':'db','meta':{'kith-overridden':'weight','kith-drained-until':'1'}}");
	assert_true(has_mark(KITH_META_OVERRIDDEN, "") && has_mark(KITH_META_DRAINED_UNTIL, ""));
	must_override("{'tag':['a']}");
	assert_true(has_mark(KITH_META_OVERRIDDEN, "true"));
	must_override("{'weight':7}");
	assert_true(has_mark(KITH_META_OVERRIDDEN, "weight"));
}

static void the_records_have_the_end_of_the_last_drain(void **)
{
	set_clocks(now, START_UNIX_S);
	must_register(db);
	assert_int_equal(kith_timed_drain_start(offers, now, "db", "", now + KITH_SECOND, 1000001),
			 0);
	assert_true(has_mark(KITH_META_DRAINED_UNTIL, "1000001"));
	drain_for_an_hour(NULL);
	restart_at(KITH_SECOND, START_UNIX_S);
	assert_true(has_mark(KITH_META_DRAINED_UNTIL, "1003600"));
	assert_int_equal(node->drain.until_s, END_UNIX_S);
	assert_true(kith_bytes_are(node->drain.reason, "disk"));
	assert_int_equal(kith_timed_drain_cancel(offers, now, NULL), 0); /* a plain drain remains */
	assert_true(has_mark(KITH_META_DRAINED_UNTIL, ""));
	assert_int_equal(node->drain.until_s, 0);
}

static void the_note_of_a_drained_service_is_only_its_reason(void **)
{
	must_register("{'name':'db','health':'warning','note':'slow'}");
	assert_string_equal(record()->def.note, "slow");
	assert_int_equal(kith_offers_drain(offers, now, NULL, true, ""), 0);
	assert_null(record()->def.note);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_override_lies_on_top_of_each_definition),
		TEST(a_later_edit_replaces_an_earlier_one),
		TEST(a_warning_never_raises_the_weight),
		TEST(a_checked_tag_can_be_removed_but_not_granted),
		TEST(bad_input_changes_nothing),
		TEST(edits_and_ids_have_limits),
		TEST(the_size_is_checked_with_the_tags_to_come),
		TEST(an_override_blocks_no_later_definition),
		TEST(an_entry_holds_only_its_edits),
		TEST(a_timed_drain_outlasts_its_service),
		TEST(a_timed_drain_ends_no_lasting_one),
		TEST(the_wall_clock_ends_a_drain_after_a_reboot),
		TEST(the_end_of_the_hosts_drain_leaves_other_drains),
		TEST(the_deadline_follows_the_first_drain),
		TEST(no_drain_ends_during_a_shutdown),
		TEST(a_refused_end_is_tried_again),
		TEST(the_stored_copy_of_a_timed_drain_ends_with_it),
		TEST(the_record_marks_an_override),
		TEST(the_records_have_the_end_of_the_last_drain),
		TEST(the_note_of_a_drained_service_is_only_its_reason),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
