/* SPDX-License-Identifier: ISC */
/* Circuit breakers, external services and failover lists, in virtual time. */
#include "base/rng.h"
#include "directory/failover.h"
#include "sim/common/alloc_fail.h"
#include "support/fake_node.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { HOSTS = 6 };

static kith_us now;
static struct kith_node *node;
static struct alloc_fail heap;
static struct kith_alloc alloc;
static struct kith_directory d;
static struct kith_service *web; /* one instance on each host */

static struct kith_bytes bytes(const char *s)
{
	return (struct kith_bytes){(const uint8_t *)s, strlen(s)};
}

static int set_up(void **state)
{
	static const char *const names[HOSTS] = {"a", "b", "c", "d", "e", "f"};

	(void)state;
	now = 10000 * KITH_SECOND;
	alloc_fail_init(&heap);
	alloc = alloc_fail_hook(&heap);
	node = fake_node_new(HOSTS);
	for (int i = 0; i < HOSTS; i++)
		fake_node_offer(node, fake_node_add(node, names[i], KITH_STATUS_ALIVE, now), "web",
				80);
	web = node->services;
	kith_directory_init(&d, node, &alloc, 1000);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	kith_directory_fini(&d);
	fake_node_free(node);
	assert_int_equal(heap.blocks, 0);
	return 0;
}

/* Returns the hosts in the answer for web, a letter each. */
static const char *answer(void)
{
	static char hosts[HOSTS + 1];
	size_t len = 0;

	node->view.service_changes++;
	assert_int_equal(kith_directory_update(&d), 0);
	for (uint32_t i = 0; i < d.offer_count; i++)
		if (kith_offer_is_usable(kith_directory_offer(&d, i)))
			hosts[len++] = kith_directory_offer(&d, i)->service.node[0];
	hosts[len] = '\0';
	return hosts;
}

/* In `outcomes`, x is a failure and a dot a success. */
static void report(int host, const char *outcomes)
{
	for (const char *p = outcomes; *p != '\0'; p++) {
		const int rc =
			kith_breakers_report(&d.routing.breakers, &alloc, ++now, &web[host],
					     *p == 'x' ? KITH_REPORTED_FAIL : KITH_REPORTED_OK);

		assert_in_range(rc, 0, 1);
		if (rc == 1)
			kith_directory_reroute(&d, bytes("web"));
	}
}

static void advance(uint32_t seconds)
{
	now += seconds * KITH_SECOND;
	if (now < kith_breakers_deadline(&d.routing.breakers))
		return;
	while (kith_breakers_expire(&d.routing.breakers, &alloc, now) != NULL)
		kith_directory_reroute(&d, bytes("web"));
}

static void expect_ejected_for(uint32_t seconds)
{
	advance(seconds - 1);
	assert_string_equal(answer(), "bcdef");
	advance(1);
	assert_string_equal(answer(), "abcdef");
}

static void five_failures_eject_for_a_growing_time(void **state)
{
	static const uint32_t lengths_s[] = {30, 60, 120, 240, 300, 300};

	(void)state;
	report(0, "xxxx.xxxx");
	assert_string_equal(answer(), "abcdef");
	for (size_t i = 0; i < sizeof(lengths_s) / sizeof(lengths_s[0]); i++) {
		report(0, "x..x"); /* the last three are late and do not count */
		expect_ejected_for(lengths_s[i]);
	}
	report(0, ".xxxx");
	assert_string_equal(answer(), "abcdef");
	report(0, "x");
	expect_ejected_for(300);
	advance(300); /* the trial ends without a report */
	advance(300);
	report(0, "xxxxx");
	expect_ejected_for(30);
	report(0, ".");
	advance(3600);
	assert_int_equal(d.routing.breakers.count, 0);
}

static void half_of_twenty_in_ten_seconds_eject(void **state)
{
	(void)state;
	report(0, ".x.x.x.x.x.x.x.x.x.");
	report(1, ".x.x.x.x.x.x.x.x.x.");
	report(2, ".x.x.x.x.x.x.x.x...x");
	report(3, "xx.xx.xx.xx.xx.xx.x");
	advance(9);
	report(0, "x");
	advance(1);
	report(1, "x");
	assert_string_equal(answer(), "bcdef");
}

