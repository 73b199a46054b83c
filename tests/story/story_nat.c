/* SPDX-License-Identifier: ISC */
/* The purpose of each rule in core/local/nat.c, core/sync/call_back.c and core/detector/marked.c. */
#include "story/mesh.h"

#include "sim/world/offers.h"

enum { EAST = 1, WEST, HOME, SEEDS_EACH = 20 };

struct weather {
	const char *name;
	kith_us one_way_us;
	uint32_t loss_ppm;
	kith_us within_us; /* for any one step */
};

static const struct weather weathers[] = {{"calm", ONE_WAY, 0, 15 * S},
					  {"a round trip of 2 s", 1 * S, 0, 120 * S},
					  {"10 % loss", ONE_WAY, 100000, 120 * S}};
static const struct weather *weather = weathers;
static uint64_t seed = 1;

static struct cluster *with_seeds(bool is_partial, uint32_t seeds, uint32_t count)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(seed));
	o.is_mesh_partial = is_partial;
	o.share = true;
	o.watch = false; /* the checker takes every address for routable */
	o.weather.delay_us = weather->one_way_us;
	o.weather.loss_ppm = weather->loss_ppm;
	c = cluster_new(count, &o);
	c->where = weather->name;
	for (uint32_t i = 0; i < count; i++)
		c->nodes[i].seed_hosts = (1u << seeds) - 1;
	return c;
}

static struct kith_addr outer_of(uint32_t i)
{
	return (struct kith_addr){
		.family = 4, .port = CLUSTER_PORT, .ip = {203, 0, 113, (uint8_t)(i + 1)}};
}

static void put_in_cloud(struct cluster *c, uint32_t i, uint32_t cloud)
{
	topology_translate(&c->net, i, outer_of(i), cloud);
}

/* Its router forwards no port. */
static void put_at_home(struct cluster *c, uint32_t i)
{
	mesh_place(c, i, HOME);
	topology_translate(&c->net, i, outer_of(i), HOME);
}

static void start(struct cluster *c, uint32_t i)
{
	mesh_start(c, i);
	assert_int_equal(cluster_offer(c, i, "web", 80, 0), 0);
}

static void start_rest(struct cluster *c)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (!cluster_is_running(c, i))
			start(c, i);
}

enum addresses { INNER = 1, OUTER, BOTH, OTHER };

static enum addresses advertised(struct cluster *c, uint32_t i)
{
	const struct kith_addr both[] = {cluster_addr(c, i), c->net.hosts[i].outer};
	struct kith_member m;

	kith_node_self(cluster_node(c, i), &m);
	if (kith_addrs_eq(m.addrs, m.addr_count, both, 1))
		return INNER;
	if (kith_addrs_eq(m.addrs, m.addr_count, both + 1, 1))
		return OUTER;
	return kith_addrs_eq(m.addrs, m.addr_count, both, 2) ? BOTH : OTHER;
}

static bool is_marked(struct cluster *c, uint32_t i)
{
	return kith_node_is_behind_nat(cluster_node(c, i), NULL);
}

struct expected {
	uint32_t host;
	enum addresses addresses;
};

static bool is_as_expected(struct cluster *c, void *arg)
{
	const struct expected *e = arg;

	return advertised(c, e->host) == e->addresses && !is_marked(c, e->host);
}

static void wait_addresses(struct cluster *c, uint32_t i, enum addresses addresses)
{
	cluster_wait(c, weather->within_us, is_as_expected, &(struct expected){i, addresses},
		     "the host advertises those addresses, without the mark");
}

static bool do_all_answer_all(struct cluster *c, void *arg)
{
	(void)arg;
	for (uint32_t at = 0; at < c->count; at++)
		for (uint32_t i = 0; i < c->count; i++)
			if (cluster_is_running(c, at) && cluster_is_running(c, i) &&
			    cluster_offered(c, at, i, "web") == 0)
				return false;
	return true;
}

static void wait_all_answers(struct cluster *c)
{
	cluster_wait(c, weather->within_us, do_all_answer_all, NULL, "all answers are complete");
}

/* Outlasts a test and its first repetitions. */
static void keep_addresses(struct cluster *c, uint32_t from, uint32_t to, enum addresses addresses)
{
	for (kith_us t = 0; t < 150 * S; t += 100 * MS) {
		for (uint32_t i = from; i <= to; i++)
			CLUSTER_CHECK(c, advertised(c, i) == addresses,
				      "%s has changed its addresses", c->nodes[i].name);
		cluster_run(c, 100 * MS);
	}
}

