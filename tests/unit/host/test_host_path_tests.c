/* SPDX-License-Identifier: ISC */
/* The thread that lists connections. This file replaces host/connections.c with a listing that ends
 * only on request, and every member has an address on loopback. */
#include "host/path_tests.h"
#include "unit/directory/closed_fixture.h"
#include <errno.h>
#include <poll.h>
#include <semaphore.h>

static struct kith_path_tests dialer;
static sem_t may_end;
static bool has_threads;
static struct kith_addr in_use[HOSTS];

uint64_t __wrap_kith_connections_count_repeats(void);
struct kith_connections *__wrap_kith_connections_list(enum kith_connection_kind);
bool __wrap_kith_node_inner_address(const struct kith_node *, const struct kith_mid *,
				    struct kith_addr *);
void __wrap_kith_node_report_closed(struct kith_node *, const struct kith_mid *);
int __wrap_kith_thread_start(pthread_t *thread, void *(*run)(void *), void *ctx);

bool __wrap_kith_node_inner_address(const struct kith_node *, const struct kith_mid *,
				    struct kith_addr *)
{
	return false;
}

void __wrap_kith_node_report_closed(struct kith_node *, const struct kith_mid *)
{
	fail();
}

uint64_t __wrap_kith_connections_count_repeats(void)
{
	return 0;
}

struct kith_connections *__wrap_kith_connections_list(enum kith_connection_kind)
{
	struct kith_connections *c;

	if (has_threads)
		sem_wait(&may_end);
	c = malloc(sizeof(*c));
	c->count = HOSTS;
	memcpy(c->to, in_use, sizeof(in_use));
	return c;
}

int __wrap_kith_thread_start(pthread_t *thread, void *(*run)(void *), void *ctx)
{
	return has_threads ? pthread_create(thread, NULL, run, ctx) : EAGAIN;
}

static kith_us start_a_listing(bool with_threads)
{
	for (int i = 0; i < HOSTS; i++) {
		member(i)->addrs[0].ip[0] = 127;
		in_use[i] = member(i)->addrs[0];
		in_use[i].port = web[i].port;
	}
	settle();
	(void)answer();
	has_threads = with_threads;
	sem_init(&may_end, 0, 0);
	dialer = (struct kith_path_tests){.directory = d, .node = w.rpc.node};
	assert_true(kith_path_tests_open(&dialer));
	http_run(&w, KITH_SECOND);
	return kith_path_tests_turn(&dialer, w.rpc.t.now);
}

static void answers_go_on_and_tests_wait_during_a_listing(void **)
{
	assert_int_equal(start_a_listing(true), KITH_NEVER);
	assert_int_equal(answer(), ALL);
	assert_int_equal(kith_path_tests_turn(&dialer, w.rpc.t.now), KITH_NEVER);
	assert_int_equal(dialer.port_files, 0);
	assert_true(kith_closed_may_spare(&d->closed, w.rpc.t.now));

	sem_post(&may_end);
	assert_int_equal(poll(&(struct pollfd){.fd = dialer.fd, .events = POLLIN}, 1, -1), 1);
	kith_path_tests_read(&dialer, w.rpc.t.now);
	assert_false(kith_closed_may_spare(&d->closed, w.rpc.t.now));
	assert_in_range(kith_path_tests_turn(&dialer, w.rpc.t.now), w.rpc.t.now, KITH_NEVER - 1);
	assert_int_equal(dialer.port_files, 0);
	kith_path_tests_close(&dialer);
}

static void a_close_ends_the_thread(void **)
{
	assert_int_equal(start_a_listing(true), KITH_NEVER);
	sem_post(&may_end);
	kith_path_tests_close(&dialer);
	assert_int_equal(sem_trywait(&may_end), -1);
}

static void without_a_thread_the_caller_lists(void **)
{
	assert_int_not_equal(start_a_listing(false), KITH_NEVER);
	assert_false(kith_closed_may_spare(&d->closed, w.rpc.t.now + KITH_SECOND));
	kith_path_tests_close(&dialer);
}

int main(void)
{
	const struct CMUnitTest all[] = {
		TEST(answers_go_on_and_tests_wait_during_a_listing),
		TEST(a_close_ends_the_thread),
		TEST(without_a_thread_the_caller_lists),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}
