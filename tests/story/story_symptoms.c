/* SPDX-License-Identifier: ISC */
/* Symptoms appear with their cause and end with it, and a healthy cluster has none. */
#include "story/story.h"

static struct kith_symptom find(struct cluster *c, uint32_t observer, uint32_t who,
				enum kith_symptom_kind kind)
{
	struct kith_symptom s;

	for (uint32_t cursor = 0; kith_node_symptoms(cluster_node(c, observer), &cursor, &s);)
		if (s.kind == kind && cluster_index(c, &s.mid) == who)
			return s;
	return (struct kith_symptom){.count = 0};
}

static bool has_none(struct cluster *c, void *arg)
{
	struct kith_symptom s;

	(void)arg;
	for (uint32_t i = 0; i < c->count; i++)
		if (cluster_is_running(c, i) &&
		    kith_node_symptoms(cluster_node(c, i), &(uint32_t){0}, &s))
			return false;
	return true;
}

static void ping(struct cluster *c, uint32_t from, uint32_t to)
{
	uint64_t token;

	assert_int_equal(cluster_ping(c, from, to, &token), 0);
	cluster_run(c, 6 * S);
}

static void a_healthy_cluster_has_none_and_dials_nobody(void **state)
{
	struct cluster *c = story_joined(4, 1);
	uint64_t opened;

	(void)state;
	cluster_run(c, 30 * S);
	opened = CLUSTER_TOTAL(c, streams_opened);
	cluster_run(c, 60 * S);
	assert_true(has_none(c, NULL));
	assert_int_equal(CLUSTER_TOTAL(c, streams_opened), opened);
	cluster_power_off(c, 3);
	cluster_wait_status_everywhere(c, 3, KITH_STATUS_FAILED, 60 * S);
	cluster_run(c, 20 * S);
	assert_true(has_none(c, NULL));
	cluster_free(&c);
}

static void blocked_udp_shows_at_both_ends(void **state)
{
	struct cluster *c = story_joined(2, 2);

	(void)state;
	cluster_cut_udp(c, 0, 1);
	cluster_run(c, 15 * S);
	assert_true(find(c, 0, 1, KITH_SYMPTOM_NO_UDP).count >= 3);
	assert_true(find(c, 1, 0, KITH_SYMPTOM_NO_UDP).count >= 3);
	assert_int_equal(find(c, 0, 1, KITH_SYMPTOM_NO_TCP).count, 0);
	cluster_mend(c, 0, 1);
	assert_true(cluster_try_wait(c, 10 * S, has_none, NULL));
	cluster_free(&c);
}

static void blocked_tcp_shows_at_both_ends(void **state)
{
	struct cluster *c = story_new(2, 3);
	uint64_t token;

	(void)state;
	cluster_stall(c, 0, 1);
	cluster_start_all(c);
	cluster_join(c, 1, 0);
	story_others_stay_alive(c, CLUSTER_ANY);
	cluster_run(c, 5500 * MS);
	assert_int_equal(find(c, 1, 0, KITH_SYMPTOM_NO_TCP).count, 1); /* the dial of the seed */
	cluster_run(c, 20 * S);
	assert_int_equal(find(c, 1, 0, KITH_SYMPTOM_NO_TCP).count, 1); /* only a ping confirms it */
	ping(c, 1, 0);
	assert_int_equal(find(c, 1, 0, KITH_SYMPTOM_NO_TCP).count, 2);
	assert_int_equal(find(c, 0, 1, KITH_SYMPTOM_NO_TCP_THERE).count, 1);
	assert_int_equal(find(c, 1, 0, KITH_SYMPTOM_NO_UDP).count, 0);
	assert_int_equal(cluster_ping(c, 0, 1, &token), 0);
	cluster_run(c, 3 * S);
	assert_true(find(c, 0, 1, KITH_SYMPTOM_NO_TCP).count >= 1);
	cluster_mend(c, 0, 1);
	assert_int_equal(cluster_ping(c, 0, 1, &token), 0);
	assert_true(cluster_try_wait(c, 30 * S, has_none, NULL));
	cluster_free(&c);
}

