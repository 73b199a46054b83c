/* SPDX-License-Identifier: ISC */
/*
 * A deployment has used up a host's rate of service records. A change that takes an instance out of
 * the answers still reaches all members at once, and all other changes follow.
 */
#include "story/story.h"

#include "sim/world/process.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OWNER = 1, HOSTS = 5, JOBS = 200, LONG_TAG_BYTES = 2000, LINK = 1 };
enum state { PASSING, WARNING, WEIGHTLESS, CRITICAL, DRAINED, REMOVED };

/* The instances first to end - 1, as all other members should list them. */
struct wish {
	uint32_t first, end;
	enum state state;
	uint16_t port; /* 0: any */
};

static void put(struct cluster *c, uint32_t job, enum state state, uint16_t port,
		uint16_t tag_bytes)
{
	uint8_t tags[4 + LONG_TAG_BYTES] = {0x91, 0xda, (uint8_t)(tag_bytes >> 8),
					    (uint8_t)tag_bytes};
	char id[16];
	const struct kith_service_def def = {
		.name = "job",
		.id = id,
		.port = port,
		.weight = state != WEIGHTLESS,
		.maintenance = state == DRAINED,
		.health = state == CRITICAL  ? KITH_SERVICE_CRITICAL
			  : state == WARNING ? KITH_SERVICE_WARNING
					     : KITH_SERVICE_PASSING,
		.tags = {tags, tag_bytes > 0 ? 4U + tag_bytes : 0},
	};
	struct kith_node *n = cluster_node(c, OWNER);

	snprintf(id, sizeof(id), "job-%u", job);
	memset(tags + 4, 'a' + port % 26, tag_bytes);
	if (state == REMOVED)
		assert_int_equal(kith_node_service_drop(n, cluster_clock(c, OWNER), id), 0);
	else
		assert_int_equal(kith_node_service_put(n, cluster_clock(c, OWNER), &def), 0);
}

static void change(struct cluster *c, struct wish w)
{
	for (uint32_t job = w.first; job < w.end; job++)
		put(c, job, w.state, w.port, 0);
	process_tick(&c->nodes[OWNER]);
}

static bool lists(struct cluster *c, uint32_t host, uint32_t job, const struct wish *w)
{
	char id[16];
	const int len = snprintf(id, sizeof(id), "job-%u", job);
	const struct kith_bytes bytes = {(const uint8_t *)id, (size_t)len};
	struct kith_service s;

	if (kith_node_service(cluster_node(c, host), &c->nodes[OWNER].mid, bytes, &s) != 0)
		return w->state == REMOVED;
	if (w->port != 0 && s.port != w->port)
		return false;
	return w->state == (s.maintenance			? DRAINED
			    : s.health == KITH_SERVICE_CRITICAL ? CRITICAL
			    : s.health == KITH_SERVICE_WARNING	? WARNING
			    : s.weight == 0			? WEIGHTLESS
								: PASSING);
}

static bool all_list(struct cluster *c, void *arg)
{
	const struct wish *w = arg;

	for (uint32_t host = 0; host < c->count; host++)
		for (uint32_t job = w->first; host != OWNER && job < w->end; job++)
			if (!lists(c, host, job, w))
				return false;
	return true;
}

static kith_us await(struct cluster *c, struct wish w, kith_us within)
{
	return cluster_wait(c, within, all_list, &w, "all members list the change");
}

static kith_us publish(struct cluster *c, struct wish w, kith_us within)
{
	change(c, w);
	return await(c, w, within);
}

/* All members list JOBS instances. The check of each input would take most of the time. */
static struct cluster *open_sites(uint32_t hosts, uint32_t far_hosts, kith_us delay_us,
				  uint64_t seed)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(seed));
	o.check = o.watch = o.trace = false;
	o.share = true;
	o.ask_us = 5 * MS;
	c = cluster_new(hosts, &o);
	for (uint32_t host = hosts - far_hosts; host < hosts; host++) {
		cluster_zone(c, host, "far");
		c->net.hosts[host].link = LINK;
	}
	c->net.links[LINK].shape.delay_us = delay_us;
	cluster_join_all(c);
	publish(c, (struct wish){0, JOBS, PASSING, 1}, 10 * S);
	return c;
}

