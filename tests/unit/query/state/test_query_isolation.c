/* SPDX-License-Identifier: ISC */
#include "query/state/isolation.h"
#include "support/rpc_world.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { LIVES_MAX = 5, RUNS = -1, VERDICT_S = 8 };
enum signer { ADMITTED, TICKET };

struct life {
	const char *name;
	enum signer signer;
	int started_ago_s, ended_ago_s;
};

/* The node is isolated in each. This host and one admitted peer run, unless the host is alone. */
struct scene {
	struct life lives[LIVES_MAX];
	bool is_alone, is_newcomer, clock_differs;
};

static void add(struct rpc_world *w, const struct life *life, struct kith_certificate *cert,
		bool was_heard)
{
	struct kith_member *m = fake_node_add(w->node, life->name, KITH_STATUS_ALIVE, w->t.now);
	const kith_us end = w->t.now - life->ended_ago_s * KITH_SECOND;

	cert->serial = (uint64_t)(w->t.unix_ms - life->started_ago_s * INT64_C(1000));
	m->certificate = (struct kith_bytes){(const uint8_t *)cert, sizeof(*cert)};
	m->issuer[0] = life->signer == TICKET;
	if (life->ended_ago_s == RUNS)
		return;
	m->status = KITH_STATUS_FAILED;
	m->since = end + VERDICT_S * KITH_SECOND;
	m->heard = was_heard ? end : KITH_NEVER;
}

static bool is_isolated(const struct scene *scene)
{
	struct kith_certificate certs[LIVES_MAX] = {0};
	struct rpc_world w;
	bool verdict;

	rpc_world_init(&w, NULL, NULL);
	w.node->has_authority = true;
	if (!scene->is_alone)
		fake_node_add(w.node, "peer", KITH_STATUS_ALIVE, w.t.now);
	for (int i = 0; i < LIVES_MAX && scene->lives[i].name != NULL; i++)
		add(&w, &scene->lives[i], &certs[i], !scene->is_newcomer);
	w.node->view.changes++;
	w.node->view.isolated = true;
	w.node->view.clock_differs = scene->clock_differs;
	verdict = kith_isolation_update(&w.app, w.t);
	assert_int_equal(w.app.is_isolated, verdict);
	w.node->view.isolated = false;
	assert_int_equal(kith_isolation_update(&w.app, w.t), verdict);
	assert_false(w.app.is_isolated);
	rpc_world_fini(&w);
	return verdict;
}

static void successive_lives_are_one_host(void **state)
{
	struct scene s = {
		.lives = {{"a", TICKET, 900, 50}, {"b", TICKET, 49, 48}, {"c", TICKET, 47, 46}}};

	(void)state;
	assert_false(is_isolated(&s));
	s.is_newcomer = true;
	assert_false(is_isolated(&s));
	s.clock_differs = true;
	assert_true(is_isolated(&s));
	s.clock_differs = false;
	s.is_alone = true;
	assert_true(is_isolated(&s));
}

static void members_that_ran_together_count_until_replaced(void **state)
{
	struct scene s = {.lives = {{"a", TICKET, 900, 50}, {"b", TICKET, 800, 52}}};

	(void)state;
	assert_true(is_isolated(&s));
	s.is_newcomer = true;
	assert_true(is_isolated(&s));
	s.lives[2] = (struct life){"older", TICKET, 700, RUNS};
	assert_true(is_isolated(&s));
	s.lives[2] = (struct life){"newer", TICKET, 40, RUNS};
	assert_false(is_isolated(&s));
}

static void a_crash_loop_hides_no_cut(void **state)
{
	const struct scene s = {.lives = {{"a", TICKET, 900, 50},
					  {"b", TICKET, 900, 50},
					  {"x", TICKET, 900, 40},
					  {"y", TICKET, 39, 30},
					  {"z", TICKET, 29, RUNS}}};

	(void)state;
	assert_true(is_isolated(&s));
}

static void admitted_hosts_count_by_name(void **state)
{
	struct scene s = {.lives = {{"a", ADMITTED, 900, 50}, {"a", ADMITTED, 800, 30}}};

	(void)state;
	assert_false(is_isolated(&s));
	s.lives[2] = (struct life){"b", ADMITTED, 900, 700};
	assert_false(is_isolated(&s));
	s.lives[2].ended_ago_s = 50;
	s.lives[3] = (struct life){"b", TICKET, 10, RUNS};
	assert_true(is_isolated(&s));
	s.lives[3].signer = ADMITTED;
	assert_false(is_isolated(&s));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(successive_lives_are_one_host),
		cmocka_unit_test(members_that_ran_together_count_until_replaced),
		cmocka_unit_test(a_crash_loop_hides_no_cut),
		cmocka_unit_test(admitted_hosts_count_by_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
