/* SPDX-License-Identifier: ISC */
/* What time it is at least, for whom nobody vouches for the clock. */
#include "core/runtime/floor.h"
#include "unit/core/core_fix.h"

#define DAY_S 86400
#define TRUE_S ((uint32_t)FIX_UNIX_S)

static struct fix f;
static struct kith_mid mids[2 * KITH_FLOOR_CLOCKS];

static void set(uint32_t unix_s, bool trusted)
{
	kith_node_clock(f.n, f.now, (int64_t)unix_s * 1000, trusted);
	fix_collect(&f);
}

/* A node that booted in 1970, and whose kernel knows. */
static void set_up(void)
{
	fix_setup(&f);
	for (uint32_t i = 0; i < 2 * KITH_FLOOR_CLOCKS; i++)
		mids[i].b[0] = (uint8_t)(i + 1);
	set(100, false);
	assert_int_equal(kith_now_unix_s(f.n), 100);
}

static void hear(uint32_t i, uint32_t unix_s)
{
	kith_clocks_update_floor(f.n, &mids[i], unix_s);
	fix_collect(&f);
}

static void three_members_tell_the_time(void **state)
{
	(void)state;
	set_up();
	hear(0, TRUE_S);
	hear(1, TRUE_S + 1);
	for (int i = 0; i < 5; i++)
		hear(1, TRUE_S + 1); /* who repeats it is still one */
	assert_int_equal(kith_now_unix_s(f.n), 100);
	hear(2, TRUE_S + 2);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S + 1);
	assert_int_equal(f.n->own->peer->record->expires, TRUE_S + 1 + KITH_RECORD_LIFE_S);
	/* It goes on, and what others are told of our clock is what that shows. */
	f.now += 50 * KITH_SECOND;
	fix_run(&f, 0);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S + 51);
	assert_int_equal(kith_wall_unix_s(f.n), 150);
	fix_end(&f);
}

static void a_minority_moves_nothing(void **state)
{
	(void)state;
	set_up();
	hear(0, TRUE_S + 900 * DAY_S);
	hear(1, TRUE_S);
	hear(2, TRUE_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S);
	/* Half of them: not ahead. */
	hear(3, TRUE_S + 900 * DAY_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S);
	/* Most of those heard first: until others are heard. */
	hear(4, TRUE_S + 900 * DAY_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S + 900 * DAY_S);
	for (uint32_t i = 5; i < KITH_FLOOR_CLOCKS; i++)
		hear(i, TRUE_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S);
	/* Nor back. */
	for (uint32_t i = 5; i < 9; i++)
		hear(i, 0);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S);
	fix_end(&f);
}

static void the_one_heard_longest_ago_makes_room(void **state)
{
	(void)state;
	set_up();
	for (uint32_t i = 0; i < 2 * KITH_FLOOR_CLOCKS; i++) {
		f.now += KITH_SECOND;
		fix_run(&f, 0);
		hear(i, i < KITH_FLOOR_CLOCKS ? TRUE_S - 9 * DAY_S : TRUE_S);
	}
	assert_int_equal(f.n->floor.count, KITH_FLOOR_CLOCKS);
	assert_in_range(kith_now_unix_s(f.n), TRUE_S, TRUE_S + KITH_FLOOR_CLOCKS);
	fix_end(&f);
}

static void a_trusted_clock_is_never_corrected(void **state)
{
	(void)state;
	set_up();
	for (uint32_t i = 0; i < 5; i++)
		hear(i, TRUE_S);
	set(TRUE_S - 30 * DAY_S, true);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S - 30 * DAY_S);
	hear(5, TRUE_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S - 30 * DAY_S);
	/* And one that is later than the floor counts, whoever vouches for it. */
	set(TRUE_S + DAY_S, false);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S + DAY_S);
	fix_end(&f);
}

/* The newest record tells when it was signed, at most until we wrote it down; the median goes not below. */
static void what_was_kept_tells_the_time(void **state)
{
	(void)state;
	set_up();
	kith_floor_keep(f.n, TRUE_S + KITH_RECORD_LIFE_S, TRUE_S + DAY_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S);
	kith_floor_keep(f.n, TRUE_S - DAY_S + KITH_RECORD_LIFE_S, TRUE_S + DAY_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S);
	kith_floor_keep(f.n, TRUE_S + DAY_S + KITH_RECORD_LIFE_S, TRUE_S + 7);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S + 7);
	for (uint32_t i = 0; i < 5; i++)
		hear(i, TRUE_S - 9 * DAY_S);
	assert_int_equal(kith_now_unix_s(f.n), TRUE_S + 7);
	fix_end(&f);
}

/* Signed by the floor, which was days behind: again by the clock that is set; but not for seconds. */
static void it_signs_anew_when_its_clock_is_good(void **state)
{
	uint32_t seq;

	(void)state;
	set_up();
	for (uint32_t i = 0; i < 3; i++)
		hear(i, TRUE_S - 2 * DAY_S);
	seq = f.n->own->seq;
	set(TRUE_S, true);
	assert_int_equal(f.n->own->seq, seq + 1);
	assert_int_equal(f.n->own->peer->record->expires, TRUE_S + KITH_RECORD_LIFE_S);
	set(TRUE_S + 5, true);
	assert_int_equal(f.n->own->seq, seq + 1);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(three_members_tell_the_time),
		cmocka_unit_test(a_minority_moves_nothing),
		cmocka_unit_test(the_one_heard_longest_ago_makes_room),
		cmocka_unit_test(a_trusted_clock_is_never_corrected),
		cmocka_unit_test(what_was_kept_tells_the_time),
		cmocka_unit_test(it_signs_anew_when_its_clock_is_good),
	};

	return cmocka_run_group_tests_name("core/floor", tests, NULL, NULL);
}
