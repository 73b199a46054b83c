/* SPDX-License-Identifier: ISC */
/* Partial meshes: what tests/scenario/partial_*.scn cannot say. */
#include "story/story.h"

#include "core/node/node.h"
#include "sim/world/authorities.h"
#include "sim/world/offers.h"
#include "sim/world/process.h"
#include "sim/world/rotation.h"
#include "sim/world/topology.h"

#include <kith/mesh.h>
#include <string.h>

/* The office has the hosts from OFFICE on. */
enum { HUB, CLOUD, LAPTOP, OFFICE, DESK, HOSTS = 16 };

static void start(struct cluster *c, uint32_t i)
{
	c->nodes[i].seed_hosts = 1u << HUB;
	cluster_start(c, i);
	cluster_set_seeds(c, i);
}

static void restart(struct cluster *c, uint32_t i)
{
	cluster_keep(c, i);
	cluster_crash(c, i);
	start(c, i);
}

static struct cluster *started(uint64_t seed, bool is_partial)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(seed));
	o.is_mesh_partial = is_partial;
	o.readiness = true;
	o.weather.delay_us = 10 * MS;
	c = cluster_new(HOSTS, &o);
	for (uint32_t i = LAPTOP; is_partial && i < HOSTS; i++)
		topology_place(&c->net, i, i == LAPTOP ? LAPTOP : OFFICE, 30 * S);
	for (uint32_t i = 0; i < HOSTS; i++) {
		start(c, i);
		assert_int_equal(cluster_offer(c, i, "web", 80, 0), 0);
	}
	cluster_wait_all_see_all(c, 10 * S);
	cluster_run(c, 20 * S);
	return c;
}

static enum kith_reach reach(struct cluster *c, uint32_t from, uint32_t to)
{
	return kith_node_reach(cluster_node(c, from), &c->nodes[to].mid);
}

static void the_mesh_is_set_only_before_the_start(void **state)
{
	struct cluster *c = story_joined(2, 1);
	struct kith_node *n = cluster_node(c, 0);

	(void)state;
	assert_int_equal(kith_node_set_mesh(NULL, KITH_MESH_PARTIAL), KITH_EINVAL);
	assert_int_equal(kith_node_set_mesh(n, (enum kith_mesh)2), KITH_EINVAL);
	assert_int_equal(kith_node_set_mesh(n, KITH_MESH_PARTIAL), KITH_ESTATE);
	assert_int_equal(kith_node_mesh(n), KITH_MESH_FULL);
	assert_int_equal(reach(c, 0, 1), KITH_REACH_DIRECT);
	cluster_free(&c);
}

static void only_reachable_instances_are_usable(void **state)
{
	struct cluster *c = started(2, true);
	struct kith_service s;
	uint32_t count = 0;

	(void)state;
	assert_int_equal(reach(c, LAPTOP, CLOUD), KITH_REACH_DIRECT);
	assert_int_equal(reach(c, OFFICE, DESK), KITH_REACH_DIRECT);
	assert_int_equal(reach(c, CLOUD, LAPTOP), KITH_REACH_INBOUND);
	assert_int_equal(reach(c, LAPTOP, OFFICE), KITH_REACH_RELAYED);
	for (uint64_t at = 0; kith_node_services(cluster_node(c, LAPTOP), &at, &s); count++)
		assert_int_equal(kith_service_is_usable(&s), cluster_index(c, &s.owner) < OFFICE);
	assert_int_equal(count, HOSTS);
	cluster_free(&c);
}

static bool is_desk_ready(struct cluster *c, void *arg)
{
	struct kith_view view;

	(void)arg;
	kith_node_view(cluster_node(c, DESK), &view);
	assert_int_equal(view.informed, c->nodes[DESK].unready == NULL);
	return view.informed;
}

