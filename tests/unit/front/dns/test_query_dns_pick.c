/* SPDX-License-Identifier: ISC */
/* Which instances a name selects by its tags, and which address an answer begins with. */
#include "support/dns_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct dns_world w;
static struct kith_service *db[3]; /* at 10.0.0.1 to 10.0.0.3 */

static int set_up(void **)
{
	dns_world_init(&w);
	db[0] = fake_node_offer(w.node, w.n1, "db", 1);
	db[1] = fake_node_offer(w.node, w.n2, "db", 1);
	db[2] = fake_node_offer(w.node, w.n3, "db", 1);
	return 0;
}

static int tear_down(void **)
{
	dns_world_fini(&w);
	return 0;
}

static const char *answer(const char *tags)
{
	char name[256];

	snprintf(name, sizeof(name), "%s.db.service.consul", tags);
	return dns_world_told(&w, name, DNS_A);
}

static void names_only(const char *tags, const char *address)
{
	assert_int_equal(strncmp(answer(tags), "NOERROR aa: A ", 14), 0);
	assert_string_equal(answer(tags) + 14, address);
}

static bool is_empty_parent(const char *tags)
{
	return strstr(answer(tags), "NOERROR") != NULL && strstr(answer(tags), ": A ") == NULL;
}

static void a_name_holds_several_tags(void **)
{
	db[0]->tags = DNS_MSGPACK("\x93\xA7primary\xA4prod\xA5v1.2x");
	db[1]->tags = DNS_MSGPACK("\x92\xA7primary\xA4test");
	db[2]->tags = DNS_MSGPACK("\x91\xA4prod");
	names_only("primary.prod", "10.0.0.1");
	names_only("PROD.primary", "10.0.0.1");
	names_only("test.primary", "10.0.0.2");
	names_only("prod.v1.2x.primary", "10.0.0.1");
	assert_true(is_empty_parent("2x.primary"));
	assert_non_null(strstr(answer("test.prod"), "NXDOMAIN"));
	assert_non_null(strstr(answer("v1.primary"), "NXDOMAIN"));
	assert_non_null(strstr(answer("mary.prod"), "NXDOMAIN"));
}

static void a_tag_with_a_dot_keeps_its_name(void **)
{
	db[0]->tags = DNS_MSGPACK("\x93\xA1x\xA1y\xA1z");
	db[1]->tags = DNS_MSGPACK("\x91\xA3x.y");
	names_only("x.y", "10.0.0.2");
	names_only("y.x", "10.0.0.1");
	db[1]->health = KITH_SERVICE_CRITICAL;
	names_only("z.x.y", "10.0.0.1");
	assert_true(is_empty_parent("x.y"));
}

static void a_version_is_not_split(void **)
{
	db[0]->tags = DNS_MSGPACK("\x95\xA1"
				  "1\xA3"
				  "1.2\xA2v3\xA4prod\xA2"
				  "4x");
	assert_non_null(strstr(answer("1.2.1"), "NXDOMAIN"));
	assert_non_null(strstr(answer("1.1"), "NXDOMAIN"));
	assert_non_null(strstr(answer("prod.v3.1.2"), "NXDOMAIN"));
	names_only("prod.1.2", "10.0.0.1");
	names_only("1.2.prod.1", "10.0.0.1");
	names_only("1.v3.4x", "10.0.0.1");
}

enum {
	DRAWS = 4200,
	FIRST_ADDRESS_AT = 12 + 23 + 12
}; /* the header, the question, a record's head */

/* Asserts how many answers begin with each instance, within five standard deviations. */
static void shares_are(const unsigned expected[3], unsigned addresses)
{
	unsigned counts[3] = {};

	for (int i = 0; i < DRAWS; i++) {
		const struct kith_bytes bytes = dns_world_answer(&w, "db.service.consul", DNS_A);

		assert_int_equal(dns_count(bytes, 1), addresses);
		assert_in_range(bytes.p[FIRST_ADDRESS_AT + 3], 1, 3);
		counts[bytes.p[FIRST_ADDRESS_AT + 3] - 1]++;
	}
	for (int i = 0; i < 3; i++) {
		const int off = (int)counts[i] - (int)expected[i];

		if ((unsigned)(off * off) > 25 * expected[i] * (DRAWS - expected[i]) / DRAWS)
			fail_msg("instance %d is first in %u answers, not %u", i, counts[i],
				 expected[i]);
	}
}

