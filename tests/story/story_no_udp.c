/* SPDX-License-Identifier: ISC */
/* When a member behind NAT sends its datagrams over TCP, and what it then answers. */
#include "story/no_udp.h"

#include "sim/world/hubs.h"
#include "sim/world/user_events.h"

enum { HUB, OTHER_HUB, SERVER, LAPTOP, ROOMMATE };

static struct cluster *on_udp(void)
{
	return hotel_settle(hotel_new(2, 1, 1));
}

static struct cluster *on_tcp(void)
{
	struct cluster *c = hotel_new(2, 1, 1);

	block_udp(c, LAPTOP);
	return hotel_settle(c);
}

static void keep_all_answers(struct cluster *c)
{
	story_others_stay_alive(c, CLUSTER_ANY);
	for (uint32_t i = HUB; i <= SERVER; i++)
		cluster_steady(c, LAPTOP, i, "web");
}

static bool is_ready(struct cluster *c, void *host)
{
	return kith_node_readiness(cluster_node(c, *(uint32_t *)host), 0) == NULL;
}

static void start_and_wait_ready(struct cluster *c, uint32_t i, kith_us within_us)
{
	start(c, i);
	cluster_wait(c, within_us, is_ready, &i, "the host is ready");
}

/* The laptop and its roommate share a site, and only the hubs and the server run. */
static struct cluster *before_a_start(void)
{
	struct cluster *c = hotel_new(2, 1, 2);

	c->opts.readiness = true;
	c->nodes[HUB].ready_inputs = KITH_READY_FIRST;
	for (uint32_t i = LAPTOP; i <= ROOMMATE; i++) {
		put_at_home(c, i);
		block_udp(c, i);
	}
	for (uint32_t i = HUB; i <= SERVER; i++)
		start(c, i);
	cluster_run(c, weather->within_us);
	return c;
}

/* --- falling back ---------------------------------------------------------------------------- */

static void a_laptop_without_udp_is_ready_within_five_seconds(void)
{
	struct cluster *c = before_a_start();

	start_and_wait_ready(c, LAPTOP, 5 * S);
	keep_all_answers(c);
	cluster_run(c, 200 * S);
	assert_int_equal(fallback_of(c, LAPTOP, HUB), KITH_FALLBACK_TCP);
	assert_int_equal(fallback_of(c, OTHER_HUB, LAPTOP), KITH_FALLBACK_TCP);
	assert_int_equal(fallback_of(c, LAPTOP, SERVER), KITH_FALLBACK_PRESUMED);
	assert_int_equal(kith_node_unanswered(cluster_node(c, LAPTOP), &c->nodes[SERVER].mid), 1);
	assert_int_equal(connections_of(c, HUB), 1);
	cluster_free(&c);
}

static void a_neighbour_does_not_make_it_ready_before_its_hubs_answer(void)
{
	struct cluster *c = before_a_start();

	c->net.weather.delay_us = 60 * MS;
	start_and_wait_ready(c, ROOMMATE, 5 * S);
	start_and_wait_ready(c, LAPTOP, 5 * S);
	keep_all_answers(c);
	cluster_run(c, S);
	cluster_free(&c);
}

static void a_site_without_its_line_waits_for_no_test(void)
{
	struct cluster *c = before_a_start();

	start_and_wait_ready(c, ROOMMATE, 5 * S);
	start_and_wait_ready(c, LAPTOP, 5 * S);
	cluster_run(c, 10 * S);
	cluster_partition(c, LAPTOP);
	cluster_keep(c, LAPTOP);
	cluster_crash(c, LAPTOP);
	start_and_wait_ready(c, LAPTOP, 1500 * MS); /* one series of greetings */
	cluster_free(&c);
}

