/* SPDX-License-Identifier: ISC */
/* node.absence and a host's drain in the protocol. Each story of node.absence also runs without the
 * declaration, to show its effect. */
#include "story/story.h"

#include "sim/world/authorities.h"
#include "sim/world/process.h"

#include <kith/mesh.h>

enum { SERVERS = 4, HOSTS = 8, LAPTOP = HOSTS - 1, NAPS = 5 };

static void declare(struct cluster *c, uint32_t i, enum kith_absence_mode mode)
{
	assert_int_equal(kith_node_set_absence(cluster_node(c, i), cluster_clock(c, i), mode), 0);
	process_tick(&c->nodes[i]);
}

static struct cluster *joined(uint32_t servers, uint32_t hosts, enum kith_absence_mode mode,
			      uint64_t seed)
{
	struct cluster *c = story_new(hosts, seed);

	cluster_start_all(c);
	for (uint32_t i = servers; i < hosts; i++)
		declare(c, i, mode);
	for (uint32_t i = 1; i < hosts; i++)
		cluster_join(c, i, 0);
	cluster_wait_all_see_all(c, 30 * S);
	cluster_wait_equal_roots(c, 30 * S);
	return c;
}

static void power_off(struct cluster *c, uint32_t from, uint32_t to)
{
	for (uint32_t i = from; i < to; i++)
		cluster_power_off(c, i);
	for (uint32_t i = from; i < to; i++)
		cluster_wait_status(c, 0, i, KITH_STATUS_FAILED, 60 * S);
	cluster_run(c, S);
}

static struct kith_view view_of(struct cluster *c, uint32_t i)
{
	struct kith_view v;

	cluster_view(c, i, &v);
	return v;
}

static void sleepers_isolate_nobody(void **state)
{
	(void)state;
	for (enum kith_absence_mode mode = 0; mode < KITH_ABSENCE_MODE_COUNT; mode++) {
		struct cluster *c = joined(SERVERS, HOSTS, mode, 14301);

		power_off(c, SERVERS, HOSTS);
		assert_int_equal(view_of(c, 0).isolated, mode != KITH_ABSENCE_MODE_SLEEP);
		assert_int_equal(cluster_events(c, 0, KITH_EVENT_ISOLATED, CLUSTER_ANY, 0) > 0,
				 mode != KITH_ABSENCE_MODE_SLEEP);
		power_off(c, 2, SERVERS);
		assert_true(view_of(c, 0).isolated);
		cluster_free(&c);
	}
}

static void nap(struct cluster *c, uint32_t laptop)
{
	cluster_cut_off(c, laptop);
	cluster_wait_status(c, 0, laptop, KITH_STATUS_FAILED, 60 * S);
	if (c->count == 2)
		cluster_wait_status(c, laptop, 0, KITH_STATUS_FAILED, 60 * S);
	cluster_reconnect(c, laptop);
	cluster_wait_all_see_all(c, 60 * S);
}

static void naps_quarantine_no_sleeper(void **state)
{
	(void)state;
	for (enum kith_absence_mode mode = 0; mode < KITH_ABSENCE_MODE_COUNT; mode++) {
		struct cluster *c = joined(LAPTOP, HOSTS, mode, 14303);

		for (int i = 0; i < NAPS; i++)
			nap(c, LAPTOP);
		assert_int_equal(view_of(c, 0).quarantined, mode != KITH_ABSENCE_MODE_SLEEP);
		cluster_free(&c);
	}
}

/* One failed server is no mass failure, which would excuse its return. */
static void a_sleeper_does_not_quarantine_its_only_server(void **state)
{
	(void)state;
	for (enum kith_absence_mode mode = 0; mode < KITH_ABSENCE_MODE_COUNT; mode++) {
		struct cluster *c = joined(1, 2, mode, 14304);

		for (int i = 0; i < NAPS; i++)
			nap(c, 1);
		assert_int_equal(view_of(c, 1).quarantined, mode != KITH_ABSENCE_MODE_SLEEP);
		cluster_free(&c);
	}
}

