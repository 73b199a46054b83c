/* SPDX-License-Identifier: ISC */
/* The invariants of readiness report a host that is ready too early, for too long, or never. */
#include "sim/world/claims.h"
#include "sim/world/offers.h"
#include "sim/world/truth.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const kith_us long_us = 60 * KITH_SECOND;
static struct cluster *c;
static struct truth *truth;
static char finding[256];

static void note(void *ctx, uint32_t host, enum checker_invariant broken, const char *text)
{
	(void)ctx;
	assert_int_equal(host, 1);
	snprintf(finding, sizeof(finding), "%s: %s", checker_name(broken), text);
}

static void start(uint32_t host)
{
	c->nodes[host].seed_hosts = 1;
	cluster_start(c, host);
	truth_begin(truth, host, long_us);
	cluster_set_seeds(c, host);
}

static void run(int seconds)
{
	for (int i = 0; i < seconds; i++) {
		cluster_run(c, KITH_SECOND);
		truth_check(truth, long_us);
	}
}

static int set_up(void **state)
{
	struct cluster_opts o;

	(void)state;
	cluster_opts_init(&o, 1);
	o.readiness = true;
	o.watch = false;
	c = cluster_new(2, &o);
	truth = truth_new(c, note);
	finding[0] = '\0';
	c->nodes[0].ready_inputs = KITH_READY_FIRST;
	start(0);
	assert_int_equal(cluster_offer(c, 0, "web", 80, 0), 0);
	run(70);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	free(truth);
	cluster_free(&c);
	return 0;
}

static void a_newcomer_may_not_be_ready_at_once(void **state)
{
	(void)state;
	start(1);
	truth_check_host(truth, 1, long_us);
	assert_string_equal(finding, "");
	c->nodes[1].unready = NULL;
	truth_check_host(truth, 1, long_us);
	assert_non_null(strstr(finding, "ready-answers-are-true: it is ready and denies web"));
}

static void a_deleted_instance_may_stay_for_a_minute(void **state)
{
	(void)state;
	start(1);
	run(70);
	c->nodes[0].offer_count = 0; /* its node does not learn of that */
	c->nodes[0].offered_at = cluster_now(c);
	run(59);
	assert_string_equal(finding, "");
	run(3);
	assert_non_null(strstr(finding, "ready-answers-are-true: it is ready and keeps web"));
}

static void a_host_may_wait_for_ninety_seconds(void **state)
{
	(void)state;
	start(1);
	kith_node_set_ready(cluster_node(c, 1), KITH_READY_NO);
	run(90);
	assert_string_equal(finding, "");
	run(3);
	assert_non_null(strstr(finding, "valid-host-becomes-ready"));
}

static void an_early_answer_must_be_true(void **state)
{
	(void)state;
	for (int i = 0; i < 200; i++) {
		char name[16];

		snprintf(name, sizeof(name), "s%d", i);
		assert_int_equal(cluster_offer(c, 0, name, 80, 300), 0);
	}
	run(70);
	for (uint32_t k = 0; k < c->nodes[0].offer_count; k++)
		c->nodes[0].offers[k].port++; /* its node does not learn of that */
	start(1);
	while (c->early_answers == 0 && c->nodes[1].unready != NULL) {
		assert_true(cluster_step(c, cluster_now(c) + long_us));
		truth_ask_early(truth, 1, long_us);
	}
	assert_non_null(strstr(finding, "it answers early and denies"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_newcomer_may_not_be_ready_at_once),
		TEST(a_deleted_instance_may_stay_for_a_minute),
		TEST(a_host_may_wait_for_ninety_seconds),
		TEST(an_early_answer_must_be_true),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
