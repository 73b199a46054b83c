/* SPDX-License-Identifier: ISC */
#include "containers/health.h"
#include "base/bytes.h"
#include "containers/process.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>

#include <cmocka.h>

static struct kith_container known;
static struct kith_run run;

static bool inspect(const char *status, const char *started_at, const char *health)
{
	struct kith_container fresh;
	char reply[512];

	snprintf(reply, sizeof(reply),
		 "{\"Id\":\"1\",\"Name\":\"c\",\"Config\":{\"StopSignal\":\"SIGQUIT\","
		 "\"StopTimeout\":3},"
		 "\"State\":{\"Status\":\"%s\",\"StartedAt\":\"%s\",\"Health\":{\"Status\":\"%s\"}}"
		 "}",
		 status, started_at, health);
	assert_true(kith_container_read(kith_bytes_of(reply), &fresh));
	return kith_run_take_facts(&run, &known, &fresh);
}

static const char *obstacle(int64_t now_ms)
{
	const char *note = kith_health_obstacle(&known, &run, "", now_ms);

	return note != NULL ? note : "";
}

static int forget(void **)
{
	kith_container_clear(&known);
	run = (struct kith_run){};
	return 0;
}

static void a_healthcheck_outlasts_a_restart_of_the_engine(void **)
{
	assert_true(inspect("running", "1", "starting"));
	assert_string_equal(obstacle(0), "its HEALTHCHECK has not passed yet");
	assert_false(inspect("running", "1", "healthy"));
	assert_false(inspect("running", "1", "starting"));
	assert_string_equal(obstacle(0), "");
	assert_false(inspect("running", "1", "unhealthy"));
	assert_false(inspect("running", "1", "starting"));
	assert_string_equal(obstacle(0), "its HEALTHCHECK fails");
	assert_false(inspect("paused", "1", "healthy"));
	assert_string_equal(obstacle(0), "the container is paused");
	assert_true(inspect("running", "2", "starting"));
	assert_string_equal(obstacle(0), "its HEALTHCHECK has not passed yet");
}

static void only_a_stop_signal_counts_and_only_for_a_time(void **)
{
	static const int stops[] = {SIGTERM, SIGKILL, SIGQUIT};

	inspect("running", "1", "");
	kith_run_take_kill(&run, &known, SIGHUP, 0);
	kith_run_take_kill(&run, &known, 0, 0);
	assert_string_equal(obstacle(0), "");
	for (int i = 0; i < 3; i++) {
		kith_run_take_kill(&run, &known, stops[i], i * 100'000L);
		assert_string_equal(obstacle(i * 100'000L + 22'999), "the container is stopping");
		assert_string_equal(obstacle(i * 100'000L + 23'000), "");
	}
}

static void an_exit_lasts_until_the_next_run(void **)
{
	inspect("running", "1", "");
	run.has_exited = true;
	inspect("running", "1", "");
	assert_string_equal(obstacle(0), "the container has exited");
	assert_false(inspect("restarting", "2", ""));
	assert_string_equal(obstacle(0), "the container is restarting");
	assert_true(inspect("running", "2", ""));
	assert_string_equal(obstacle(0), "");
}

static enum kith_listener search(const char *rows, uint16_t port, bool is_udp)
{
	char table[512];
	FILE *f = fmemopen(table,
			   (size_t)snprintf(table, sizeof(table), "  sl  local_address\n%s", rows),
			   "r");
	const enum kith_listener found =
		kith_listener_search(f, (struct kith_inner_port){port, is_udp});

	fclose(f);
	return found;
}

/* 7F00007F is on loopback in either byte order. */
static void a_listener_counts_outside_loopback(void **)
{
	static const char rows[] =
		"   0: 7F00007F:0051 00000000:0000 0A 0\n   1: 00000000:0050 00000000:0000 0A 0\n"
		"   2: 0A00000A:0052 0A00000A:C124 01 0\n   3: 00000000:0035 00000000:0000 07 0\n";

	assert_int_equal(search(rows, 80, false), KITH_LISTENER_FOUND);
	assert_int_equal(search(rows, 81, false), KITH_LISTENER_LOOPBACK);
	assert_int_equal(search(rows, 82, false), KITH_LISTENER_NONE);
	assert_int_equal(search(rows, 82, true), KITH_LISTENER_NONE);
	assert_int_equal(search(rows, 53, true), KITH_LISTENER_FOUND);
	assert_int_equal(search("0: 00000000000000000000000000000000:0050 0:0 0A\n", 80, false),
			 KITH_LISTENER_FOUND);
}

static void looks_keep_to_their_budget(void **)
{
	for (size_t peers = 1; peers <= 512; peers++) {
		assert_true(kith_health_look_gap_ms(peers, -1) * 2 >= 1000 * (int64_t)peers);
		assert_int_equal(kith_health_look_gap_ms(peers, 0) * 20, 1000 * peers);
		assert_int_equal(kith_health_look_gap_ms(peers, 86'400'000),
				 kith_health_look_gap_ms(peers, -1));
	}
}

static void count(void *ctx, const char *, const char *)
{
	++*(int *)ctx;
}

static void only_a_whole_list_is_one(void **)
{
	static const char list[] =
		"[{\"Id\":\"a\",\"Labels\":{\"kith.service\":\"]\"}}, {\"Id\":\"b\"}]";
	int found = 0;

	assert_true(kith_container_list_read(kith_bytes_of(list), count, &found));
	assert_int_equal(found, 1);
	for (size_t len = 0; len < strlen(list); len++)
		assert_false(kith_container_list_read(
			(struct kith_bytes){(const uint8_t *)list, len}, count, &found));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(a_healthcheck_outlasts_a_restart_of_the_engine, forget),
		cmocka_unit_test_teardown(only_a_stop_signal_counts_and_only_for_a_time, forget),
		cmocka_unit_test_teardown(an_exit_lasts_until_the_next_run, forget),
		cmocka_unit_test(a_listener_counts_outside_loopback),
		cmocka_unit_test(looks_keep_to_their_budget),
		cmocka_unit_test(only_a_whole_list_is_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