static void the_first_answer_after_a_restart_is_complete(void **state)
{
	struct cluster *c = started(3, true);

	(void)state;
	restart(c, DESK);
	cluster_wait(c, 2 * S, is_desk_ready, NULL, "the host is ready");
	for (uint32_t i = 0; i < HOSTS; i++)
		assert_int_equal(cluster_offered(c, DESK, i, "web"), i == LAPTOP ? 0 : 80);
	cluster_free(&c);
}

static void the_first_answer_waits_for_a_short_restart(void **state)
{
	struct cluster *c = started(10, true);

	(void)state;
	assert_int_equal(cluster_announce_restart(c, CLOUD, 30), 0);
	cluster_wait_status(c, DESK, CLOUD, KITH_STATUS_RESTARTING, S);
	cluster_crash(c, DESK); /* without a snapshot, which would have the path */
	start(c, DESK);
	assert_false(cluster_try_wait(c, 2 * S, is_desk_ready, NULL));
	restart(c, CLOUD);
	cluster_wait(c, 2 * S, is_desk_ready, NULL, "the host is ready");
	assert_int_equal(cluster_offered(c, DESK, CLOUD, "web"), 80);
	cluster_free(&c);
}

static void a_branch_reports_the_loss_of_its_hubs(void **state)
{
	struct cluster *c = started(4, true);

	(void)state;
	assert_int_equal(cluster_events(c, LAPTOP, KITH_EVENT_ISOLATED, CLUSTER_ANY, 0), 0);
	cluster_cut_off(c, HUB);
	cluster_wait_event(c, LAPTOP, KITH_EVENT_ISOLATED, CLUSTER_ANY, 20 * S);
	assert_true(kith_node_lacks_hub(cluster_node(c, LAPTOP)));
	cluster_reconnect(c, HUB);
	cluster_wait_event(c, LAPTOP, KITH_EVENT_REJOINED, CLUSTER_ANY, 10 * S);
	assert_false(kith_node_lacks_hub(cluster_node(c, LAPTOP)));
	cluster_free(&c);
}

static void an_office_without_the_addresses_of_its_seeds_fails_no_other_site(void **state)
{
	struct cluster *c = started(11, true);

	(void)state;
	cluster_cut_off(c, HUB);
	cluster_cut_off(c, CLOUD);
	for (uint32_t i = OFFICE; i < HOSTS; i++) {
		cluster_forbid(c, i, LAPTOP, KITH_STATUS_FAILED);
		cluster_keep(c, i);
		cluster_crash(c, i);
		c->nodes[i].ready_inputs = KITH_READY_UNRESOLVED_SEED;
		cluster_start(c, i);
	}
	cluster_run(c, 40 * S);
	assert_true(kith_node_lacks_hub(cluster_node(c, DESK)));
	cluster_free(&c);
}

static bool is_confirmed(struct cluster *c, void *arg)
{
	(void)arg;
	return cluster_is_step_confirmed(c, LAPTOP);
}

static void a_key_rotation_can_start_behind_nat(void **state)
{
	struct cluster *c = started(5, true);

	(void)state;
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_SUSPECT);
	assert_int_equal(cluster_revoke(c, LAPTOP, DESK), 0);
	for (int step = 0; step < 3; step++) {
		assert_int_equal(cluster_rotate(c, LAPTOP, CLUSTER_ROOT, 0), 0);
		cluster_wait(c, 10 * S, is_confirmed, NULL, "all confirm the step");
	}
	for (uint32_t i = 0; i < HOSTS; i++)
		if (i != DESK)
			assert_int_equal(rotation_sample(&c->nodes[i]).accepted, 1 << 1);
	cluster_free(&c);
}