static void the_earliest_half_is_ejected(void **state)
{
	(void)state;
	for (int i = HOSTS; i-- > 0;)
		report(i, "xxxxx");
	assert_string_equal(answer(), "abc");
	web[0].maintenance = web[1].maintenance = web[2].maintenance = true;
	assert_string_equal(answer(), "de");
	web[3].maintenance = web[4].maintenance = true;
	assert_string_equal(answer(), "f");
}

static void any_history_keeps_half_and_moves_the_index(void **state)
{
	static const uint8_t seed[16] = {1};
	char before[HOSTS + 1] = "";
	struct kith_rng rng;
	uint64_t index = 0;

	(void)state;
	kith_rng_init(&rng, seed);
	for (int step = 0; step < 5000; step++) {
		const int host = (int)kith_rng_below(&rng, HOSTS);
		size_t usable = 0, open = 0;
		const char *after;

		if (kith_rng_below(&rng, 3) == 0)
			web[host].maintenance = !web[host].maintenance;
		else
			report(host, kith_rng_below(&rng, 2) == 0 ? "xxxxx" : ".");
		advance(kith_rng_below(&rng, 60));
		for (int i = 0; i < HOSTS; i++) {
			const struct kith_breaker *b =
				kith_breakers_find(&d.routing.breakers, &web[i]);

			usable += !web[i].maintenance;
			open += !web[i].maintenance && b != NULL && b->state == KITH_BREAKER_OPEN;
		}
		after = answer();
		assert_int_equal(usable - strlen(after), open < usable / 2 ? open : usable / 2);
		assert_true(strcmp(before, after) == 0 ||
			    kith_directory_offers(&d, bytes("web")).index > index);
		index = d.index;
		memcpy(before, after, sizeof(before));
	}
}

static void a_full_table_evicts_only_closed_breakers(void **state)
{
	struct kith_breakers *t = &d.routing.breakers;

	(void)state;
	report(1, ".");
	for (uint32_t i = 0; i < KITH_BREAKERS_MAX; i++) {
		memcpy(web[0].owner.b, &i, sizeof(i));
		report(0, "xxxxx");
	}
	assert_null(kith_breakers_find(t, &web[1]));
	assert_int_equal(kith_breakers_report(t, &alloc, now, &web[1], KITH_REPORTED_OK),
			 KITH_EFULL);
	assert_int_equal(t->count, KITH_BREAKERS_MAX);
}

/* Makes web external. A letter for each checker: passing, warning, critical, drained, failed,
 * quarantined, unchecked, or unchecked and initially passing. */
static const char *vote(const char *votes)
{
	for (int i = 0; i < HOSTS; i++) {
		web[i].addrs = bytes(i == 1 ? "\x91\xa7X.Test." : "\x91\xa6x.test");
		web[i].meta = bytes("\x81\xadkith-external\xa4true");
		web[i].health = votes[i] == 'w' ? KITH_SERVICE_WARNING : KITH_SERVICE_PASSING;
		web[i].note = bytes(strchr("ui", votes[i]) != NULL ? "not checked yet" : "");
		web[i].quarantined = node->members[i].quarantined = votes[i] == 'q';
		if (votes[i] == 'c' || votes[i] == 'u')
			web[i].health = KITH_SERVICE_CRITICAL;
		web[i].maintenance = votes[i] == 'd';
		node->members[i].status = votes[i] == 'f' ? KITH_STATUS_FAILED : KITH_STATUS_ALIVE;
		web[i].status = node->members[i].status;
	}
	return answer();
}