static void a_sleeper_fails_as_fast_as_a_server(void **state)
{
	kith_us took_us[2];

	(void)state;
	for (int sleeps = 0; sleeps < 2; sleeps++) {
		struct cluster *c =
			joined(SERVERS, HOSTS,
			       sleeps ? KITH_ABSENCE_MODE_SLEEP : KITH_ABSENCE_MODE_AUTO, 14305);

		cluster_power_off(c, LAPTOP);
		took_us[sleeps] =
			cluster_wait_status_everywhere(c, LAPTOP, KITH_STATUS_FAILED, 60 * S);
		cluster_free(&c);
	}
	assert_int_equal(took_us[1], took_us[0]);
}

/* Host 1 + mode declares that mode. The last host takes its declaration back. */
static void only_an_undeclared_host_of_a_ticket_is_soon_forgotten(void **state)
{
	enum { LAST = 1 + KITH_ABSENCE_MODE_COUNT, SECOND_SERVER };
	struct cluster *c = story_new(SECOND_SERVER + 1, 14306);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");
	struct kith_member m;

	(void)state;
	for (uint32_t i = 1; i <= LAST; i++)
		cluster_admit(c, i, ticket);
	cluster_join_all(c);
	for (enum kith_absence_mode mode = 0; mode < KITH_ABSENCE_MODE_COUNT; mode++)
		declare(c, 1 + mode, mode);
	declare(c, LAST, KITH_ABSENCE_MODE_FAILURE);
	declare(c, LAST, KITH_ABSENCE_MODE_AUTO);
	cluster_renew(c, 1 + KITH_ABSENCE_MODE_FAILURE, 86400);
	cluster_run(c, 10 * S);
	power_off(c, 1, LAST + 1);
	cluster_run(c, 1800 * S);
	cluster_keep(c, 0);
	cluster_restart(c, 0);
	cluster_run(c, 120 * S);
	for (enum kith_absence_mode mode = 1; mode < KITH_ABSENCE_MODE_COUNT; mode++) {
		assert_true(cluster_member(c, 0, 1 + mode, &m));
		assert_int_equal(m.status, KITH_STATUS_FAILED);
		assert_int_equal(m.absence_mode, mode);
	}
	assert_int_equal(cluster_status(c, 0, 1 + KITH_ABSENCE_MODE_AUTO), CLUSTER_UNKNOWN);
	assert_int_equal(cluster_status(c, 0, LAST), CLUSTER_UNKNOWN);
	cluster_free(&c);
}

static void an_established_host_of_a_ticket_stays_listed(void **)
{
	enum { LONG_RUNNING = 1, RESTARTED, RENEWED_AND_RESTARTED, STOPPED, COUNT };
	struct cluster *c = story_new(COUNT, 16601);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "*");

	for (uint32_t i = 1; i < COUNT; i++)
		cluster_admit(c, i, ticket);
	cluster_start(c, LONG_RUNNING);
	cluster_run(c, 17 * 3600 * S);
	for (uint32_t i = 0; i < COUNT; i++)
		if (i != LONG_RUNNING)
			cluster_start(c, i);
	for (uint32_t i = 1; i < COUNT; i++)
		cluster_join(c, i, 0);
	cluster_wait_all_see_all(c, 30 * S);
	cluster_renew(c, LONG_RUNNING, 86400);
	cluster_renew(c, RENEWED_AND_RESTARTED, 86400);
	assert_int_equal(cluster_announce_restart(c, STOPPED, 30), 0);
	cluster_run(c, 10 * S);
	power_off(c, 1, COUNT);
	cluster_run(c, 720 * S);
	assert_int_equal(cluster_status(c, 0, LONG_RUNNING), KITH_STATUS_FAILED);
	assert_int_equal(cluster_status(c, 0, RESTARTED), KITH_STATUS_FAILED);
	assert_int_equal(cluster_status(c, 0, RENEWED_AND_RESTARTED), CLUSTER_UNKNOWN);
	assert_int_equal(cluster_status(c, 0, STOPPED), CLUSTER_UNKNOWN);
	cluster_free(&c);
}