static void a_query_from_an_office_reaches_another_site_at_once(void **state)
{
	struct cluster *c = started(6, true);
	const struct kith_query query = {
		.content.name = {(const uint8_t *)KITH_QUERY_PING, strlen(KITH_QUERY_PING)},
		.targets = &c->nodes[LAPTOP].mid,
		.target_count = 1,
		.timeout_ms = 100};
	struct kith_query_result r;
	uint32_t token;

	(void)state;
	assert_int_equal(
		kith_node_query(cluster_node(c, DESK), cluster_clock(c, DESK), &query, &token), 0);
	process_tick(&c->nodes[DESK]);
	cluster_run(c, query.timeout_ms * MS);
	assert_true(kith_node_query_result_next(cluster_node(c, DESK), token, &r));
	assert_int_equal(r.outcome, KITH_OUTCOME_ACK);
	cluster_free(&c);
}

static bool all_list_renewal(struct cluster *c, void *not_after)
{
	struct kith_member m;

	for (uint32_t i = 0; i < HOSTS; i++)
		if (!cluster_member(c, i, DESK, &m) ||
		    m.certificate_not_after != *(uint32_t *)not_after)
			return false;
	return true;
}

static void a_renewal_passes_through_a_hub(void **state)
{
	struct cluster *c = started(7, true);
	const struct cluster_node *desk = &c->nodes[DESK];
	uint8_t bytes[KITH_CERTIFICATE_MAX];
	struct kith_bytes renewed = {bytes, sizeof(bytes)};
	struct kith_certificate cert;

	(void)state;
	kith_node_certificate_stored(desk->node, cluster_clock(c, DESK));
	process_tick(&c->nodes[DESK]);
	cluster_wait_equal_roots(c, 5 * S);
	assert_int_equal(kith_certificate_read(desk->certificate, desk->certificate_len, &cert), 0);
	cert.serial++;
	cert.not_after++;
	assert_int_equal(kith_certificate_sign(&cert, c->authority_seed, c->cluster_name, bytes,
					       &renewed.len),
			 0);
	assert_int_equal(
		kith_node_renew(cluster_node(c, LAPTOP), cluster_clock(c, LAPTOP), renewed), 0);
	process_tick(&c->nodes[LAPTOP]);
	cluster_wait(c, 5 * S, all_list_renewal, &cert.not_after, "all list the new certificate");
	cluster_free(&c);
}

/* The simulator fails any datagram to a source that is older than 60 s. */
static void the_source_of_a_dead_member_expires(void **state)
{
	struct cluster *c = started(8, true);

	(void)state;
	cluster_power_off(c, LAPTOP);
	cluster_run(c, 90 * S);
	assert_int_equal(reach(c, HUB, LAPTOP), KITH_REACH_RELAYED);
	cluster_free(&c);
}

static void a_cluster_changes_the_setting_host_by_host(void **state)
{
	struct cluster *c = started(9, false);

	(void)state;
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_FAILED);
	c->opts.is_mesh_partial = true;
	for (uint32_t i = HOSTS; i-- > 0;) {
		restart(c, i);
		cluster_run(c, 3 * S);
	}
	for (uint32_t i = 0; i < HOSTS * HOSTS; i++)
		assert_int_equal(cluster_offered(c, i / HOSTS, i % HOSTS, "web"), 80);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_mesh_is_set_only_before_the_start),
		cmocka_unit_test(only_reachable_instances_are_usable),
		cmocka_unit_test(the_first_answer_after_a_restart_is_complete),
		cmocka_unit_test(the_first_answer_waits_for_a_short_restart),
		cmocka_unit_test(a_branch_reports_the_loss_of_its_hubs),
		cmocka_unit_test(an_office_without_the_addresses_of_its_seeds_fails_no_other_site),
		cmocka_unit_test(a_key_rotation_can_start_behind_nat),
		cmocka_unit_test(a_query_from_an_office_reaches_another_site_at_once),
		cmocka_unit_test(a_renewal_passes_through_a_hub),
		cmocka_unit_test(the_source_of_a_dead_member_expires),
		cmocka_unit_test(a_cluster_changes_the_setting_host_by_host),
	};

	return story_run(tests);
}