/* Among 30 members, the detector takes a while to notice trouble between two of them. */
static void a_cut_or_slow_path_is_no_blocked_port(void **state)
{
	struct cluster *c = story_joined(30, 6);
	uint64_t token;

	(void)state;
	cluster_run(c, 10 * S);
	cluster_cut(c, 1, 2);
	assert_int_equal(cluster_ping(c, 1, 2, &token), 0);
	cluster_stall(c, 3, 4);
	cluster_clog(c, 3, 1500 * MS);
	assert_int_equal(cluster_ping(c, 3, 4, &token), 0);
	cluster_run(c, 2100 * MS);
	assert_int_equal(find(c, 1, 2, KITH_SYMPTOM_NO_TCP).count +
				 find(c, 3, 4, KITH_SYMPTOM_NO_TCP).count,
			 0);
	cluster_free(&c);
}

static void an_incoming_connection_ends_the_reports(void **state)
{
	struct cluster *c = story_joined(3, 7);
	uint64_t token;

	(void)state;
	cluster_stall(c, 0, 1);
	ping(c, 1, 0);
	ping(c, 1, 0);
	assert_int_equal(find(c, 0, 1, KITH_SYMPTOM_NO_TCP_THERE).count, 1);
	cluster_cut(c, 0, 1); /* in a large cluster, its next ack is minutes away */
	assert_int_equal(cluster_ping(c, 2, 0, &token), 0);
	cluster_run(c, 200 * MS);
	assert_int_equal(find(c, 0, 1, KITH_SYMPTOM_NO_TCP_THERE).count, 0);
	cluster_free(&c);
}

/* Records are accepted from a clock that is up to 25 hours ahead. */
static void a_clock_shows_once_its_records_are_refused(void **state)
{
	(void)state;
	for (int64_t hours = 24; hours <= 26; hours += 2) {
		struct cluster *c = story_new(2, 4);

		cluster_wall_skew(c, 1, hours * 3600 * 1000, true);
		cluster_start_all(c);
		cluster_join(c, 1, 0);
		cluster_run(c, 5 * S);
		assert_int_equal(cluster_status(c, 0, 1) == KITH_STATUS_ALIVE, hours == 24);
		assert_int_equal((find(c, 0, 1, KITH_SYMPTOM_CLOCK).clock_ahead_s + 5) / 3600,
				 hours == 24 ? 0 : 26);
		cluster_wall_skew(c, 1, 0, true);
		assert_true(cluster_try_wait(c, 60 * S, has_none, NULL));
		cluster_free(&c);
	}
}

static void a_shutdown_stays_known_until_the_member_is_back(void **state)
{
	struct cluster *c = story_joined(3, 5);
	struct kith_member m;

	(void)state;
	assert_int_equal(kith_node_shutdown(cluster_node(c, 1), cluster_clock(c, 1), 0),
			 KITH_EINVAL);
	assert_int_equal(cluster_announce_restart(c, 1, 2), 0);
	assert_int_equal(kith_node_shutdown(cluster_node(c, 2), cluster_clock(c, 2), 2), 0);
	assert_int_equal(cluster_announce_restart(c, 2, 2), KITH_ESTATE);
	cluster_wait_status(c, 0, 1, KITH_STATUS_FAILED, 10 * S);
	cluster_wait_status(c, 0, 2, KITH_STATUS_FAILED, 10 * S);
	assert_true(cluster_member(c, 0, 1, &m) && m.back_s == 2 && !m.shutdown);
	assert_true(cluster_member(c, 0, 2, &m) && m.back_s == 2 && m.shutdown);
	cluster_restart(c, 2);
	cluster_join(c, 2, 0);
	cluster_wait_status(c, 0, 2, KITH_STATUS_ALIVE, 10 * S);
	assert_true(cluster_member(c, 0, 2, &m) && m.back_s == 0 && !m.shutdown);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_healthy_cluster_has_none_and_dials_nobody),
		cmocka_unit_test(blocked_udp_shows_at_both_ends),
		cmocka_unit_test(blocked_tcp_shows_at_both_ends),
		cmocka_unit_test(a_cut_or_slow_path_is_no_blocked_port),
		cmocka_unit_test(an_incoming_connection_ends_the_reports),
		cmocka_unit_test(a_clock_shows_once_its_records_are_refused),
		cmocka_unit_test(a_shutdown_stays_known_until_the_member_is_back),
	};

	return story_run(tests);
}