static void only_a_change_signs_a_record(void **state)
{
	struct cluster *c = story_joined(2, 14307);
	struct kith_node *n = cluster_node(c, 1);
	struct kith_member before, after;

	(void)state;
	kith_node_self(n, &before);
	declare(c, 1, KITH_ABSENCE_MODE_AUTO);
	assert_int_equal(kith_node_set_absence(n, cluster_clock(c, 1), KITH_ABSENCE_MODE_COUNT),
			 KITH_EINVAL);
	declare(c, 1, KITH_ABSENCE_MODE_SLEEP);
	declare(c, 1, KITH_ABSENCE_MODE_SLEEP);
	kith_node_self(n, &after);
	assert_int_equal(after.seq, before.seq + 1);
	assert_false(kith_node_is_hub(n, NULL) || kith_node_is_hub(n, &c->nodes[0].mid));
	assert_int_equal(cluster_leave(c, 1), 0);
	assert_int_equal(kith_node_set_absence(n, cluster_clock(c, 1), KITH_ABSENCE_MODE_AUTO),
			 KITH_ESTATE);
	cluster_free(&c);
}

static int drain(struct cluster *c, uint32_t i, bool drained)
{
	const int error = kith_node_set_drained(cluster_node(c, i), cluster_clock(c, i), drained);

	process_tick(&c->nodes[i]);
	return error;
}

static struct kith_member member_of(struct cluster *c, uint32_t observer, uint32_t who)
{
	struct kith_member m;

	assert_true(cluster_member(c, observer, who, &m));
	return m;
}

static void a_drain_and_its_end_reach_all_members(void **state)
{
	struct cluster *c = joined(SERVERS - 1, SERVERS, KITH_ABSENCE_MODE_FAILURE, 15201);
	const uint32_t host = SERVERS - 1, seq = member_of(c, host, host).seq;
	const kith_us began = cluster_now(c);

	(void)state;
	for (uint32_t changes = 1; changes <= 2; changes++) {
		const bool drained = changes == 1;

		assert_int_equal(drain(c, host, drained), 0);
		assert_int_equal(drain(c, host, drained), 0);
		cluster_run(c, S);
		for (uint32_t i = 0; i < SERVERS; i++) {
			const struct kith_member m = member_of(c, i, host);

			assert_int_equal(m.drained, drained);
			assert_int_equal(m.seq, seq + changes);
			assert_int_equal(m.absence_mode, KITH_ABSENCE_MODE_FAILURE);
			assert_false(member_of(c, i, 0).drained);
		}
	}
	assert_int_equal(cluster_events(c, 0, KITH_EVENT_UPDATED, CLUSTER_ANY, began), 0);
	cluster_free(&c);
}

static void a_drain_outlasts_a_shutdown_and_a_peers_restart(void **state)
{
	struct cluster *c = story_joined(3, 15202);

	(void)state;
	assert_int_equal(kith_node_set_drained(NULL, 0, true), KITH_EINVAL);
	assert_int_equal(drain(c, 2, true), 0);
	declare(c, 2, KITH_ABSENCE_MODE_FAILURE);
	assert_int_equal(kith_node_shutdown(cluster_node(c, 2), cluster_clock(c, 2), 5), 0);
	assert_int_equal(drain(c, 2, false), KITH_ESTATE);
	cluster_run(c, S);
	power_off(c, 2, 3);
	cluster_keep(c, 0);
	cluster_power_off(c, 1);
	cluster_restart(c, 0);
	cluster_run(c, S);
	assert_true(member_of(c, 0, 2).shutdown);
	assert_true(member_of(c, 0, 2).drained);
	cluster_free(&c);
}

