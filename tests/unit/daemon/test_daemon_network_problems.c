/* SPDX-License-Identifier: ISC */
/* How often kithd tests blocked TCP ports again, and when it logs a member that is too old. */
#include "daemon/network_problems.h"
#include "host/clock.h"
#include "support/fake_node.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum { BLOCKED = 4 };

static struct kith_network_problems problems;
static struct kith_node *node;
static struct kith_log *logger;
static struct kith_app app;

/* The log reads this clock. The real one would link the real node too. */
int64_t kith_clock_unix_ms(void)
{
	return app.t.now / KITH_MS;
}

static int setup(void **state)
{
	(void)state;
	node = fake_node_new(BLOCKED + 1);
	logger = kith_log_new(STDERR_FILENO, KITH_LOG_ERROR, KITH_LOG_TEXT);
	problems = (struct kith_network_problems){.poll_at = 0};
	app.host.node = node;
	app.t.now = 1000 * KITH_SECOND;
	fake_node_add(node, "self", KITH_STATUS_ALIVE, app.t.now);
	while (node->symptom_count < BLOCKED)
		node->symptoms[node->symptom_count++] = (struct kith_symptom){
			fake_node_add(node, "db", KITH_STATUS_ALIVE, app.t.now)->mid,
			KITH_SYMPTOM_NO_TCP, 2, app.t.now, 0};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	kith_log_free(&logger);
	fake_node_free(node);
	return 0;
}

/* With an open port, a ping clears its member's symptom. */
static void run(int seconds, bool is_open)
{
	for (; seconds > 0; seconds--) {
		const uint32_t before = node->pinged_count;

		app.t.now += KITH_SECOND;
		kith_network_problems_turn(&problems, logger, &app);
		if (is_open && node->pinged_count > before)
			node->symptoms[node->pinged[before].b[1] - 2].count = 0;
	}
}

static void members_take_turns_at_one_ping_a_minute(void **state)
{
	(void)state;
	run(BLOCKED * 60, false);
	assert_int_equal(node->pinged_count, BLOCKED);
	for (int i = 0; i < BLOCKED; i++)
		assert_int_equal(node->pinged[i].b[1], i + 2);
}

static void a_repair_clears_all_in_about_a_minute(void **state)
{
	(void)state;
	run(70, false);
	run(70, true);
	for (int i = 0; i < BLOCKED; i++)
		assert_int_equal(node->symptoms[i].count, 0);
}

static void a_congested_path_gets_no_ping(void **state)
{
	struct kith_tally budget = {KITH_TALLY_BUDGET, "a", 3500};

	(void)state;
	node->tallies = &budget;
	node->tally_count = 1;
	run(120, false);
	assert_int_equal(node->pinged_count, 0);
	budget.label = "b";
	run(2, false);
	assert_int_equal(node->pinged_count, 1);
}

struct floor_lines {
	int begun, ended;
};

static void count_floor_lines(void *ctx, enum kith_log_level level, const char *text)
{
	struct floor_lines *lines = ctx;

	(void)level;
	lines->begun += strstr(text, "network.problem code=member_too_old why=\"old (") != NULL;
	lines->ended += strstr(text, "network.cleared code=member_too_old") != NULL;
}

static void an_old_member_is_logged_once_and_at_once(void **state)
{
	struct floor_lines lines = {0, 0};
	struct kith_member *old = &node->members[1];

	(void)state;
	node->symptom_count = 0;
	kith_log_sink(logger, count_floor_lines, &lines);
	kith_log_sink_debug(logger, true);
	old->name = "old";
	old->proto_max = 3;
	old->status = KITH_STATUS_FAILED;
	run(2, false);
	assert_int_equal(lines.begun, 0);
	old->status = KITH_STATUS_ALIVE;
	run(1, false);
	assert_int_equal(lines.begun, 1);
	run(100, false);
	assert_int_equal(lines.ended, 0);
	old->proto_max = KITH_PROTOCOL_MAX;
	run(16, false);
	assert_int_equal(lines.begun, 1);
	assert_int_equal(lines.ended, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(members_take_turns_at_one_ping_a_minute),
		TEST(a_repair_clears_all_in_about_a_minute),
		TEST(a_congested_path_gets_no_ping),
		TEST(an_old_member_is_logged_once_and_at_once),
	};

	return cmocka_run_group_tests_name("daemon/network_problems", tests, NULL, NULL);
}