static struct cluster *open_cluster(uint32_t hosts, uint64_t seed)
{
	return open_sites(hosts, 0, 0, seed);
}

/* Three changes of each instance. The last ones, to port 4, have to wait. */
static void deploy(struct cluster *c)
{
	for (uint16_t port = 2; port <= 4; port++)
		change(c, (struct wish){0, JOBS, PASSING, port});
}

static void bad_news_overtakes_a_deployment(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5500);

	(void)state;
	deploy(c);
	assert_int_equal(kith_node_services_queued(cluster_node(c, OWNER), NULL), JOBS);
	assert_int_equal(kith_node_services_queued(cluster_node(c, OWNER), "job-7"), 1);
	assert_int_equal(kith_node_services_queued(cluster_node(c, OWNER), "other"), 0);
	for (enum state s = WARNING; s <= REMOVED; s++)
		publish(c, (struct wish){JOBS - s, JOBS - s + 1, s, 4}, 500 * MS);
	await(c, (struct wish){0, JOBS - REMOVED, PASSING, 4}, 22 * S);
	assert_int_equal(kith_node_services_queued(cluster_node(c, OWNER), NULL), 0);
	assert_int_equal(CLUSTER_TOTAL(c, drops.record_quota), 0);
	cluster_free(&c);
}

static void put_role(struct cluster *c, bool is_primary, uint16_t port)
{
	static const uint8_t tags[] = "\x91\xa7primary",
			     meta[] = "\x81\xb1kith-checked-tags\xa7primary";
	const struct kith_service_def def = {
		.name = "job",
		.id = "job-0",
		.port = port,
		.weight = 1,
		.tags = {tags, is_primary ? sizeof(tags) - 1 : 0},
		.meta = {meta, sizeof(meta) - 1},
	};

	assert_int_equal(
		kith_node_service_put(cluster_node(c, OWNER), cluster_clock(c, OWNER), &def), 0);
	process_tick(&c->nodes[OWNER]);
}

/* The port shows which record the members list. */
static void a_role_overtakes_a_deployment(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5510);

	(void)state;
	deploy(c);
	for (uint16_t port = 10; port < 14; port += 2) {
		put_role(c, true, port);
		await(c, (struct wish){0, 1, PASSING, port}, 1500 * MS);
		put_role(c, false, port + 1);
		await(c, (struct wish){0, 1, PASSING, port + 1}, 500 * MS);
	}
	assert_true(kith_node_services_queued(cluster_node(c, OWNER), NULL) > JOBS / 2);
	cluster_free(&c);
}

/* The parts with its new tags wait too, and members need them to read the record. */
static void a_large_service_overtakes_with_its_parts(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5510);

	(void)state;
	put(c, JOBS, PASSING, 1, LONG_TAG_BYTES);
	await(c, (struct wish){JOBS, JOBS + 1, PASSING, 1}, 5 * S);
	deploy(c);
	put(c, JOBS, PASSING, 2, LONG_TAG_BYTES);
	put(c, JOBS, CRITICAL, 2, LONG_TAG_BYTES);
	process_tick(&c->nodes[OWNER]);
	await(c, (struct wish){JOBS, JOBS + 1, CRITICAL, 2}, 500 * MS);
	cluster_free(&c);
}

static void a_drain_of_the_host_overtakes_too(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5520);

	(void)state;
	deploy(c);
	publish(c, (struct wish){0, JOBS, DRAINED, 4}, 1 * S);
	/* Other changes continue while the host repays its debt. */
	publish(c, (struct wish){JOBS, JOBS + 1, PASSING, 4}, 1500 * MS);
	publish(c, (struct wish){0, JOBS, PASSING, 4}, 42 * S);
	assert_int_equal(CLUSTER_TOTAL(c, drops.record_quota), 0);
	cluster_free(&c);
}

