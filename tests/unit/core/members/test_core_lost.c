/* SPDX-License-Identifier: ISC */
/* Lost addresses: which ones enter the list, how often they are dialled, and when they leave it. */
#include "base/addr.h"
#include "unit/core/core_disk.h"

static struct fix f;
static struct person member;

static int setup(void **state)
{
	fix_init(&f);
	f.config.reap_after = KITH_SWEEP;
	fix_start(&f);
	kith_period_stop(f.n);
	return empty_disk(state);
}

static int teardown(void **state)
{
	(void)state;
	fix_end(&f);
	return 0;
}

static void fails(struct person *p, uint32_t number)
{
	kith_peer_set_status(f.n, person_joins(&f, p, number), KITH_STATUS_FAILED, NULL);
}

static void add(uint16_t port, bool has_stopped)
{
	const struct kith_addr a = kith_addr_make(4, (const uint8_t[]){192, 0, 2, 1}, port);

	kith_lost_add(f.n, &(struct kith_lost_addr){a, has_stopped, .since = f.now});
}

static uint32_t stopped_count(void)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < f.n->lost->count; i++)
		count += f.n->lost->table[i].has_stopped;
	return count;
}

/* Runs to the next sweep, and returns the number of its dials. */
static uint32_t sweep(void)
{
	fix_forget(&f);
	fix_run(&f, f.n->peers->sweep.heap.at - f.now);
	return fix_count(&f, KITH_OUT_CONNECT);
}

static void only_a_failed_member_is_dialled_once_a_sweep(void **state)
{
	struct person left, forgotten;

	(void)state;
	fails(&member, 1);
	fails(&forgotten, 2);
	assert_int_equal(kith_node_forget(f.n, f.now, &forgotten.id.mid), 0);
	person_joins(&f, &left, 3);
	person_leaves(&f, &left);
	for (int i = 0; i < 5; i++) {
		assert_int_equal(sweep(), 1);
		assert_true(kith_addr_eq(&fix_last(&f, KITH_OUT_CONNECT)->addr, &member.addr));
	}
	assert_int_equal(f.n->lost->count, 1);
}

static void a_stranger_is_left_alone_and_raises_no_alarm(void **state)
{
	struct kith_feedback feedback;

	(void)state;
	fails(&member, 1);
	for (int i = 0; i < KITH_LOST_REBUFFS; i++) {
		uint64_t stream;

		assert_int_equal(sweep(), 1);
		stream = fix_last(&f, KITH_OUT_CONNECT)->stream;
		kith_node_stream(f.n, f.now, stream, KITH_STREAM_CONNECTED, NULL);
		kith_node_stream(f.n, f.now, stream, KITH_STREAM_CLOSED, NULL);
	}
	assert_int_equal(sweep(), 0);
	kith_node_feedback(f.n, &feedback);
	assert_int_equal(feedback.hangups, 0);
}

static void an_address_of_a_new_member_is_dropped(void **state)
{
	struct person heir;

	(void)state;
	fails(&member, 1);
	assert_int_equal(sweep(), 1);
	person_init(&f, &heir, 2);
	heir.body.addrs[0] = member.addr;
	(void)person_known(&f, &heir);
	assert_null(kith_lost_next(f.n));
	assert_int_equal(f.n->lost->count, 0);
}

static void stopped_members_make_room_first(void **state)
{
	(void)state;
	add(1, false);
	add(1, false);
	for (uint16_t port = 100; port < 200; port++)
		add(port, true);
	assert_int_equal(stopped_count(), KITH_LOST_MAX - 1);
	for (int port = 2; port <= KITH_LOST_MAX; port++)
		add((uint16_t)port, false);
	add(200, true);
	add(201, false);
	assert_int_equal(stopped_count(), 0);
	assert_int_equal(f.n->lost->count, KITH_LOST_MAX);
}

static void a_snapshot_keeps_the_newest_list_and_its_ages(void **state)
{
	(void)state;
	add(1, false);
	assert_int_equal(keep(&f), 1);
	assert_non_null(kith_lost_next(f.n));
	kith_lost_on_result(f.n, KITH_SEED_JOINED);
	add(2, true);
	f.n->lost->table[0].since -= KITH_LOST_TIME / 2;
	assert_int_equal(keep(&f), 1);
	dies_and_starts(&f, KITH_LOST_TIME / 2 - KITH_SECOND);
	assert_int_equal(give_all(&f), 2);
	assert_int_equal(f.n->lost->count, 1);
	assert_int_equal(stopped_count(), 1);
	assert_int_equal(kith_lost_next(f.n)->port, 2);
	f.n->now += KITH_SECOND;
	assert_null(kith_lost_next(f.n));
}

static void a_snapshot_that_is_too_old_leaves_its_addresses(void **state)
{
	(void)state;
	person_joins(&f, &member, 1);
	assert_int_equal(keep(&f), 1);
	dies_and_starts(&f, 2 * KITH_SWEEP);
	assert_int_equal(give(&f, 0), KITH_EEXPIRED);
	assert_true(kith_addr_eq(kith_lost_next(f.n), &member.addr));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(only_a_failed_member_is_dialled_once_a_sweep),
		TEST(a_stranger_is_left_alone_and_raises_no_alarm),
		TEST(an_address_of_a_new_member_is_dropped),
		TEST(stopped_members_make_room_first),
		TEST(a_snapshot_keeps_the_newest_list_and_its_ages),
		TEST(a_snapshot_that_is_too_old_leaves_its_addresses),
	};

	return cmocka_run_group_tests_name("core/lost", tests, NULL, NULL);
}
