/* SPDX-License-Identifier: ISC */
/* In a quiet cluster, a new host's early answer equals its answer at readiness. */
#include "story/story.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "directory/early.h"
#include "directory/grade.h"
#include "sim/world/cpu.h"
#include "sim/world/offers.h"

/* HOLDER offers nothing, but holds the name of NAMESAKE. */
enum {
	SEED,
	HOLDER,
	NAMESAKE,
	REVOKED,
	DEAD,
	LEFT,
	DELETER,
	FRAGMENTED,
	PLAIN,
	NEWCOMER = 40,
	HOSTS
};
enum { FILLERS = 20, PORT = 80 };

struct instance {
	uint32_t port, tag_bytes, is_selected, is_hidden;
};

static bool is_ready(struct cluster *c, void *unused)
{
	(void)unused;
	return c->nodes[NEWCOMER].unready == NULL;
}

static void start(struct cluster *c, uint32_t host)
{
	cluster_restart(c, host);
	cluster_join(c, host, SEED);
}

static struct cluster *large_catalogue(uint64_t seed)
{
	struct cluster_opts o;
	struct cluster *c;

	cluster_opts_init(&o, cluster_seed(seed));
	o.share = o.readiness = o.count_heap = true;
	o.check = o.watch = o.trace = false; /* each would walk the catalogue after every step */
	o.segment = 4096;
	c = cluster_new(HOSTS, &o);
	memcpy(c->nodes[NAMESAKE].name, c->nodes[HOLDER].name, sizeof(c->nodes[HOLDER].name));
	cluster_zone(c, NAMESAKE, "");
	c->nodes[SEED].ready_inputs = KITH_READY_FIRST;
	for (uint32_t host = 0; host < NEWCOMER; host++)
		start(c, host);
	cluster_run(c, 5 * S);
	for (uint32_t host = NAMESAKE; host <= PLAIN; host++)
		assert_int_equal(cluster_offer(c, host, "web", PORT,
					       host == FRAGMENTED ? CLUSTER_WORDS_MAX : 0),
				 0);
	for (uint32_t i = PLAIN * FILLERS; i < NEWCOMER * FILLERS; i++)
		assert_int_equal(cluster_offer(c, i / FILLERS,
					       (char[]){(char)('a' + i % FILLERS), 0}, PORT, 0),
				 0);
	cluster_run(c, 10 * S);
	cpu_assign(cpu_budget_new(c, 500), NEWCOMER);
	return c;
}

static void remove_instances(struct cluster *c)
{
	assert_int_equal(cluster_revoke(c, SEED, REVOKED), 0);
	assert_int_equal(cluster_leave(c, LEFT), 0);
	assert_int_equal(cluster_offer(c, DELETER, "web", 0, 0), 0);
	cluster_power_off(c, DEAD);
	cluster_wait_status(c, SEED, DEAD, KITH_STATUS_FAILED, 30 * S);
}

static uint32_t read_answer(struct cluster *c, struct kith_directory *d, const char *name,
			    struct instance answer[HOSTS])
{
	struct kith_selection s = {.range = kith_directory_offers(d, kith_bytes_of(name))};
	uint32_t selected = 0;

	kith_select(d, &s);
	for (uint32_t i = 0; i < s.range.count; i++) {
		const struct kith_offer *o = kith_range_offer(&s.range, i);

		answer[cluster_index(c, &o->service.owner)] = (struct instance){
			o->service.port, (uint32_t)o->service.tags.len, kith_selects(&s, o),
			kith_directory_index(d, o->member).is_hidden};
		selected += kith_selects(&s, o);
	}
	return selected;
}

/* Asks after every step of the join. Returns whether there was an early answer. */
static bool join_and_compare(struct cluster *c, const char *name, uint32_t expected)
{
	const kith_us deadline = cluster_now(c) + 60 * S;
	struct instance early[HOSTS] = {{0}}, ready[HOSTS] = {{0}};
	struct kith_directory d;
	bool is_early = false;

	kith_directory_init(&d, cluster_node(c, NEWCOMER), &kith_alloc_libc, 1);
	d.early_node = cluster_node(c, NEWCOMER);
	while (!is_early && !is_ready(c, NULL)) {
		assert_true(cluster_step(c, deadline));
		is_early = kith_early_prepare(&d, KITH_NAME_SERVICE, kith_bytes_of(name), 0) ==
			   KITH_EXPEDITED_ALL;
	}
	if (is_early) {
		assert_int_equal(read_answer(c, &d, name, early), expected);
		kith_node_check(d.node);
		cluster_wait(c, 60 * S, is_ready, NULL, "readiness");
		assert_int_equal(kith_directory_update(&d), 0);
		assert_int_equal(read_answer(c, &d, name, ready), expected);
		assert_memory_equal(early, ready, sizeof(early));
	}
	kith_directory_fini(&d);
	return is_early;
}

static void with_namesakes_revocations_deletions_and_dead_hosts(void **state)
{
	(void)state;
	for (uint64_t seed = 9100; seed < 9103; seed++) {
		struct cluster *c = large_catalogue(seed);

		remove_instances(c);
		start(c, NEWCOMER);
		assert_true(join_and_compare(c, "WEB", 3));
		for (uint32_t host = PLAIN; host < NEWCOMER; host++)
			assert_true(cluster_lists_services(c, NEWCOMER, host, NULL));
		start(c, NEWCOMER); /* more signatures than one turn allows */
		assert_true(join_and_compare(c, "a", NEWCOMER - PLAIN));
		start(c, NEWCOMER);
		assert_false(join_and_compare(c, "unknown", 0));
		cluster_free(&c);
	}
}

static void a_lost_record_allows_no_answer_without_it(void **state)
{
	struct cluster *c = large_catalogue(9110);
	uint32_t early = 0;

	(void)state;
	for (uint64_t nth = 1; nth < 1200; nth += 41) {
		start(c, NEWCOMER);
		alloc_fail_next(&c->nodes[NEWCOMER].heap, nth, false);
		early += join_and_compare(c, "a", NEWCOMER - PLAIN);
		alloc_fail_next(&c->nodes[NEWCOMER].heap, 0, false);
		cluster_crash(c, NEWCOMER);
		assert_int_equal(c->nodes[NEWCOMER].heap.blocks, 0);
	}
	assert_true(early > 0);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(with_namesakes_revocations_deletions_and_dead_hosts),
		cmocka_unit_test(a_lost_record_allows_no_answer_without_it),
	};

	return story_run(tests);
}