static void restart_from_snapshot(struct cluster *c, uint32_t i)
{
	cluster_keep(c, i);
	mesh_start(c, i);
}

/* --- a full mesh ----------------------------------------------------------------------------- */

static struct cluster *with_two_clouds(bool is_partial)
{
	struct cluster *c = with_seeds(is_partial, 2, 4);

	for (uint32_t i = 0; i < c->count; i++)
		put_in_cloud(c, i, i % 2 == 0 ? EAST : WEST);
	start_rest(c);
	return c;
}

static void two_clouds_form_a_full_mesh_at_their_outer_addresses(void)
{
	struct cluster *c = with_two_clouds(false);

	for (uint32_t i = 0; i < c->count; i++)
		wait_addresses(c, i, OUTER);
	wait_all_answers(c);
	keep_addresses(c, 0, 3, OUTER);
	cluster_free(&c);
}

/* Its seeds are public, so each sees the others at a foreign address. */
static struct cluster *with_one_cloud(void)
{
	struct cluster *c = with_seeds(false, 2, 3);

	for (uint32_t i = 0; i < c->count; i++)
		put_in_cloud(c, i, EAST);
	return c;
}

static void stays_inside(struct cluster *c)
{
	start_rest(c);
	keep_addresses(c, 0, c->count - 1, INNER);
	for (uint32_t i = 0; i < c->count; i++)
		wait_addresses(c, i, INNER);
}

static void one_cloud_keeps_its_inner_addresses(void)
{
	struct cluster *c = with_one_cloud();

	stays_inside(c);
	wait_all_answers(c);
	cluster_free(&c);
}

static void a_cloud_that_passes_only_tcp_keeps_its_inner_addresses(void)
{
	struct cluster *c = with_one_cloud();

	cluster_cut_udp(c, 0, 1);
	cluster_cut_udp(c, 0, 2);
	cluster_cut_udp(c, 1, 2);
	stays_inside(c);
	if (weather->one_way_us == ONE_WAY) /* else a probe by TCP takes longer than its round */
		wait_all_answers(c);
	cluster_free(&c);
}

static void a_masqueraded_pod_keeps_its_address(void)
{
	struct cluster *c = with_seeds(false, 1, 3);

	put_in_cloud(c, 2, 0);
	stays_inside(c);
	wait_all_answers(c);
	cluster_free(&c);
}

/* The seed in the other cloud comes late, and cannot reach the inner addresses. */
static void a_host_with_settled_neighbours_keeps_its_address(void)
{
	struct cluster *c = with_seeds(false, 2, 3);

	put_in_cloud(c, 0, EAST);
	put_in_cloud(c, 1, WEST);
	put_in_cloud(c, 2, EAST);
	start(c, 0);
	start(c, 2);
	cluster_run(c, 180 * S);
	start(c, 1);
	restart_from_snapshot(c, 2);
	keep_addresses(c, 2, 2, INNER);
	assert_int_equal(advertised(c, 0), INNER);
	assert_false(is_marked(c, 2));
	cluster_free(&c);
}

static void a_written_address_stays(void)
{
	struct cluster *c = with_seeds(false, 1, 2);

	put_in_cloud(c, 1, EAST);
	c->nodes[1].has_written_address = true;
	start_rest(c);
	keep_addresses(c, 1, 1, INNER);
	assert_false(is_marked(c, 1));
	assert_int_equal(kith_node_find_outer_address(cluster_node(c, 1)), KITH_ESTATE);
	assert_int_equal(kith_node_find_outer_address(NULL), KITH_EINVAL);
	cluster_free(&c);
}

static void never_answers(struct cluster *c, uint32_t who)
{
	for (kith_us t = 0; t < 150 * S; t += 50 * MS) {
		for (uint32_t at = 0; at < who; at++)
			CLUSTER_CHECK(c, cluster_offered(c, at, who, "web") == 0,
				      "%s names the host behind NAT", c->nodes[at].name);
		cluster_run(c, 50 * MS);
	}
}