static void udp_goes_and_returns_without_a_failure(void)
{
	struct cluster *c = on_udp();

	story_others_stay_alive(c, CLUSTER_ANY);
	if (weather ==
	    weathers) /* else a probe over TCP can be too slow to keep a hub in the answers */
		keep_all_answers(c);
	block_udp(c, LAPTOP);
	cluster_run(c, 30 * S);
	assert_int_equal(fallback_of(c, HUB, LAPTOP), KITH_FALLBACK_TCP);
	topology_block_udp(&c->net, LAPTOP, false);
	wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_NONE, 130 * S);
	cluster_run(c, 30 * S);
	assert_int_equal(fallback_of(c, LAPTOP, SERVER), KITH_FALLBACK_NONE);
	assert_int_equal(connections_of(c, HUB) + connections_of(c, OTHER_HUB), 0);
	cluster_free(&c);
}

/* Such a laptop is no branch, so its probes would meet the hub only once in 40 periods. */
static void a_laptop_among_many_servers_falls_back_as_soon(void)
{
	enum { SERVERS = 40, LAST = SERVERS + 1 };
	struct cluster *c = hotel_settle(hotel_new(1, SERVERS, 1));

	story_others_stay_alive(c, CLUSTER_ANY);
	for (int hotels = 0; hotels < 3; hotels++) {
		block_udp(c, LAST);
		wait_fallback(c, LAST, HUB, KITH_FALLBACK_TCP, 10 * S);
		topology_block_udp(&c->net, LAST, false);
		wait_fallback(c, LAST, HUB, KITH_FALLBACK_NONE, 130 * S);
		cluster_run(c, 100 * S);
	}
	cluster_free(&c);
}

/* An ICMP error makes the first round skip its second ping. If TCP fails too for a moment, the whole
 * zone seems silent, and each later round has a single ping. */
static void a_laptop_falls_back_although_its_rounds_have_one_ping(void)
{
	enum { ONLY_SERVER = 1, GUEST };
	struct cluster *c = hotel_settle(hotel_new(1, 1, 5));

	c->net.weather.icmp = true;
	block_udp(c, GUEST);
	cluster_stall(c, GUEST, HUB);
	cluster_stall(c, GUEST, ONLY_SERVER);
	cluster_run(c, 5 * S);
	cluster_mend(c, GUEST, HUB);
	cluster_mend(c, GUEST, ONLY_SERVER);
	wait_fallback(c, GUEST, HUB, KITH_FALLBACK_TCP, 10 * S);
	cluster_wait_all_see_all(c, weather->within_us);
	cluster_free(&c);
}

static void a_move_changes_the_transport_at_once(void)
{
	struct cluster *c = on_udp();

	story_others_stay_alive(c, CLUSTER_ANY);
	block_udp(c, LAPTOP);
	for (int hotels = 0; hotels < 2; hotels++) {
		cluster_move(c, LAPTOP);
		cluster_run(c, 6 * S);
		assert_int_not_equal(cluster_offered(c, LAPTOP, SERVER, "web"), 0);
		assert_int_equal(fallback_of(c, LAPTOP, SERVER), KITH_FALLBACK_PRESUMED);
		cluster_steady(c, LAPTOP, SERVER, "web");
		cluster_run(c, 400 * S);
	}
	topology_block_udp(&c->net, LAPTOP, false);
	cluster_move(c, LAPTOP);
	wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_NONE, S);
	cluster_free(&c);
}

static void it_takes_part_in_events(void)
{
	struct cluster *c = on_tcp();

	assert_int_equal(user_events_send(c, LAPTOP, "up", 900), 0);
	assert_int_equal(user_events_send(c, SERVER, "down", 900), 0);
	cluster_run(c, weather->within_us);
	assert_int_equal(user_events_read(c, SERVER, LAPTOP, "up").count, 1);
	assert_int_equal(user_events_read(c, LAPTOP, SERVER, "down").count, 1);
	cluster_free(&c);
}

