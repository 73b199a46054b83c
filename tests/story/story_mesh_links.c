/* SPDX-License-Identifier: ISC */
/* The purpose of each rule in core/mesh/link.c and greetings.c. */
#include "story/mesh.h"

#include "sim/world/offers.h"

/* With MANY unreachable members, a turn of the retries comes too late to hide a missing rule. */
enum { HUB, SERVER, LAPTOP, DESK, MANY = 10 };

static const struct kith_addr spare_ipv4 = {.family = 4, .port = 9, .ip = {192, 0, 2, 1}};
static const struct kith_addr spare_ipv6 = {.family = 6, .port = 9, .ip = {0x20, 1, 0xd, 0xb8}};

static void advertise_too(struct cluster *c, uint32_t i, struct kith_addr further)
{
	struct kith_addr addrs[] = {cluster_addr(c, i), further};

	assert_int_equal(kith_node_advertise(cluster_node(c, i), cluster_clock(c, i), addrs, 2), 0);
	process_tick(&c->nodes[i]);
}

/* LAPTOP and DESK share a site. */
static struct cluster *with_office(void)
{
	struct cluster *c = mesh_new(1, 1, MANY);

	mesh_place(c, DESK, LAPTOP);
	return mesh_settle(c);
}

static struct cluster *with_forwarded_port(void)
{
	struct cluster *c = mesh_new(1, 1, 1);

	c->net.hosts[LAPTOP].is_forwarded = true;
	return mesh_settle(c);
}

/* --- source addresses ------------------------------------------------------------------------ */

/* The simulator fails any datagram to a source that is older than 60 s. */
static void the_source_of_a_reachable_member_expires_too(void **state)
{
	struct cluster *c = with_forwarded_port();

	(void)state;
	cluster_power_off(c, LAPTOP);
	cluster_run(c, 61 * S);
	assert_int_not_equal(mesh_sent(c, HUB, cluster_addr(c, LAPTOP), 10 * S), 0);
	cluster_free(&c);
}

static void a_new_record_keeps_the_address_that_works(void **state)
{
	struct cluster *c = mesh_running(1, 2, 0);
	const struct kith_addr addrs[] = {spare_ipv4, cluster_addr(c, SERVER)};

	(void)state;
	cluster_cut_one_way(c, SERVER, 2); /* only the hub brings the record */
	assert_int_equal(
		kith_node_advertise(cluster_node(c, SERVER), cluster_clock(c, SERVER), addrs, 2),
		0);
	process_tick(&c->nodes[SERVER]);
	cluster_run(c, AT_ONCE);
	assert_int_equal(mesh_peer(c, 2, SERVER)->record->body.addr_count, 2);
	assert_int_equal(mesh_peer(c, 2, SERVER)->addr_index, 1);
	cluster_free(&c);
}

static void a_hub_keeps_the_flow_of_a_quiet_laptop_open(void **state)
{
	struct cluster *c = mesh_new(1, 0, 2 * MANY);
	const uint32_t quiet = c->count - 1;

	(void)state;
	for (uint32_t i = 0; i < quiet; i++)
		mesh_start(c, i);
	c->opts.timing.period = 60 * S;
	mesh_settle(c);
	for (int turn = 0; turn < 8; turn++) {
		cluster_run(c, 16 * S);
		assert_true(c->net.hosts[quiet].flows_until[HUB] > cluster_now(c) + 13 * S);
	}
	cluster_free(&c);
}

/* --- the reasons to greet -------------------------------------------------------------------- */

static void a_laptop_finds_the_site_that_it_enters_without_a_hub(void **state)
{
	struct cluster *c = mesh_running(1, 1, MANY);

	(void)state;
	cluster_cut_off(c, HUB);
	cluster_cut_off(c, SERVER);
	mesh_place(c, LAPTOP, DESK);
	cluster_move(c, LAPTOP);
	mesh_wait_reach(c, LAPTOP, DESK, KITH_REACH_DIRECT, AT_ONCE);
	cluster_free(&c);
}

static void a_member_that_has_moved_must_answer_again(void **state)
{
	struct cluster *c = with_office();

	(void)state;
	mesh_place(c, DESK, DESK);
	cluster_move(c, DESK);
	mesh_wait_reach(c, LAPTOP, DESK, KITH_REACH_PENDING, S);
	cluster_free(&c);
}