static void flapping_services_delay_no_other(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5530);

	(void)state;
	for (uint32_t second = 0; second < 20; second++) {
		change(c, (struct wish){0, 128, second % 2 == 0 ? CRITICAL : PASSING, 1});
		if (second % 4 == 3) {
			publish(c, (struct wish){JOBS - second, JOBS - second + 1, DRAINED, 1},
				500 * MS);
			publish(c, (struct wish){JOBS - second, JOBS - second + 1, PASSING, 1},
				1500 * MS);
		} else {
			cluster_run(c, 1 * S);
		}
	}
	await(c, (struct wish){0, JOBS, PASSING, 1}, 30 * S);
	cluster_free(&c);
}

static void drain_all(struct cluster *c, uint16_t tag_bytes)
{
	for (uint32_t job = 0; job < JOBS; job++)
		put(c, job, DRAINED, 1, tag_bytes);
	process_tick(&c->nodes[OWNER]);
}

static void halt(struct cluster *c)
{
	assert_int_equal(cluster_announce_restart(c, OWNER, 30), 0);
	cluster_wait_event(c, OWNER, KITH_EVENT_LEAVE_DONE, CLUSTER_ANY, 3 * S + MS);
	cluster_crash(c, OWNER);
}

/* Members keep the services of a restarting host in their answers, so its last changes must arrive. */
static void stop_after_a_drain(uint32_t hosts, uint32_t count, bool is_lost, uint64_t seed)
{
	struct cluster *c = open_cluster(hosts, seed);
	struct wish drained = {0, count, DRAINED, 4};

	change(c, (struct wish){JOBS, count, PASSING, 4});
	await(c, (struct wish){JOBS, count, PASSING, 4}, 10 * S);
	deploy(c);
	cluster_mute(c, OWNER, is_lost); /* the network drops the first copy */
	change(c, drained);
	cluster_run(c, is_lost ? 5 * MS : 0);
	cluster_mute(c, OWNER, false);
	halt(c);
	await(c, drained, 1 * S);

	/* The members' limit is still used up, while the next process starts with a full budget. */
	cluster_restart(c, OWNER);
	change(c, (struct wish){0, count, PASSING, 5});
	cluster_join(c, OWNER, 0);
	await(c, (struct wish){0, count, PASSING, 5}, 10 * S);
	cluster_free(&c);
}

static void a_stop_loses_no_bad_news(void **state)
{
	(void)state;
	stop_after_a_drain(HOSTS, JOBS, false, 5540);
	stop_after_a_drain(HOSTS, JOBS, true, 5542);
	stop_after_a_drain(2, 512, false, 5541);
}

/* The tree and three seconds of gossip cannot carry this much. */
static void a_stop_loses_no_part_of_a_large_drain(void **state)
{
	struct cluster *c = open_cluster(2 * HOSTS, 5550);

	(void)state;
	cluster_run(c, 30 * S);
	drain_all(c, 750);
	halt(c);
	await(c, (struct wish){0, JOBS, DRAINED, 1}, 3 * S);
	cluster_free(&c);
}

/* The link between two zones. It had the first delay until shortly before the drain. */
struct far_link {
	int first_delay_ms, delay_ms, jitter_ms;
	uint32_t bytes_per_s, loss_percent;
	int within_ms;
};

static void set_link(struct cluster *c, const struct far_link *link)
{
	struct net_weather weather = c->net.weather;

	weather.jitter_us += link->jitter_ms * MS;
	for (uint32_t near = 0; near < HOSTS; near++)
		for (uint32_t far = HOSTS; far < c->count; far++) {
			net_path_weather(&c->net, near, far, &weather);
			net_path_weather(&c->net, far, near, &weather);
		}
	c->net.links[LINK].shape =
		(struct link_shape){link->bytes_per_s, link->loss_percent * (NET_EVERY / 100),
				    NET_EGRESS_QUEUE, link->delay_ms * MS};
}

static void drain_across(const struct far_link *link, bool stops)
{
	struct cluster *c = open_sites(2 * HOSTS, HOSTS, link->first_delay_ms * MS, 5570);

	cluster_run(c, 30 * S);
	set_link(c, link);
	cluster_run(c, 30 * S);
	drain_all(c, 300);
	if (stops)
		halt(c);
	await(c, (struct wish){0, JOBS, DRAINED, 1}, link->within_ms * MS);
	cluster_free(&c);
}