static void the_hubs_know_of_its_death_within_ten_seconds(void)
{
	for (kith_us phase_us = 0; phase_us < 2 * S; phase_us += 250 * MS) {
		struct cluster *c = on_tcp();

		cluster_run(c, phase_us);
		cluster_cut_off(c, LAPTOP);
		cluster_run(c, 10 * S);
		assert_int_equal(cluster_status(c, HUB, LAPTOP), KITH_STATUS_FAILED);
		assert_int_equal(cluster_status(c, OTHER_HUB, LAPTOP), KITH_STATUS_FAILED);
		cluster_free(&c);
	}
}

static void a_metered_laptop_rests_on_its_connections(void)
{
	struct cluster *c = on_tcp();
	const uint64_t awake = bytes_per_s(c, LAPTOP, 320 * S);

	story_others_stay_alive(c, CLUSTER_ANY);
	cluster_meter(c, LAPTOP, true);
	cluster_run(c, 60 * S);
	assert_in_range(bytes_per_s(c, LAPTOP, 640 * S), 1, awake / 2);
	assert_int_equal(connections_of(c, HUB), 1);
	cluster_free(&c);
}

/* --- who does not fall back ------------------------------------------------------------------ */

static void a_server_without_udp_keeps_its_probes(void)
{
	struct cluster *c = on_udp();

	story_others_stay_alive(c, CLUSTER_ANY);
	cluster_steady(c, CLUSTER_ANY, SERVER, "web");
	for (uint32_t i = 0; i < c->count; i++)
		if (i != SERVER)
			cluster_cut_udp(c, SERVER, i);
	cluster_run(c, 60 * S);
	assert_int_equal(connections_of(c, HUB), 0);
	cluster_free(&c);
}

/* Or the servers of a converted mesh would all sync across the thin link after an outage. */
static void a_server_without_nat_needs_no_further_look_of_a_seed(void)
{
	struct cluster *c = hotel_new(2, 1, 0);

	topology_translate(&c->net, SERVER, (struct kith_addr){}, 0);
	cluster_cut_off(hotel_settle(c), SERVER);
	cluster_run(c, 10 * S);
	assert_true(kith_mesh_misses_hubs(cluster_node(c, SERVER)));
	assert_false(kith_nat_needs_seed(cluster_node(c, SERVER)));
	cluster_move(c, SERVER);
	assert_true(kith_nat_needs_seed(cluster_node(c, SERVER)));
	cluster_free(&c);
}

static void a_laptop_hides_no_closed_udp_of_the_hubs(void)
{
	struct cluster *c = on_udp();
	struct kith_stats before, after;

	story_others_stay_alive(c, CLUSTER_ANY);
	for (uint32_t i = SERVER; i <= LAPTOP; i++) {
		cluster_cut_udp(c, i, HUB);
		cluster_cut_udp(c, i, OTHER_HUB);
	}
	wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_TCP, 5 * S);
	cluster_run(c, 5 * S);
	cluster_stats(c, SERVER, &before);
	cluster_run(c, 60 * S);
	cluster_stats(c, SERVER, &after);
	assert_int_equal(after.rounds_relayed, before.rounds_relayed);
	assert_true(after.rounds_stream > before.rounds_stream);
	cluster_free(&c);
}

static void one_hub_that_answers_by_udp_is_enough(void)
{
	struct cluster *c = on_udp();

	cluster_cut_udp(c, LAPTOP, HUB);
	for (int i = 0; i < 600; i++) {
		cluster_run(c, 100 * MS);
		assert_int_equal(connections_of(c, HUB) + connections_of(c, OTHER_HUB), 0);
	}
	cluster_free(&c);
}