/* The process gets the processor 300 ms late, so it starts no round to test a path. */
static void run_busy(struct cluster *c, uint32_t i, kith_us during_us)
{
	for (; during_us > 0; during_us -= 310 * MS) {
		cluster_pause(c, i);
		cluster_run(c, 300 * MS);
		cluster_resume(c, i);
		cluster_run(c, 10 * MS);
	}
}

static void a_busy_laptop_that_has_moved_drops_its_former_site(void **state)
{
	struct cluster *c = with_office();

	(void)state;
	run_busy(c, DESK, 3 * S);
	mesh_place(c, DESK, DESK);
	cluster_move(c, DESK);
	run_busy(c, DESK, 3 * S);
	assert_int_equal(mesh_reach(c, DESK, LAPTOP), KITH_REACH_RELAYED);
	assert_int_equal(mesh_reach(c, DESK, SERVER), KITH_REACH_DIRECT);
	cluster_free(&c);
}

static void a_lost_series_costs_no_hub_and_no_path_of_an_address_that_stays(void **state)
{
	(void)state;
	for (uint32_t who = HUB; who <= SERVER; who++) {
		struct cluster *c = mesh_running(1, 1, 1);

		cluster_cut(c, LAPTOP, who);
		if (who == HUB)
			cluster_move(c, LAPTOP);
		else
			advertise_too(c, LAPTOP, spare_ipv4);
		cluster_run(c, 1500 * MS);
		assert_int_equal(mesh_reach(c, LAPTOP, who), KITH_REACH_DIRECT);
		cluster_free(&c);
	}
}

/* The simulator fails an answer that names an unreachable instance. */
static void a_host_of_the_former_site_is_not_named_when_it_returns(void **state)
{
	struct cluster *c = with_office();

	(void)state;
	assert_int_equal(cluster_offer(c, LAPTOP, "web", 80, 0), 0);
	cluster_run(c, S);
	cluster_crash(c, LAPTOP);
	cluster_wait_status(c, DESK, LAPTOP, KITH_STATUS_FAILED, 20 * S);
	mesh_place(c, DESK, DESK);
	cluster_move(c, DESK);
	cluster_run(c, 10 * S);
	mesh_start(c, LAPTOP);
	cluster_wait_status(c, DESK, LAPTOP, KITH_STATUS_ALIVE, 10 * S);
	assert_int_not_equal(mesh_reach(c, DESK, LAPTOP), KITH_REACH_DIRECT);
	assert_int_equal(cluster_offered(c, DESK, LAPTOP, "web"), 0);
	cluster_free(&c);
}

static void a_further_address_is_greeted(void **state)
{
	struct cluster *c = mesh_running(1, 1, MANY);

	(void)state;
	advertise_too(c, DESK, spare_ipv4);
	assert_int_not_equal(mesh_sent(c, LAPTOP, spare_ipv4, S), 0);
	cluster_free(&c);
}

static void only_a_hub_is_greeted_in_a_second_family(void **state)
{
	(void)state;
	for (uint32_t who = HUB; who <= SERVER; who++) {
		struct cluster *c = mesh_running(1, 1, 1);

		advertise_too(c, who, spare_ipv6);
		assert_int_equal(mesh_sent(c, LAPTOP, spare_ipv6, S) > 0, who == HUB);
		cluster_free(&c);
	}
}

static void greetings_are_repeated_once_datagrams_arrive(void **state)
{
	struct cluster *c = mesh_new(1, MANY, 1);
	const uint32_t laptop = c->count - 1;

	(void)state;
	for (uint32_t i = 0; i < laptop; i++) {
		cluster_cut_udp(c, laptop, i);
		mesh_start(c, i);
	}
	cluster_run(c, S);
	mesh_start(c, laptop);
	cluster_run(c, 8 * S);
	cluster_heal(c);
	mesh_wait_reach(c, laptop, HUB, KITH_REACH_DIRECT, 3 * S);
	cluster_run(c, AT_ONCE);
	for (uint32_t i = 0; i < laptop; i++)
		assert_int_equal(mesh_reach(c, laptop, i), KITH_REACH_DIRECT);
	cluster_free(&c);
}