static void live_checkers_vote(void **state)
{
	(void)state;
	kith_alone_configure(&d.alone, KITH_ALONE_EMPTY); /* this node never has contact */
	assert_string_equal(vote("pppppp"), "a");
	assert_string_equal(vote("ccpppp"), "c");
	assert_string_equal(vote("cccppp"), "d");
	assert_string_equal(vote("ccccpp"), "");
	assert_string_equal(vote("ccpfdd"), "");
	assert_string_equal(vote("dffffp"), "f");
	assert_string_equal(vote("pcwfff"), "c");
	assert_string_equal(vote("dddfff"), "");
	web[1].zone = node->members[1].zone = "b";
	assert_string_equal(vote("cppppp"), "c");
	assert_string_equal(vote("uupfff"), "c");
	assert_string_equal(vote("uuffff"), "");
	assert_string_equal(vote("iicfff"), "");
	assert_string_equal(vote("qqcfff"), "");
	assert_string_equal(vote("qqffff"), "a");
}

static void a_breaker_outlives_the_listed_checker(void **state)
{
	(void)state;
	web[5].port = 81; /* a second instance */
	assert_string_equal(vote("pppppp"), "af");
	report(0, "xxxxx");
	assert_string_equal(vote("fppppp"), "f");
}

static void an_update_recovers_from_lack_of_memory(void **state)
{
	(void)state;
	assert_string_equal(answer(), "abcdef");
	report(0, "xxxxx");
	alloc_fail_next(&heap, 1, false);
	assert_int_equal(kith_directory_update(&d), KITH_ENOMEM);
	assert_false(kith_directory_is_current(&d));
	assert_string_equal(answer(), "bcdef");
}

static void a_list_uses_its_first_working_entry(void **state)
{
	static const char *const texts[] = {"db", "WEB Same-Zone", "web zone=b tag=v2",
					    "web zone=B"};
	struct kith_failover list = {.count = 4};

	(void)state;
	for (uint32_t i = 0; i < list.count; i++)
		assert_null(kith_failover_parse(&list.entries[i], texts[i]));
	node->service_count = 3;
	node->members[1].zone = node->members[2].zone = "b";
	web[0].health = KITH_SERVICE_WARNING;
	web[1].tags = bytes("\x91\xa2v2");
	assert_string_equal(answer(), "abc");
	assert_ptr_equal(kith_failover_choose(&d, &list, false, KITH_FOR_ANSWER), &list.entries[1]);
	assert_ptr_equal(kith_failover_choose(&d, &list, true, KITH_FOR_ANSWER), &list.entries[2]);
	web[0].weight = 0;
	assert_string_equal(answer(), "abc");
	assert_ptr_equal(kith_failover_choose(&d, &list, false, KITH_FOR_ANSWER), &list.entries[2]);
	web[0].weight = 1;
	report(0, "xxxxx");
	report(1, "xxxxx"); /* held */
	assert_string_equal(answer(), "bc");
	assert_ptr_equal(kith_failover_choose(&d, &list, false, KITH_FOR_ANSWER), &list.entries[3]);
	report(2, "xxxxx");
	assert_string_equal(answer(), "bc");
	assert_ptr_equal(kith_failover_choose(&d, &list, false, KITH_FOR_ANSWER), &list.entries[1]);
	node->service_count = 0;
	assert_string_equal(answer(), "");
	assert_null(kith_failover_choose(&d, &list, false, KITH_FOR_ANSWER));
}

static void bad_entries_are_refused(void **state)
{
	static const char *const texts[] = {"",
					    "a b",
					    "a,b",
					    "zone=a",
					    "same-zone",
					    "a zone=",
					    "a tag=x tag=!X",
					    "a zone=b same-zone",
					    "\xff",
					    "a tag=!",
					    "a tag=1 tag=2 tag=3 tag=4 tag=5 tag=6 tag=7"};
	struct kith_failover_entry e;

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		assert_non_null(kith_failover_parse(&e, texts[i]));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(five_failures_eject_for_a_growing_time),
		TEST(half_of_twenty_in_ten_seconds_eject),
		TEST(the_earliest_half_is_ejected),
		TEST(any_history_keeps_half_and_moves_the_index),
		TEST(a_full_table_evicts_only_closed_breakers),
		TEST(live_checkers_vote),
		TEST(a_breaker_outlives_the_listed_checker),
		TEST(an_update_recovers_from_lack_of_memory),
		TEST(a_list_uses_its_first_working_entry),
		TEST(bad_entries_are_refused),
	};

	return cmocka_run_group_tests_name("query/routing", tests, NULL, NULL);
}
