/* SPDX-License-Identifier: ISC */
/* The directory's verdict on the claims to a role, as each interface shows it. */
#include "grade_fixture.h"

#include "base/bytes.h"
#include "directory/claims.h"
#include "directory/difference.h"

static char roles[1024];

static void record_role(void *, const struct kith_history_entry *e)
{
	const size_t len = strlen(roles);

	if (strcmp(e->kind, "role") == 0)
		snprintf(roles + len, sizeof(roles) - len, "%s %s: %s\n", e->node, e->event,
			 e->reason);
}

/* The instance has the tags v2 and primary, and this claim unless that is NULL. */
static void claim(int host, const char *text, bool is_declared)
{
	static char metas[HOSTS][128];

	if (text != NULL)
		snprintf(metas[host], sizeof(metas[host]), "%c\xaakith-claim%c%s%s",
			 0x81 + is_declared, 0xa0 + (int)strlen(text), text,
			 is_declared ? "\xadkith-sole-tag\xa7primary" : "");
	web[host].meta = bytes(text != NULL ? metas[host] : "");
	web[host].tags = bytes("\x92\xa2v2\xa7primary");
	w.rpc.app.host.record = record_role;
	roles[0] = '\0';
	settle();
}

static void all_interfaces_name(unsigned set)
{
	assert_int_equal(by_dns("primary.web.service.kith"), set);
	assert_int_equal(by_api("GET /kith/v1/services?filter=tag=primary"), set);
	assert_int_equal(by_api("GET /kith/v1/pick/web?key=k&count=16&filter=tag=primary"), set);
	assert_int_equal(by_consul("GET /v1/health/service/web?tag=primary"), set);
	http_is(&w, "GET /v1/catalog/service/web?tag=primary", 200);
	assert_int_equal(ports_in(w.text, "\"ServicePort\":"), set);
	lists[1] = (struct kith_failover){"role", 1, {{.service = "web", .tags = "primary "}}};
	assert_int_equal(by_api("GET /kith/v1/failover/role"), set);
	assert_int_equal(by_dns("web.service.kith") & 7, 7);
}

static bool has_problem(const char *text)
{
	http_is(&w, "GET /kith/v1/status", 200);
	return strstr(w.text, text) != NULL;
}

static void a_promotion_takes_only_the_tag_from_older_claims(void **)
{
	claim(1, "primary 5y", false);
	web[3].meta =
		bytes("\x81\xaakith-claim\xaaprimary 6n"); /* another shard's former primary */
	web[3].tags = bytes("\x91\xa2v2");
	claim(2, "primary 0n", false);
	claim(2, "primary 7py", false);
	assert_string_equal(roles, "n2 promoted: it takes the role primary from web on n1\n"
				   "n1 superseded: it has lost the role primary to web on n2\n");
	all_interfaces_name(1 << 2);
	assert_int_equal(by_dns("v2.web.service.kith") & 7, 7);
	assert_true(
		has_problem("web on n1 still runs as primary, but web on n2 has superseded it"));
	assert_true(has_problem("run on n1: kith promote web"));
	assert_false(has_problem("not known to run"));
	claim(2, "primary 7p", false);
	assert_true(has_problem("not known to run"));
	claim(1, "primary 5s", false);
	assert_string_equal(roles, "");
	assert_false(has_problem("role_superseded"));
}

static void a_newer_claim_and_an_instance_without_one_keep_the_tag(void **)
{
	claim(0, NULL, false);
	claim(1, "primary 9y", false);
	claim(2, "primary 7py", false);
	all_interfaces_name(7);
	assert_false(has_problem("role_s"));
}

static void the_claims_to_other_tags_do_not_count(void **)
{
	claim(1, "primary 5y", false);
	claim(2, "leader 7py", false);
	all_interfaces_name(6);
}

static void the_owner_breaks_a_tie(void **)
{
	claim(2, "PRIMARY 7py", false);
	claim(1, "primary 7py", false);
	all_interfaces_name(1 << 2);
}

static void the_end_of_a_promotion_gives_the_tag_back(void **)
{
	claim(1, "primary 5y", false);
	claim(2, "primary 7py", false);
	web[2].meta = web[2].tags = bytes("");
	roles[0] = '\0';
	settle();
	all_interfaces_name(1 << 1);
	assert_string_equal(roles, "n1 promoted: it has the role primary again\n");
}

static void two_holders_of_a_declared_role_are_a_fault(void **)
{
	claim(1, "primary 5y", true);
	claim(2, "primary 7y", true);
	all_interfaces_name(6);
	assert_true(has_problem("web on n1 and web on n2 both have the sole tag primary"));
	claim(1, "primary 5", true);
	assert_false(has_problem("role_shared"));
}

static void bad_claims_are_none(void **)
{
	static const char *const texts[] = {"", "primary", " 5", "primary p",
					    "primary 9007199254740992p"};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		assert_false(kith_claim_parse(bytes(texts[i]), &(struct kith_role_claim){}));
}

static void each_length_of_the_list_of_tags_is_encoded(void **)
{
	for (unsigned count = 1; count <= 300; count++) {
		uint8_t tags[1024] = {0xdc, (uint8_t)(count >> 8), (uint8_t)count},
			room[sizeof(tags)];
		struct kith_bytes left, tag;
		unsigned kept = 0;

		for (unsigned i = 0; i < count; i++)
			memcpy(tags + 3 + 2 * i, (uint8_t[]){0xa1, i == count / 2 ? 'X' : 'y'}, 2);
		left = kith_tags_without((struct kith_bytes){tags, 3 + 2 * count}, bytes("x"),
					 room);
		for (size_t at = 0; kith_text_next(left, &at, &tag); kept++)
			assert_true(kith_bytes_are(tag, "y"));
		assert_int_equal(kept, count - 1);
		if (kept > 0)
			assert_int_equal(kept <= 15 ? left.p[0] - 0x90 : left.p[1] << 8 | left.p[2],
					 kept);
	}
}

static void a_difference_names_no_value(void **)
{
	const struct kith_service before = {.weight = 1,
					    .tags = bytes("\x92\xa2v1\xa8user=old"),
					    .meta = bytes("\x82\xa1k\xa1x\xa1l\xa1x")};
	const struct kith_service after = {.weight = 5,
					   .tags = bytes("\x91\xa8user=new"),
					   .meta = bytes("\x82\xa1k\xa1y\xa1m\xa1x")};
	struct kith_difference sum = {.is_minor = true};

	kith_difference_add(&sum, &before, &before);
	assert_true(sum.is_minor);
	kith_difference_add(&sum, &before, &after);
	assert_false(sum.is_minor);
	assert_string_equal(sum.text,
			    "tag user=... added, tag v1 removed, tag user=... removed, weight "
			    "from 1 to 5, meta k changed, meta m added, meta l removed");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_promotion_takes_only_the_tag_from_older_claims,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			a_newer_claim_and_an_instance_without_one_keep_the_tag, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_claims_to_other_tags_do_not_count, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(the_owner_breaks_a_tie, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_end_of_a_promotion_gives_the_tag_back, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(two_holders_of_a_declared_role_are_a_fault, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(bad_claims_are_none, set_up, tear_down),
		cmocka_unit_test_setup_teardown(each_length_of_the_list_of_tags_is_encoded, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_difference_names_no_value, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