static void a_seed_in_its_own_site_is_not_enough(void)
{
	struct cluster *c = hotel_new(2, 1, 2);

	put_at_home(c, LAPTOP);
	put_at_home(c, ROOMMATE);
	keep_all_answers(hotel_settle(c));
	cluster_join(c, LAPTOP, ROOMMATE);
	cluster_run(c, 5 * S);
	assert_true(kith_node_is_hub(cluster_node(c, LAPTOP), &c->nodes[ROOMMATE].mid));
	block_udp(c, LAPTOP);
	block_udp(c, ROOMMATE);
	wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_TCP, 5 * S);
	wait_fallback(c, ROOMMATE, HUB, KITH_FALLBACK_TCP, 5 * S);
	for (int i = 0; i < 600; i++) {
		cluster_run(c, 100 * MS);
		assert_int_equal(connections_of(c, HUB), 2);
	}
	assert_int_equal(fallback_of(c, LAPTOP, ROOMMATE), KITH_FALLBACK_NONE);
	assert_int_not_equal(cluster_offered(c, LAPTOP, ROOMMATE, "web"), 0);
	cluster_free(&c);
}

/* --- answers --------------------------------------------------------------------------------- */

static void a_server_that_ignored_its_udp_is_not_presumed(void)
{
	for (int was_reached = 0; was_reached < 2; was_reached++) {
		struct cluster *c = was_reached ? on_udp() : hotel_new(2, 1, 1);

		cluster_cut(c, LAPTOP, SERVER);
		block_udp(hotel_settle(c), LAPTOP);
		wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_TCP, 5 * S);
		cluster_run(c, 10 * S);
		assert_int_equal(cluster_offered(c, LAPTOP, SERVER, "web"), 0);
		cluster_free(&c);
	}
}

static void a_server_that_has_answered_since_is_presumed(void)
{
	struct cluster *c = hotel_new(2, 1, 1);

	cluster_cut(c, LAPTOP, SERVER);
	cluster_mend(hotel_settle(c), LAPTOP, SERVER);
	cluster_run(c, 60 * S);
	keep_all_answers(c);
	block_udp(c, LAPTOP);
	wait_fallback(c, LAPTOP, SERVER, KITH_FALLBACK_PRESUMED, 10 * S);
	cluster_free(&c);
}

static void the_presumption_ends_when_udp_returns(void)
{
	struct cluster *c = on_tcp();

	cluster_cut(c, LAPTOP, SERVER);
	topology_block_udp(&c->net, LAPTOP, false);
	wait_fallback(c, LAPTOP, HUB, KITH_FALLBACK_NONE, 160 * S);
	wait_fallback(c, LAPTOP, SERVER, KITH_FALLBACK_NONE, 10 * S);
	assert_int_equal(cluster_offered(c, LAPTOP, SERVER, "web"), 0);
	cluster_free(&c);
}

static void the_presumption_ends_on_a_network_without_nat(void)
{
	struct cluster *c = on_tcp();

	topology_translate(&c->net, LAPTOP, (struct kith_addr){}, 0);
	cluster_move(c, LAPTOP);
	wait_fallback(c, LAPTOP, SERVER, KITH_FALLBACK_NONE, 10 * S);
	assert_false(kith_mesh_lacks_udp(cluster_node(c, LAPTOP)));
	cluster_free(&c);
}

static void a_private_server_stays_by_rare_probes(void)
{
	struct cluster *c = hotel_new(2, 1, 1);
	struct kith_stats before, after;
	uint64_t on_udp_bytes;

	topology_translate(&c->net, SERVER, (struct kith_addr){}, 0);
	on_udp_bytes = bytes_per_s(hotel_settle(c), LAPTOP, 60 * S);
	keep_all_answers(c);
	block_udp(c, LAPTOP);
	cluster_stats(c, LAPTOP, &before);
	cluster_run(c, 90 * S);
	assert_in_range(bytes_per_s(c, LAPTOP, 300 * S), 1, 2 * on_udp_bytes);
	cluster_stats(c, LAPTOP, &after);
	assert_int_equal(fallback_of(c, LAPTOP, SERVER), KITH_FALLBACK_NONE);
	assert_int_equal(after.sessions, before.sessions);
	cluster_free(&c);
}

/* --- costs ----------------------------------------------------------------------------------- */