static bool either_reaches(struct cluster *c, void *arg)
{
	(void)arg;
	return mesh_reach(c, 1, 2) == KITH_REACH_DIRECT || mesh_reach(c, 2, 1) == KITH_REACH_DIRECT;
}

static void both_ends_use_a_path_that_one_has_found(void **state)
{
	struct cluster *c = mesh_new(1, 2, 0);

	(void)state;
	cluster_cut(c, 1, 2);
	mesh_settle(c);
	cluster_mend(c, 1, 2);
	cluster_wait(c, 3 * S, either_reaches, NULL, "one end finds the path");
	mesh_wait_reach(c, 1, 2, KITH_REACH_DIRECT, AT_ONCE);
	mesh_wait_reach(c, 2, 1, KITH_REACH_DIRECT, AT_ONCE);
	cluster_free(&c);
}

static void a_member_is_greeted_once_it_sends_from_its_address(void **state)
{
	struct cluster *c = mesh_running(1, 1, MANY);

	(void)state;
	c->net.hosts[LAPTOP].keeps_port = c->net.hosts[LAPTOP].is_forwarded = true;
	mesh_probe(c, LAPTOP, HUB);
	mesh_wait_reach(c, HUB, LAPTOP, KITH_REACH_DIRECT, AT_ONCE);
	cluster_free(&c);
}

static void a_laptop_that_wakes_elsewhere_finds_its_failed_members_at_once(void **state)
{
	struct cluster *c = mesh_running(1, 1, 1);

	(void)state;
	cluster_cut_off(c, LAPTOP);
	cluster_wait_status(c, LAPTOP, SERVER, KITH_STATUS_FAILED, 40 * S);
	cluster_cut_off(c, HUB);
	cluster_reconnect(c, LAPTOP);
	cluster_move(c, LAPTOP);
	cluster_wait_status(c, LAPTOP, SERVER, KITH_STATUS_ALIVE, 3 * ONE_WAY);
	cluster_free(&c);
}

/* --- the address that answers ---------------------------------------------------------------- */

static unsigned unanswered(struct cluster *c)
{
	return kith_node_unanswered(cluster_node(c, LAPTOP), &c->nodes[SERVER].mid);
}

static bool has_unanswered(struct cluster *c, void *set)
{
	return unanswered(c) == *(unsigned *)set;
}

/* Every host has two addresses, on two networks. */
static struct cluster *with_two_networks(void)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(1));
	o.is_mesh_partial = true;
	o.planes = 2;
	c = cluster_new(3, &o);
	for (uint32_t i = 0; i < c->count; i++)
		c->nodes[i].seed_hosts = 1u << HUB;
	return mesh_settle(c);
}

static void the_first_answer_already_leads_with_the_address_that_works(void **state)
{
	struct cluster *c = mesh_new(1, 1, 1);
	const struct kith_addr addrs[] = {spare_ipv4, cluster_addr(c, SERVER)};

	(void)state;
	mesh_start(c, HUB);
	mesh_start(c, SERVER);
	assert_int_equal(
		kith_node_advertise(cluster_node(c, SERVER), cluster_clock(c, SERVER), addrs, 2),
		0);
	process_tick(&c->nodes[SERVER]);
	cluster_run(c, S);
	mesh_start(c, LAPTOP);
	mesh_wait_reach(c, LAPTOP, SERVER, KITH_REACH_DIRECT, S);
	assert_int_equal(unanswered(c), 1 << 0);
	cluster_run(c, 10 * S);
	assert_in_range(mesh_sent(c, LAPTOP, spare_ipv4, 60 * S), 1, 31);
	/* The order of the addresses changes, and the node remembers which one works. */
	advertise_too(c, SERVER, spare_ipv4);
	cluster_wait(c, AT_ONCE, has_unanswered, &(unsigned){1 << 1}, "the set follows the record");
	cluster_free(&c);
}

static void advertise(struct cluster *c, const struct kith_addr *addrs, size_t count)
{
	assert_int_equal(kith_node_advertise(cluster_node(c, SERVER), cluster_clock(c, SERVER),
					     addrs, count),
			 0);
	process_tick(&c->nodes[SERVER]);
}