static void the_end_and_the_reason_of_a_drain_outlast_a_peers_restart(void **)
{
	struct cluster *c = story_joined(2, 15204);
	const struct kith_member host = member_of(c, 1, 1);
	struct kith_node *n = cluster_node(c, 1);
	struct kith_drain got, wanted = {2000000000, {(const uint8_t *)"disk\n", 5}};

	assert_int_equal(kith_node_set_drain(n, cluster_clock(c, 1), &wanted), KITH_EINVAL);
	assert_false(kith_node_drain(n, &host.mid, &got));
	wanted.reason.len--;
	assert_int_equal(drain(c, 1, true), 0);
	for (int i = 0; i < 2; i++)
		assert_int_equal(kith_node_set_drain(n, cluster_clock(c, 1), &wanted), 0);
	process_tick(&c->nodes[1]);
	cluster_run(c, S);
	assert_int_equal(member_of(c, 0, 1).seq, host.seq + 2);
	cluster_keep(c, 0);
	cluster_power_off(c, 1);
	cluster_restart(c, 0);
	cluster_run(c, S);
	assert_true(kith_node_drain(cluster_node(c, 0), &host.mid, &got));
	assert_int_equal(got.until_s, wanted.until_s);
	assert_int_equal(got.reason.len, 4);
	assert_memory_equal(got.reason.p, "disk", 4);
	cluster_free(&c);
}

static void peers_learn_whether_a_start_followed_a_boot(void **)
{
	struct cluster *c = story_joined(2, 15205);
	const struct kith_member host = member_of(c, 1, 1);
	const enum kith_boot all[] = {KITH_BOOT_NEW, KITH_BOOT_SAME, KITH_BOOT_UNKNOWN};

	assert_int_equal(kith_node_boot(cluster_node(c, 0), &host.mid), KITH_BOOT_UNKNOWN);
	assert_int_equal(kith_node_boot(cluster_node(c, 0), &(struct kith_mid){}),
			 KITH_BOOT_UNKNOWN);
	assert_int_equal(kith_node_set_boot(cluster_node(c, 1), cluster_clock(c, 1), 3),
			 KITH_EINVAL);
	for (uint32_t i = 0; i < 3; i++) {
		for (int repeat = 0; repeat < 2; repeat++)
			assert_int_equal(
				kith_node_set_boot(cluster_node(c, 1), cluster_clock(c, 1), all[i]),
				0);
		process_tick(&c->nodes[1]);
		cluster_run(c, S);
		assert_int_equal(kith_node_boot(cluster_node(c, 0), &host.mid), all[i]);
		assert_int_equal(member_of(c, 0, 1).seq, host.seq + i + 1);
		assert_false(member_of(c, 0, 1).shutdown);
	}
	cluster_free(&c);
}

static void the_first_record_has_an_earlier_drain(void **state)
{
	struct cluster *c = story_new(1, 15203);
	struct kith_member self;

	(void)state;
	cluster_start(c, 0);
	assert_int_equal(kith_node_set_drained(cluster_node(c, 0), cluster_clock(c, 0), true), 0);
	kith_node_self(cluster_node(c, 0), &self);
	assert_int_equal(self.seq, 0);
	assert_true(self.drained);
	cluster_run(c, 2 * S);
	assert_int_equal(member_of(c, 0, 0).seq, 1);
	assert_true(member_of(c, 0, 0).drained);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sleepers_isolate_nobody),
		cmocka_unit_test(naps_quarantine_no_sleeper),
		cmocka_unit_test(a_sleeper_does_not_quarantine_its_only_server),
		cmocka_unit_test(a_sleeper_fails_as_fast_as_a_server),
		cmocka_unit_test(only_an_undeclared_host_of_a_ticket_is_soon_forgotten),
		cmocka_unit_test(an_established_host_of_a_ticket_stays_listed),
		cmocka_unit_test(only_a_change_signs_a_record),
		cmocka_unit_test(a_drain_and_its_end_reach_all_members),
		cmocka_unit_test(a_drain_outlasts_a_shutdown_and_a_peers_restart),
		cmocka_unit_test(the_end_and_the_reason_of_a_drain_outlast_a_peers_restart),
		cmocka_unit_test(peers_learn_whether_a_start_followed_a_boot),
		cmocka_unit_test(the_first_record_has_an_earlier_drain),
	};

	return story_run(tests);
}