static void a_host_behind_nat_is_never_given_out(void)
{
	struct cluster *c = with_seeds(false, 1, 3);

	put_at_home(c, 2);
	start_rest(c);
	never_answers(c, 2);
	assert_true(is_marked(c, 2));
	assert_true(kith_node_is_behind_nat(cluster_node(c, 0), &c->nodes[2].mid));
	restart_from_snapshot(c, 2);
	restart_from_snapshot(c, 1);
	never_answers(c, 2);
	cluster_free(&c);
}

static bool is_answered_at_home(struct cluster *c, void *arg)
{
	(void)arg;
	return cluster_offered(c, 1, 2, "web") != 0 && cluster_offered(c, 2, 1, "web") != 0;
}

static void hosts_behind_one_nat_answer_with_each_other(void)
{
	struct cluster *c = with_seeds(false, 1, 3);

	put_at_home(c, 1);
	put_at_home(c, 2);
	start_rest(c);
	cluster_wait(c, 4 * weather->within_us, is_answered_at_home, NULL, "each names the other");
	cluster_run(c, 120 * S);
	assert_true(is_marked(c, 1) && is_marked(c, 2));
	assert_int_equal(cluster_offered(c, 0, 1, "web") + cluster_offered(c, 0, 2, "web"), 0);
	cluster_free(&c);
}

static void a_port_that_is_forwarded_later_is_found(void)
{
	struct cluster *c = with_seeds(false, 1, 2);

	put_at_home(c, 1);
	start_rest(c);
	cluster_run(c, 300 * S);
	c->net.hosts[1].is_forwarded = true;
	cluster_run(c, 75 * S);
	wait_addresses(c, 1, OUTER);
	wait_all_answers(c);
	cluster_free(&c);
}

/* --- the founder ----------------------------------------------------------------------------- */

static struct cluster *with_founder(bool has_hairpin)
{
	struct cluster *c = with_seeds(false, 1, 2);

	put_in_cloud(c, 0, EAST);
	c->net.hosts[0].has_hairpin = has_hairpin;
	c->nodes[0].seed_hosts = 0;
	start_rest(c);
	return c;
}

static void the_founder_adopts_a_dialled_address_that_leads_back(void)
{
	struct cluster *c = with_founder(true);

	wait_addresses(c, 0, OUTER);
	wait_all_answers(c);
	cluster_free(&c);
}

static void the_founder_adopts_no_address_that_it_cannot_check(void)
{
	struct cluster *c = with_founder(false);

	keep_addresses(c, 0, 0, INNER);
	cluster_free(&c);
}

/* Host 2 is no seed. It reports to each other host that it has dialled the given address. */
static void lie_for_a_while(struct cluster *c, struct kith_addr planted)
{
	const struct kith_stream liar = {.peer = c->nodes[2].mid};

	for (int turn = 0; turn < 20; turn++) {
		for (uint32_t i = 0; i < c->count; i++) {
			struct kith_member m;

			if (i == 2)
				continue;
			process_tick(&c->nodes[i]);
			kith_nat_on_found(cluster_node(c, i), &liar, planted, turn % 2 != 0);
			process_tick(&c->nodes[i]);
			cluster_run(c, 3 * S);
			kith_node_self(cluster_node(c, i), &m);
			assert_false(kith_addr_is_among(&planted, m.addrs, m.addr_count));
		}
	}
}

static void an_ordinary_member_cannot_plant_an_address(void)
{
	for (int is_partial = 0; is_partial < 2; is_partial++) {
		struct cluster *c = with_seeds(is_partial, 1, 4);

		put_in_cloud(c, 0, EAST);
		put_in_cloud(c, 1, EAST);
		c->nodes[0].seed_hosts = (uint64_t)is_partial;
		start_rest(c);
		cluster_run(c, weather->one_way_us * 8);
		lie_for_a_while(c, cluster_addr(c, 2));
		lie_for_a_while(c, outer_of(99));
		cluster_free(&c);
	}
}

/* --- a partial mesh -------------------------------------------------------------------------- */

static void servers_add_their_outer_address(void)
{
	struct cluster *c = with_two_clouds(true);

	for (uint32_t i = 0; i < c->count; i++)
		wait_addresses(c, i, BOTH);
	wait_all_answers(c);
	cluster_free(&c);
}

static void the_first_hub_finds_its_address_without_hairpin_nat(void)
{
	struct cluster *c = with_seeds(true, 1, 2);

	put_in_cloud(c, 0, EAST);
	c->net.hosts[0].has_hairpin = false;
	put_at_home(c, 1);
	start_rest(c);
	cluster_run(c, 30 * S);
	wait_addresses(c, 0, BOTH);
	cluster_free(&c);
}