/* Fails if the laptop would give out another address of the server than the one that works. */
static void expect_the_working_lead(struct cluster *c, kith_us during_us)
{
	const struct kith_addr works = cluster_addr(c, SERVER);
	const kith_us end = cluster_now(c) + during_us;

	while (cluster_step(c, end)) {
		const int lead = __builtin_ctz(~unanswered(c));

		if (mesh_reach(c, LAPTOP, SERVER) == KITH_REACH_DIRECT)
			assert_true(kith_addr_eq(
				&mesh_peer(c, LAPTOP, SERVER)->record->body.addrs[lead], &works));
	}
	assert_int_equal(mesh_reach(c, LAPTOP, SERVER), KITH_REACH_DIRECT);
	assert_int_equal(unanswered(c), 1 << 0);
}

/* The server puts a dead address first, as a further one or by another order. It does so at each
 * moment of a greeting, so that its record also overtakes the ack. */
static void a_new_record_gives_no_dead_address_the_lead(void **state)
{
	(void)state;
	for (size_t count = 1; count <= 2; count++)
		for (kith_us after_us = 0; after_us <= 3 * ONE_WAY; after_us += ONE_WAY / 2) {
			struct cluster *c = mesh_running(1, 1, 1);
			const struct kith_addr works = cluster_addr(c, SERVER);

			advertise(c, (struct kith_addr[]){works, spare_ipv4}, count);
			cluster_run(c, 2 * S);
			process_tick(&c->nodes[LAPTOP]);
			kith_mesh_greet_all(cluster_node(c, LAPTOP));
			process_tick(&c->nodes[LAPTOP]);
			cluster_run(c, after_us);
			advertise(c, (struct kith_addr[]){spare_ipv4, works}, 2);
			expect_the_working_lead(c, 25 * S);
			cluster_free(&c);
		}
}

static void an_address_that_moves_to_the_front_leads_with_its_first_answer(void **state)
{
	struct cluster *c = with_two_networks();
	const struct kith_member_body *body = &mesh_peer(c, LAPTOP, SERVER)->record->body;
	const struct kith_addr addrs[] = {body->addrs[1], body->addrs[0]};

	(void)state;
	advertise(c, addrs, 2);
	cluster_wait(c, S, has_unanswered, &(unsigned){1 << 0}, "the former lead stays");
	cluster_wait(c, AT_ONCE, has_unanswered, &(unsigned){0}, "until the new one answers");
	cluster_free(&c);
}

static void a_new_address_gets_no_number_of_the_two_records_before(void **state)
{
	struct cluster *c = mesh_running(1, 1, 1);
	struct kith_addr addrs[] = {spare_ipv4, cluster_addr(c, SERVER)};
	const struct kith_node *n = cluster_node(c, LAPTOP);
	const struct kith_peer *p = mesh_peer(c, LAPTOP, SERVER);
	uint32_t former[2] = {0};

	(void)state;
	for (int i = 0; i < 3 * KITH_GREETING_NUMBERS; i++) {
		addrs[0].port++;
		advertise(c, addrs, 2);
		cluster_run(c, 5 * S);
		assert_true(kith_addr_eq(&p->record->body.addrs[0], &addrs[0]));
		assert_int_equal(kith_mesh_greeted_index(n, p, KITH_GREETING_NUMBER), 1);
		assert_int_equal(kith_mesh_greeted_index(n, p, former[0]), 2);
		assert_int_equal(kith_mesh_greeted_index(n, p, former[1]), 2);
		former[i % 2] = kith_mesh_greeting_number(n, p, 0);
	}
	cluster_free(&c);
}

static void another_address_leads_only_after_a_whole_series(void **state)
{
	struct cluster *c = with_two_networks();

	(void)state;
	assert_int_equal(unanswered(c), 0);
	c->net.plane_down[0] = true;
	kith_mesh_greet_all(cluster_node(c, LAPTOP));
	process_tick(&c->nodes[LAPTOP]);
	cluster_run(c, 2 * S);
	c->net.plane_down[0] = false;
	assert_int_equal(unanswered(c), 0);
	assert_false(cluster_try_wait(c, 5 * S, has_unanswered, &(unsigned){1}));
	cluster_free(&c);
}

