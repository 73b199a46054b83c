/* SPDX-License-Identifier: ISC */
/* A server of a partial mesh loses its outer address for a while, and gets it back. */
#include "story/nat.h"

/* Its backup line forwards no port. */
static void use_backup_line(struct cluster *c, kith_us length_us)
{
	mesh_place(c, 1, HOME);
	topology_translate(&c->net, 1, outer_of(50), HOME);
	cluster_run(c, length_us);
	assert_int_equal(advertised(c, 1), INNER);
}

static void a_server_takes_its_former_address_as_soon_as_that_returns(void)
{
	for (int has_restarted = 0; has_restarted < 2; has_restarted++) {
		struct cluster *c = with_server(1, false);

		if (has_restarted)
			restart_from_snapshot(c, 1);
		cluster_run(c, 10 * S);
		use_backup_line(c, has_restarted ? 200 * S : 7200 * S);
		c->net.hosts[1].is_forwarded = true;
		put_in_cloud(c, 1, EAST);
		cluster_run(c, 5 * S);
		assert_int_equal(advertised(c, 1), BOTH);
		wait_all_answers(c);
		cluster_free(&c);
	}
}

static void an_address_that_has_returned_in_time_does_not_expire(void)
{
	struct cluster *c = with_server(1, true);

	mesh_place(c, 1, HOME);
	topology_translate(&c->net, 1, outer_of(50), HOME);
	cluster_run(c, 520 * S);
	c->net.hosts[1].is_forwarded = true;
	put_in_cloud(c, 1, EAST);
	keep_addresses(c, 1, 1, BOTH);
	cluster_free(&c);
}

static void a_former_address_gets_further_tests_if_its_port_opens_later(void)
{
	struct cluster *c = with_server(1, false);

	use_backup_line(c, 7200 * S);
	topology_translate(&c->net, 1, outer_of(1), HOME);
	cluster_run(c, 10 * S);
	c->net.hosts[1].is_forwarded = true;
	cluster_run(c, 20 * S);
	assert_int_equal(advertised(c, 1), BOTH);
	cluster_free(&c);
}

static void false_reports_of_its_former_address_get_rare_reviews(void)
{
	struct cluster *c = with_server(1, false);
	uint64_t before;

	use_backup_line(c, 7200 * S);
	before = streams_of(c, 1);
	for (int i = 0; i < 3600; i++) {
		process_tick(&c->nodes[1]);
		kith_nat_on_source(cluster_node(c, 1), outer_of(1));
		cluster_run(c, S);
	}
	assert_in_range(streams_of(c, 1) - before, 0, 25);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CALM_SCENE(a_server_takes_its_former_address_as_soon_as_that_returns),
		CALM_SCENE(an_address_that_has_returned_in_time_does_not_expire),
		CALM_SCENE(a_former_address_gets_further_tests_if_its_port_opens_later),
		CALM_SCENE(false_reports_of_its_former_address_get_rare_reviews),
	};

	return story_run(tests);
}
