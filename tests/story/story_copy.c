/* SPDX-License-Identifier: ISC */
/* Two hosts run one identity, or a host starts from a backup; see Epochs in kith-protocol(7). */
#include "story/story.h"

#include "base/addr.h"
#include "sim/world/watch.h"

enum { VIEWER = 0, ORIGINAL = 1, COPY = 4, HOSTS = 5 };

static struct cluster *with_spare_host(uint64_t seed)
{
	struct cluster *c = story_joined(HOSTS, seed);

	cluster_crash(c, COPY);
	cluster_wait_status_everywhere(c, COPY, KITH_STATUS_FAILED, 5 * S);
	watch_close(c); /* its invariants assume one process for each identity */
	return c;
}

static void start_copy(struct cluster *c)
{
	struct kith_config config;

	cluster_config(c, ORIGINAL, &config);
	config.epoch = 0;
	config.secret_seed[0] ^= 1;
	config.alloc = alloc_fail_hook(&c->nodes[COPY].heap);
	config.addrs[0] = cluster_addr(c, COPY);
	assert_int_equal(cluster_start_with(c, COPY, &config), 0);
	cluster_join(c, COPY, VIEWER);
}

static struct kith_member listed(struct cluster *c)
{
	struct kith_member m;

	assert_true(cluster_member(c, VIEWER, ORIGINAL, &m));
	return m;
}

static bool is_alive_at(struct cluster *c, uint32_t host)
{
	const struct kith_addr addr = cluster_addr(c, host);
	const struct kith_member m = listed(c);

	return m.status == KITH_STATUS_ALIVE && !m.quarantined && kith_addr_eq(&m.addrs[0], &addr);
}

static bool notices(struct cluster *c, uint32_t host)
{
	struct kith_symptom s;

	for (uint32_t cursor = 0; kith_node_symptoms(cluster_node(c, host), &cursor, &s);)
		if (s.kind == KITH_SYMPTOM_DUPLICATE && s.count >= 2)
			return true;
	return false;
}

static void the_survivor_is_back_within_seconds(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < 12; i++) {
		struct cluster *c = with_spare_host(640 + i);
		uint32_t holder;

		start_copy(c);
		cluster_run(c, (5 + 3 * i * i) * S);
		holder = is_alive_at(c, COPY) ? COPY : ORIGINAL;
		if (i % 3 == 2)
			assert_int_equal(cluster_announce_restart(c, holder, 30), 0);
		(i % 3 == 0 ? cluster_power_off : cluster_crash)(c, holder);
		cluster_run(c, 8 * S);
		CLUSTER_CHECK(c, is_alive_at(c, COPY + ORIGINAL - holder), "the survivor is out");
		cluster_free(&c);
	}
}

static void all_notice_a_copy_while_it_runs(void **state)
{
	struct cluster *c = with_spare_host(660);

	(void)state;
	start_copy(c);
	for (int round = 0; round < 20; round++) {
		cluster_run(c, 45 * S);
		for (uint32_t i = 0; i < HOSTS; i++)
			CLUSTER_CHECK(c, notices(c, i), "host %u misses the copy", i);
	}
	assert_in_range(listed(c).epoch, 2, 20);
	cluster_crash(c, COPY);
	cluster_run(c, 40 * S);
	for (uint32_t i = 0; i < COPY; i++)
		assert_false(notices(c, i));
	cluster_free(&c);
}

static void copies_that_cannot_reach_each_other_back_off(void **state)
{
	struct cluster *c = with_spare_host(661);

	(void)state;
	net_cut(&c->net, COPY, ORIGINAL, NET_CUT_UDP | NET_CUT_TCP);
	net_cut(&c->net, ORIGINAL, COPY, NET_CUT_UDP | NET_CUT_TCP);
	start_copy(c);
	cluster_run(c, 900 * S);
	assert_in_range(listed(c).epoch, 2, 2 + 2 * 7 * 2); /* two hosts, seven waits, two moves */
	assert_true(notices(c, COPY) || notices(c, ORIGINAL));
	cluster_free(&c);
}

static void a_backup_on_another_host_is_no_copy(void **state)
{
	struct cluster *c = with_spare_host(662);

	(void)state;
	cluster_restart(c, ORIGINAL);
	cluster_join(c, ORIGINAL, VIEWER);
	cluster_run(c, 5 * S);
	cluster_power_off(c, ORIGINAL);
	start_copy(c);
	for (int second = 0; second < 20; second++) {
		cluster_run(c, S);
		assert_false(notices(c, COPY) || notices(c, VIEWER));
	}
	assert_true(is_alive_at(c, COPY));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_survivor_is_back_within_seconds),
		cmocka_unit_test(all_notice_a_copy_while_it_runs),
		cmocka_unit_test(copies_that_cannot_reach_each_other_back_off),
		cmocka_unit_test(a_backup_on_another_host_is_no_copy),
	};

	return story_run(tests);
}