static void the_lead_follows_a_network_that_fails_and_returns(void **state)
{
	struct cluster *c = with_two_networks();
	const kith_us since = cluster_now(c);

	(void)state;
	c->net.plane_down[0] = true;
	cluster_wait(c, 30 * S, has_unanswered, &(unsigned){1}, "the second address leads");
	cluster_run(c, 60 * S); /* all series are over */
	c->net.plane_down[0] = false;
	cluster_wait(c, 6 * S, has_unanswered, &(unsigned){0}, "the first address leads");
	assert_int_equal(cluster_events(c, LAPTOP, KITH_EVENT_UPDATED, SERVER, since), 2);
	cluster_free(&c);
}

static void another_lead_is_due_for_the_snapshot(void **state)
{
	struct cluster *c = with_two_networks();

	(void)state;
	c->net.plane_down[0] = true;
	cluster_wait(c, 30 * S, has_unanswered, &(unsigned){1}, "the second address leads");
	cluster_run(c, 60 * S);
	cluster_keep(c, LAPTOP);
	c->net.plane_down[0] = false;
	cluster_wait(c, 6 * S, has_unanswered, &(unsigned){0}, "the first address leads");
	assert_false(mesh_peer(c, LAPTOP, SERVER)->is_kept);
	cluster_free(&c);
}

static void a_lost_address_is_retried_although_only_another_family_has_answered(void **state)
{
	struct cluster *c = with_two_networks();

	(void)state;
	c->net.plane_down[0] = true;
	cluster_wait(c, 30 * S, has_unanswered, &(unsigned){1}, "the second address leads");
	cluster_run(c, 60 * S);
	/* Such an answer ends a series before one of the two addresses has answered. */
	for (uint32_t i = 0; i < c->count; i++) {
		struct kith_node *n = cluster_node(c, i);

		for (uint32_t k = 0; k < c->count; k++)
			kith_mesh_link(n, kith_peer_find(n, &c->nodes[k].mid))->greeted = 1 << 2;
	}
	c->net.plane_down[0] = false;
	cluster_wait(c, 6 * S, has_unanswered, &(unsigned){0}, "the first address leads");
	cluster_free(&c);
}

/* --- lost greetings and lost paths ----------------------------------------------------------- */

static void a_fourth_greeting_follows_three_lost_ones(void **state)
{
	struct cluster *c = mesh_new(1, 1, MANY);

	(void)state;
	cluster_cut(c, LAPTOP, SERVER);
	for (uint32_t i = 0; i < c->count; i++)
		mesh_start(c, i);
	mesh_wait_reach(c, LAPTOP, SERVER, KITH_REACH_RELAYED, 5 * S);
	cluster_run(c, 4500 * MS);
	cluster_mend(c, LAPTOP, SERVER);
	mesh_wait_reach(c, LAPTOP, SERVER, KITH_REACH_DIRECT, 500 * MS + AT_ONCE);
	cluster_free(&c);
}

static void one_lost_series_does_not_cost_a_member_its_address(void **state)
{
	struct cluster *c = with_forwarded_port();

	(void)state;
	c->net.hosts[LAPTOP].is_forwarded = false;
	mesh_wait_sent(c, HUB, cluster_addr(c, LAPTOP), 17 * S);
	cluster_run(c, 3 * S);
	assert_int_equal(mesh_reach(c, HUB, LAPTOP), KITH_REACH_DIRECT);
	cluster_free(&c);
}

/* A branch probes its only neighbour in every period, at a phase that its place on the ring sets.
 * The hub carries those probes, and at no phase may they displace the rounds that test the direct
 * path. It takes one period to doubt that path, and four rounds to close it. */
static void two_branches_close_their_lost_path_at_any_phase(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 40; seed++) {
		struct cluster_opts o;
		struct cluster *c;

		cluster_opts_init(&o, cluster_seed(seed));
		o.is_mesh_partial = true;
		c = cluster_new(5, &o);
		for (uint32_t i = 0; i < c->count; i++) {
			c->nodes[i].seed_hosts = 1u << HUB;
			if (i != HUB)
				mesh_place(c, i, i == DESK ? LAPTOP : i);
		}
		mesh_settle(c);
		assert_int_equal(mesh_reach(c, LAPTOP, DESK), KITH_REACH_DIRECT);
		cluster_cut(c, LAPTOP, DESK);
		cluster_run(c, 5 * S);
		assert_int_equal(mesh_reach(c, LAPTOP, DESK), KITH_REACH_RELAYED);
		assert_int_equal(mesh_reach(c, DESK, LAPTOP), KITH_REACH_RELAYED);
		cluster_free(&c);
	}
}