static void the_first_address_is_drawn_by_weight(void **)
{
	shares_are((const unsigned[]){1400, 1400, 1400}, 3);
	db[0]->weight = db[1]->weight = 2560;
	db[2]->weight = 256;
	shares_are((const unsigned[]){2000, 2000, 200}, 3);
	w.config.max_addrs = 1;
	dns_world_set(&w);
	shares_are((const unsigned[]){2000, 2000, 200}, 1);
}

static void a_warm_up_lowers_the_share_of_the_default_weight(void **)
{
	db[2]->meta = DNS_MSGPACK("\x81\xB3kith-weight-percent\xA2"
				  "10");
	shares_are((const unsigned[]){2000, 2000, 200}, 3);
	assert_non_null(
		strstr(dns_world_told(&w, "db.service.consul", DNS_SRV), "SRV 1 25600 1 n1."));
	assert_non_null(
		strstr(dns_world_told(&w, "db.service.consul", DNS_SRV), "SRV 1 2560 1 db.n3."));
}

static void srv_has(const char *record)
{
	assert_non_null(strstr(dns_world_told(&w, "db.service.consul", DNS_SRV), record));
}

static void haproxy_sees_the_warm_up_of_a_larger_weight(void **)
{
	db[0]->weight = 100;
	srv_has("SRV 1 100 1 n1.");
	db[2]->meta = DNS_MSGPACK("\x81\xB3kith-weight-percent\xA3"
				  "100");
	srv_has("SRV 1 20000 1 n1.");
	srv_has("SRV 1 200 1 db.n3.");
	db[0]->weight = 655;
	srv_has("SRV 1 65500 1 n1.");
	db[0]->weight = 656;
	srv_has("SRV 1 656 1 n1.");
}

static void the_weights_keep_their_scale_between_warm_ups(void **)
{
	db[2]->meta = DNS_MSGPACK("\x81\xACkith-warm-up\xA3"
				  "30s");
	srv_has("SRV 1 25600 1 n1.");
	srv_has("SRV 1 25600 1 db.n3.");
}

static void and_also_while_the_heaviest_instance_is_drained(void **)
{
	db[2]->meta = DNS_MSGPACK("\x81\xACkith-warm-up\xA3"
				  "30s");
	db[2]->weight = 2;
	db[2]->maintenance = true;
	srv_has("SRV 1 12800 1 n1.");
}

static void an_instance_of_another_family_leaves_the_shares_in_proportion(void **)
{
	db[0]->weight = 1000;
	db[0]->addrs = DNS_MSGPACK("\x91\xAB"
				   "2001:db8::1");
	db[1]->weight = 20;
	shares_are((const unsigned[]){0, 4000, 200}, 2);
}

static void a_suspected_instance_stays_last_whatever_its_weight(void **)
{
	db[0]->weight = 3;
	db[1]->weight = 1000;
	db[1]->status = w.n2->status = KITH_STATUS_SUSPECT;
	shares_are((const unsigned[]){3150, 0, 1050}, 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_name_holds_several_tags, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_tag_with_a_dot_keeps_its_name, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_version_is_not_split, set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_first_address_is_drawn_by_weight, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(a_warm_up_lowers_the_share_of_the_default_weight,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			an_instance_of_another_family_leaves_the_shares_in_proportion, set_up,
			tear_down),
		cmocka_unit_test_setup_teardown(a_suspected_instance_stays_last_whatever_its_weight,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(the_weights_keep_their_scale_between_warm_ups,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(and_also_while_the_heaviest_instance_is_drained,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(haproxy_sees_the_warm_up_of_a_larger_weight, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