static void the_tests_of_udp_become_rare(void)
{
	struct cluster *c = on_tcp();

	cluster_run(c, 300 * S);
	assert_in_range(mesh_sent(c, LAPTOP, cluster_addr(c, HUB), 640 * S), 3 * 5, 4 * 5);
	cluster_free(&c);
}

static void isolate(bool lacks_udp, bool restarts_hubs)
{
	struct cluster *c = hotel_settle(hotel_new(2, 0, 1));
	const uint32_t laptop = c->count - 1;
	const uint64_t working = bytes_per_s(c, laptop, 60 * S);

	topology_block_udp(&c->net, laptop, lacks_udp);
	cluster_run(c, 10 * S);
	cluster_cut_off(c, laptop);
	cluster_run(c, 30 * S);
	for (int i = 0; i < 8; i++)
		assert_in_range(bytes_per_s(c, laptop, 120 * S), 1, 3 * working - 1);
	for (uint32_t i = HUB; restarts_hubs && i <= OTHER_HUB; i++) {
		cluster_crash(c, i);
		start(c, i);
	}
	cluster_run(c, 5 * S);
	cluster_reconnect(c, laptop);
	cluster_wait_all_see_all(c, (restarts_hubs ? 10 : 5) * S);
	cluster_free(&c);
}

static void an_isolated_laptop_sends_little_and_returns_soon(void)
{
	for (int kind = 0; kind < 4; kind++)
		isolate(kind & 1, kind & 2);
}

/* A hub of a full mesh takes no frames. */
static void a_hub_that_rejects_frames_gets_few_syncs(void)
{
	struct cluster *c = hotel_new(1, 0, 1);
	struct kith_stats before, after;

	c->opts.is_mesh_partial = false;
	start(c, HUB);
	c->opts.is_mesh_partial = true;
	block_udp(c, 1);
	start(c, 1);
	cluster_run(c, 120 * S);
	cluster_stats(c, 1, &before);
	cluster_run(c, 300 * S);
	cluster_stats(c, 1, &after);
	assert_int_equal(connections_of(c, HUB), 0);
	assert_in_range(after.syncs - before.syncs, 30, 60); /* a sweep every 5 to 10 s */
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		CALM_SCENE(a_laptop_without_udp_is_ready_within_five_seconds),
		CALM_SCENE(a_neighbour_does_not_make_it_ready_before_its_hubs_answer),
		CALM_SCENE(a_site_without_its_line_waits_for_no_test),
		SCENE(udp_goes_and_returns_without_a_failure),
		CALM_SCENE(a_laptop_among_many_servers_falls_back_as_soon),
		CALM_SCENE(a_laptop_falls_back_although_its_rounds_have_one_ping),
		CALM_SCENE(a_move_changes_the_transport_at_once),
		SCENE(it_takes_part_in_events),
		CALM_SCENE(the_hubs_know_of_its_death_within_ten_seconds),
		CALM_SCENE(a_metered_laptop_rests_on_its_connections),
		CALM_SCENE(a_server_without_udp_keeps_its_probes),
		CALM_SCENE(a_server_without_nat_needs_no_further_look_of_a_seed),
		CALM_SCENE(a_laptop_hides_no_closed_udp_of_the_hubs),
		CALM_SCENE(one_hub_that_answers_by_udp_is_enough),
		CALM_SCENE(a_seed_in_its_own_site_is_not_enough),
		CALM_SCENE(a_server_that_ignored_its_udp_is_not_presumed),
		CALM_SCENE(a_server_that_has_answered_since_is_presumed),
		CALM_SCENE(the_presumption_ends_when_udp_returns),
		CALM_SCENE(the_presumption_ends_on_a_network_without_nat),
		CALM_SCENE(a_private_server_stays_by_rare_probes),
		CALM_SCENE(a_hub_that_rejects_frames_gets_few_syncs),
		CALM_SCENE(the_tests_of_udp_become_rare),
		CALM_SCENE(an_isolated_laptop_sends_little_and_returns_soon),
	};

	return story_run(tests);
}