static void a_drain_reaches_another_zone_on_any_link(void **state)
{
	static const struct far_link links[] = {
		{0, 30, 0, 0, 0, 700}, /* the route has become longer */
		{100, 100, 0, 0, 0, 700},     {20, 20, 60, 0, 0, 1000},
		{20, 20, 0, 125000, 0, 1500}, {20, 20, 0, 0, 5, 1000},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(links) / sizeof(*links); i++)
		drain_across(&links[i], false);
	drain_across(&links[0], true);
}

/* The second record replaces the first in the gossip queue, and the network drops both copies. */
static void a_later_record_keeps_the_urgency(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5560);

	(void)state;
	cluster_run(c, 5 * S);
	cluster_mute(c, OWNER, true);
	change(c, (struct wish){0, JOBS / 2, CRITICAL, 1});
	change(c, (struct wish){0, JOBS / 2, CRITICAL, 2});
	cluster_run(c, 5 * MS);
	cluster_mute(c, OWNER, false);
	assert_int_equal(cluster_announce_restart(c, OWNER, 30), 0);
	cluster_wait_event(c, OWNER, KITH_EVENT_LEAVE_DONE, CLUSTER_ANY, 3 * S + MS);
	cluster_crash(c, OWNER);
	await(c, (struct wish){0, JOBS / 2, CRITICAL, 2}, 1 * S);
	cluster_free(&c);
}

/* The drain was stored, but never sent. */
static void bad_news_goes_first_after_a_crash(void **state)
{
	struct cluster *c = open_cluster(HOSTS, 5550);
	const struct wish drained = {JOBS - 1, JOBS, DRAINED, 4};

	(void)state;
	deploy(c);
	cluster_restart(c, OWNER);
	change(c, (struct wish){0, JOBS - 1, PASSING, 4});
	change(c, drained);
	cluster_join(c, OWNER, 0);
	await(c, drained, 500 * MS);
	cluster_free(&c);
}

/* Prints the delays; KITH_RUNS sets the number of runs. */
static void delay_behind_a_deployment(void **state)
{
	static const char *const names[] = {"failed check", "drain", "drain of the host"};
	const char *runs = getenv("KITH_RUNS");
	static struct figures delays[3];

	(void)state;
	for (int i = 0; i < 3; i++)
		figures_init(&delays[i], names[i]);
	for (long run = 0; run < (runs != NULL ? strtol(runs, NULL, 10) : 1); run++) {
		struct cluster *c = open_cluster(20, 5600 + (uint64_t)run);

		deploy(c);
		figures_add(&delays[0], publish(c, (struct wish){199, 200, CRITICAL, 4}, 60 * S));
		figures_add(&delays[1], publish(c, (struct wish){198, 199, DRAINED, 4}, 60 * S));
		figures_add(&delays[2], publish(c, (struct wish){0, JOBS, DRAINED, 4}, 60 * S));
		cluster_free(&c);
	}
	for (int i = 0; i < 3; i++)
		figures_print(&delays[i]);
	for (int i = 0; i < 3; i++)
		assert_true(figures_percentile(&delays[i], 100) <= (i < 2 ? 1 : 2) * S);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(bad_news_overtakes_a_deployment),
		cmocka_unit_test(a_role_overtakes_a_deployment),
		cmocka_unit_test(a_large_service_overtakes_with_its_parts),
		cmocka_unit_test(a_drain_of_the_host_overtakes_too),
		cmocka_unit_test(flapping_services_delay_no_other),
		cmocka_unit_test(a_stop_loses_no_bad_news),
		cmocka_unit_test(a_stop_loses_no_part_of_a_large_drain),
		cmocka_unit_test(a_drain_reaches_another_zone_on_any_link),
		cmocka_unit_test(a_later_record_keeps_the_urgency),
		cmocka_unit_test(bad_news_goes_first_after_a_crash),
		cmocka_unit_test(delay_behind_a_deployment),
	};

	return story_run(tests);
}