/* Closes the laptop's paths to the first servers, and opens them once the laptop has noticed. */
static void lose_paths(struct cluster *c, uint32_t laptop, uint32_t servers)
{
	for (uint32_t i = SERVER; i <= servers; i++)
		cluster_cut(c, laptop, i);
	for (uint32_t i = SERVER; i <= servers; i++)
		mesh_wait_reach(c, laptop, i, KITH_REACH_RELAYED, 90 * S);
	cluster_run(c, 61 * S); /* the servers forget its source too */
	cluster_heal(c);
}

static void a_lost_path_is_retried_before_those_that_never_worked(void **state)
{
	struct cluster *c = mesh_running(1, 1, MANY);

	(void)state;
	for (int turn = 0; turn < 2; turn++) {
		lose_paths(c, LAPTOP, 1);
		mesh_wait_reach(c, LAPTOP, SERVER, KITH_REACH_DIRECT, 3 * S);
	}
	cluster_free(&c);
}

static void lost_paths_return_together(void **state)
{
	struct cluster *c = mesh_running(1, 5, 1);

	(void)state;
	lose_paths(c, 6, 5);
	cluster_run(c, 3 * S);
	for (uint32_t i = SERVER; i <= 5; i++)
		assert_int_equal(mesh_reach(c, 6, i), KITH_REACH_DIRECT);
	cluster_free(&c);
}

static void members_that_start_together_retry_different_addresses(void **state)
{
	struct cluster *c = mesh_running(1, 1, MANY);

	(void)state;
	for (int turn = 0; turn < MANY; turn++)
		assert_in_range(mesh_sent(c, CLUSTER_ANY, cluster_addr(c, DESK), 2 * S), 0, 5);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_source_of_a_reachable_member_expires_too),
		cmocka_unit_test(a_new_record_keeps_the_address_that_works),
		cmocka_unit_test(a_hub_keeps_the_flow_of_a_quiet_laptop_open),
		cmocka_unit_test(a_laptop_finds_the_site_that_it_enters_without_a_hub),
		cmocka_unit_test(a_member_that_has_moved_must_answer_again),
		cmocka_unit_test(a_busy_laptop_that_has_moved_drops_its_former_site),
		cmocka_unit_test(a_lost_series_costs_no_hub_and_no_path_of_an_address_that_stays),
		cmocka_unit_test(a_host_of_the_former_site_is_not_named_when_it_returns),
		cmocka_unit_test(a_further_address_is_greeted),
		cmocka_unit_test(only_a_hub_is_greeted_in_a_second_family),
		cmocka_unit_test(greetings_are_repeated_once_datagrams_arrive),
		cmocka_unit_test(both_ends_use_a_path_that_one_has_found),
		cmocka_unit_test(a_member_is_greeted_once_it_sends_from_its_address),
		cmocka_unit_test(a_laptop_that_wakes_elsewhere_finds_its_failed_members_at_once),
		cmocka_unit_test(the_first_answer_already_leads_with_the_address_that_works),
		cmocka_unit_test(a_new_record_gives_no_dead_address_the_lead),
		cmocka_unit_test(an_address_that_moves_to_the_front_leads_with_its_first_answer),
		cmocka_unit_test(a_new_address_gets_no_number_of_the_two_records_before),
		cmocka_unit_test(another_address_leads_only_after_a_whole_series),
		cmocka_unit_test(another_lead_is_due_for_the_snapshot),
		cmocka_unit_test(the_lead_follows_a_network_that_fails_and_returns),
		cmocka_unit_test(
			a_lost_address_is_retried_although_only_another_family_has_answered),
		cmocka_unit_test(a_fourth_greeting_follows_three_lost_ones),
		cmocka_unit_test(one_lost_series_does_not_cost_a_member_its_address),
		cmocka_unit_test(two_branches_close_their_lost_path_at_any_phase),
		cmocka_unit_test(a_lost_path_is_retried_before_those_that_never_worked),
		cmocka_unit_test(lost_paths_return_together),
		cmocka_unit_test(members_that_start_together_retry_different_addresses),
	};

	return story_run(tests);
}