static void a_laptop_adds_no_address(void)
{
	struct cluster *c = with_seeds(true, 1, 2);

	put_at_home(c, 1);
	start_rest(c);
	keep_addresses(c, 1, 1, INNER);
	assert_true(kith_node_is_behind_nat(cluster_node(c, 0), &c->nodes[1].mid));
	cluster_free(&c);
}

static void a_floating_address_follows_its_new_holder(void)
{
	struct cluster *c = with_seeds(true, 1, 3);

	put_in_cloud(c, 0, EAST);
	put_in_cloud(c, 1, EAST);
	start_rest(c);
	wait_addresses(c, 0, BOTH);
	wait_addresses(c, 1, BOTH);
	topology_translate(&c->net, 0, outer_of(1), EAST);
	topology_translate(&c->net, 1, outer_of(0), EAST);
	cluster_run(c, 600 * S);
	wait_addresses(c, 1, BOTH);
	assert_int_not_equal(advertised(c, 0), OTHER);
	cluster_free(&c);
}

/* --- the snapshot ---------------------------------------------------------------------------- */

static void the_first_record_after_a_restart_has_the_outer_address(void)
{
	for (int is_partial = 0; is_partial < 2; is_partial++) {
		struct cluster *c = with_two_clouds(is_partial);
		struct kith_addr outer;

		wait_addresses(c, 3, is_partial ? BOTH : OUTER);
		restart_from_snapshot(c, 3);
		assert_true(kith_node_outer_address(cluster_node(c, 3), &outer));
		assert_true(kith_addr_eq(&outer, &c->net.hosts[3].outer));
		keep_addresses(c, 3, 3, is_partial ? BOTH : OUTER);
		cluster_free(&c);
	}
}

static void a_host_that_returns_with_another_outer_address_takes_that(void)
{
	for (int is_partial = 0; is_partial < 2; is_partial++) {
		struct cluster *c = with_two_clouds(is_partial);

		for (uint32_t i = 0; i < c->count; i++)
			wait_addresses(c, i, is_partial ? BOTH : OUTER);
		topology_translate(&c->net, 3, outer_of(50), WEST);
		restart_from_snapshot(c, 3);
		wait_addresses(c, 3, is_partial ? BOTH : OUTER);
		cluster_free(&c);
	}
}

/* --- the runs -------------------------------------------------------------------------------- */

struct scene {
	void (*play)(void);
};

static void play_in_each_weather(void **state)
{
	const struct scene *scene = *state;

	for (weather = weathers; weather < weathers + sizeof(weathers) / sizeof(*weathers);
	     weather++)
		for (seed = 1; seed <= (weather->loss_ppm > 0 ? SEEDS_EACH : 1); seed++)
			scene->play();
}

#define SCENE(f)                                                                                   \
	{                                                                                          \
#f, play_in_each_weather, NULL, NULL, &(struct scene)                              \
		{                                                                                  \
			f                                                                          \
		}                                                                                  \
	}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCENE(two_clouds_form_a_full_mesh_at_their_outer_addresses),
		SCENE(one_cloud_keeps_its_inner_addresses),
		SCENE(a_cloud_that_passes_only_tcp_keeps_its_inner_addresses),
		SCENE(a_masqueraded_pod_keeps_its_address),
		SCENE(a_host_with_settled_neighbours_keeps_its_address),
		SCENE(a_written_address_stays),
		SCENE(a_host_behind_nat_is_never_given_out),
		SCENE(hosts_behind_one_nat_answer_with_each_other),
		SCENE(a_port_that_is_forwarded_later_is_found),
		SCENE(the_founder_adopts_a_dialled_address_that_leads_back),
		SCENE(the_founder_adopts_no_address_that_it_cannot_check),
		SCENE(an_ordinary_member_cannot_plant_an_address),
		SCENE(servers_add_their_outer_address),
		SCENE(the_first_hub_finds_its_address_without_hairpin_nat),
		SCENE(a_laptop_adds_no_address),
		SCENE(a_floating_address_follows_its_new_holder),
		SCENE(the_first_record_after_a_restart_has_the_outer_address),
		SCENE(a_host_that_returns_with_another_outer_address_takes_that),
	};

	return story_run(tests);
}
