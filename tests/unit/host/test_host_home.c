/* SPDX-License-Identifier: ISC */
/* The rules for a move. Stand-ins replace the interfaces, the node and the saver's thread. */
#include <config.h>
#include "base/addr.h"
#include "host/home.h"
#include "support/fake_node.h"
#include <stdlib.h>
#include <unistd.h>
#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static const struct kith_addr none, office = {.family = 4, .ip = {192, 168, 1, 30}},
				    cafe = {.family = 4, .ip = {192, 168, 1, 77}};

static struct kith_state state;
static char path[KITH_PATH_MAX];
static struct kith_node *node;
static struct kith_member *server, *embedded;
static struct kith_home home;
static struct kith_addr advertised, interfaces[2];
static kith_us now;

struct kith_addr __wrap_kith_netwatch_ipv4(const struct kith_netwatch *);
struct kith_addr __wrap_kith_netwatch_ipv4(const struct kith_netwatch *)
{
	return advertised;
}

bool __wrap_kith_netwatch_is_local(struct kith_netwatch *, const struct kith_addr *a);
bool __wrap_kith_netwatch_is_local(struct kith_netwatch *, const struct kith_addr *a)
{
	return kith_addr_same_host(a, &interfaces[0]) || kith_addr_same_host(a, &interfaces[1]);
}

void __wrap_kith_saver_run(struct kith_saver *, struct kith_saver_task *task);
void __wrap_kith_saver_run(struct kith_saver *, struct kith_saver_task *task)
{
	task->work(task->ctx);
	task->done(task->ctx);
}

/* Returns whether the host counts as moved. */
static bool tick(void)
{
	kith_home_tick(&home, now += KITH_SECOND);
	return home.moved_at != KITH_NEVER;
}

static bool lease(struct kith_addr a)
{
	advertised = interfaces[0] = a;
	return tick();
}

static bool answer(struct kith_member *m)
{
	node->view.answered = m->heard = now += KITH_SECOND;
	return tick();
}

static bool restart(void)
{
	home = (struct kith_home){.node = node, .state = &state};
	server->heard = embedded->heard = KITH_NEVER;
	kith_home_restore(&home);
	return tick();
}

static int set_up(void **)
{
	state = (struct kith_state){.path = "/tmp/kith-home.XXXXXX"};
	assert_non_null(mkdtemp(state.path));
	kith_state_path(&state, KITH_STATE_HOME, path);
	node = fake_node_new(3);
	fake_node_add(node, "self", KITH_STATUS_ALIVE, now);
	server = fake_node_add(node, "server", KITH_STATUS_ALIVE, now);
	embedded = fake_node_add(node, "embedded", KITH_STATUS_ALIVE, now);
	advertised = interfaces[0] = office;
	interfaces[1] = none;
	assert_false(restart());
	assert_false(answer(server));
	return 0;
}

static int tear_down(void **)
{
	fake_node_free(node);
	return unlink(path) | rmdir(state.path);
}

static void a_move_outlasts_restarts_and_ends_at_home(void **)
{
	assert_true(lease(cafe));
	assert_int_equal(home.moved_at, now);
	assert_true(lease(none));
	assert_true(lease(cafe));
	assert_true(restart());
	assert_false(lease(office));
}

static void only_another_host_makes_a_new_home(void **)
{
	assert_true(lease(cafe));
	embedded->addrs[0] = office;
	assert_true(answer(embedded));
	embedded->addrs[0] = cafe;
	assert_true(answer(embedded));
	assert_true(restart());
	assert_true(answer(server)); /* the members that were lost before stay left behind */
	assert_false(restart());
	assert_true(lease(office));
}

static void a_late_lease_is_no_move(void **)
{
	assert_false(lease(none));
	assert_false(restart());
	assert_false(lease(office));
}

static void a_host_that_still_has_its_address_has_not_moved(void **)
{
	interfaces[1] = office;
	assert_false(lease(cafe));
	interfaces[1] = none;
	assert_true(tick());
}

static void the_address_of_a_router_does_not_count(void **)
{
	advertised = (struct kith_addr){.family = 4, .ip = {192, 0, 2, 1}};
	assert_false(tick());
	assert_false(answer(server));
	advertised.ip[3]++;
	assert_false(tick());
}

static void a_damaged_file_is_no_move(void **)
{
	assert_int_equal(truncate(path, 5), 0);
	advertised = interfaces[0] = cafe;
	assert_false(restart());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_move_outlasts_restarts_and_ends_at_home),
		TEST(only_another_host_makes_a_new_home),
		TEST(a_late_lease_is_no_move),
		TEST(a_host_that_still_has_its_address_has_not_moved),
		TEST(the_address_of_a_router_does_not_count),
		TEST(a_damaged_file_is_no_move),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
