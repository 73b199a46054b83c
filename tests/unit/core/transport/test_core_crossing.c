/* SPDX-License-Identifier: ISC */
/* The copy for a far group: its acknowledgement, its repeats, its window and its bound. */
#include "unit/core/core_fix.h"

#include "core/transport/carrier.h"

enum { NEAR = 4, PEOPLE = 12, LARGE_BYTES = 1000 };

static struct fix f;
static struct person people[PEOPLE];
static struct kith_peer *peers[PEOPLE];

static int setup(void **state)
{
	(void)state;
	fix_setup(&f);
	kith_period_stop(f.n);
	for (uint32_t i = 0; i < PEOPLE; i++) {
		person_init(&f, &people[i], i + 1);
		if (i >= NEAR)
			person_zone(&f, &people[i], "far");
		peers[i] = person_known(&f, &people[i]);
		peers[i]->heard_session = true;
		person_pair(&f, &people[i]);
	}
	fix_run(&f, 5 * KITH_SECOND);
	fix_forget(&f);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	fix_end(&f);
	return 0;
}

/* Each parcel fills a datagram. */
static void add(enum kith_parcel_priority priority, bool is_copy, int count)
{
	static const uint8_t bytes[LARGE_BYTES];
	const struct kith_msg m = {.kind = KITH_MSG_RECORD, .blob = {bytes, sizeof(bytes)}};
	const struct kith_parcel_terms terms = {
		.priority = priority, .is_copy = is_copy, .life_us = 10 * KITH_SECOND};

	for (int i = 0; i < count; i++)
		kith_crossing_add(f.n, &terms, &m, 1);
	fix_jump(&f, 0);
}

static uint32_t crossed(enum kith_msg_kind kind)
{
	uint32_t count = 0;

	for (uint32_t i = NEAR; i < PEOPLE; i++)
		count += person_heard(&f, &people[i], kind, NULL);
	return count;
}

/* Answers the last put, from its receiver or from a member after that one. */
static void acknowledge(uint32_t offset)
{
	struct kith_msg m;

	for (uint32_t i = NEAR; i < PEOPLE; i++)
		if (person_heard(&f, &people[i], KITH_MSG_PUT, &m) > 0)
			person_say(&f, &people[NEAR + (i - NEAR + offset) % (PEOPLE - NEAR)],
				   &(struct kith_msg){.kind = KITH_MSG_GOT, .k = m.k});
	fix_jump(&f, 0);
}

static void an_acknowledged_record_crosses_once_and_is_not_announced(void **state)
{
	(void)state;
	assert_int_equal(kith_node_service_put(
				 f.n, f.now, &(struct kith_service_def){.name = "web", .port = 80}),
			 0);
	fix_run(&f, 10 * KITH_MS);
	acknowledge(0);
	assert_int_equal(f.n->crossing->count, 0);
	fix_run(&f, 20 * KITH_SECOND);
	assert_int_equal(crossed(KITH_MSG_RECORD), 1);
	assert_int_equal(crossed(KITH_MSG_HAVE), 1);
}

static void only_the_receiver_ends_the_repeats_and_they_back_off(void **state)
{
	(void)state;
	kith_rtt_sample(f.n, peers[NEAR], 95 * KITH_MS); /* a timeout of 0.4 s */
	add(KITH_PARCEL_CONTROL, true, 1);
	acknowledge(1);
	fix_run(&f, 20 * KITH_SECOND);
	assert_int_equal(crossed(KITH_MSG_RECORD), 6);
	assert_int_equal(f.n->crossing->count, 0);
	assert_false(kith_timer_is_set(&f.n->crossing->timer));
}

static void a_burst_is_not_repeated_while_it_may_be_queued(void **state)
{
	(void)state;
	kith_rtt_sample(f.n, peers[NEAR], KITH_MS);
	add(KITH_PARCEL_BULK, true, 1);
	fix_run(&f, 900 * KITH_MS);
	assert_int_equal(crossed(KITH_MSG_RECORD), 1);
	fix_run(&f, 200 * KITH_MS);
	assert_int_equal(crossed(KITH_MSG_RECORD), 2);
}

static void a_burst_without_a_queue_repeats_a_loss_soon(void **state)
{
	(void)state;
	kith_rtt_sample(f.n, peers[NEAR], KITH_MS);
	add(KITH_PARCEL_BULK, true, 2);
	acknowledge(0);
	fix_run(&f, 250 * KITH_MS);
	assert_int_equal(crossed(KITH_MSG_RECORD), 3);
}

static void the_first_acknowledgement_measures_a_long_path(void **state)
{
	(void)state;
	add(KITH_PARCEL_CONTROL, true, 1);
	fix_run(&f, 1700 * KITH_MS);
	acknowledge(0);
	assert_int_equal(crossed(KITH_MSG_RECORD), 1);
	for (uint32_t i = NEAR; i < PEOPLE; i++)
		assert_in_range(kith_rtt_expected_us(f.n, peers[i]), 1700 * KITH_MS,
				1710 * KITH_MS);
}

static void the_window_follows_the_queue_and_control_passes_it(void **state)
{
	(void)state;
	add(KITH_PARCEL_BULK, true, 20);
	assert_int_equal(crossed(KITH_MSG_RECORD), 4);
	acknowledge(0);
	assert_int_equal(crossed(KITH_MSG_RECORD), 6);
	fix_run(&f, 100 * KITH_MS);
	acknowledge(0);
	assert_int_equal(crossed(KITH_MSG_RECORD), 6);
	add(KITH_PARCEL_CONTROL, true, 1);
	assert_int_equal(crossed(KITH_MSG_RECORD), 7);
}

static void a_small_backlog_pauses_briefly(void **state)
{
	(void)state;
	kith_crossing_note_load(f.n, KITH_PARCEL_BULK, 10000); /* 200 ms, of which 80 are free */
	add(KITH_PARCEL_BULK, true, 20);
	assert_int_equal(crossed(KITH_MSG_RECORD), 1);
	kith_rtt_sample(f.n, peers[NEAR], KITH_MS);
	fix_run(&f, 100 * KITH_MS);
	acknowledge(0);
	fix_run(&f, 50 * KITH_MS);
	assert_int_equal(crossed(KITH_MSG_RECORD), 1);
	fix_run(&f, 150 * KITH_MS);
	assert_int_equal(crossed(KITH_MSG_RECORD), 2);
}

/* Returns how often two differing digests draw a reminder, that long after a near member's event. */
static uint32_t reminders_after(size_t event_bytes, kith_us age_us)
{
	static const uint8_t bytes[LARGE_BYTES];
	const struct kith_msg envelope = {.kind = KITH_MSG_ENVELOPE, .blob = {bytes, LARGE_BYTES}};
	const struct kith_msg head = {.kind = KITH_MSG_HEADS, .blob = {bytes, KITH_EVENT_HEAD_LEN}};

	for (size_t sent = 0; sent < event_bytes; sent += LARGE_BYTES)
		kith_carrier_event(f.n, &peers[0]->record->mid, &envelope, &head);
	fix_run(&f, age_us);
	kith_crossing_note_load(f.n, KITH_PARCEL_BULK, LARGE_BYTES); /* unrelated news */
	fix_forget(&f);
	for (int i = 0; i < 2; i++)
		kith_carrier_remind(f.n, peers[NEAR], KITH_MSG_HEADS);
	fix_run(&f, 100 * KITH_MS);
	return crossed(KITH_MSG_HEADS);
}

static void only_lone_recent_news_gets_one_reminder(void **state)
{
	(void)state;
	assert_int_equal(reminders_after(LARGE_BYTES, 100 * KITH_MS), 0);
	assert_int_equal(reminders_after(LARGE_BYTES, KITH_SECOND), 1);
	assert_int_equal(reminders_after(LARGE_BYTES, 5 * KITH_SECOND), 0);
	assert_int_equal(reminders_after(3 * LARGE_BYTES, KITH_SECOND), 0);
}

static void an_announcement_waits_for_the_backlog(void **state)
{
	(void)state;
	kith_crossing_note_load(f.n, KITH_PARCEL_BULK, 50000);
	add(KITH_PARCEL_BULK, false, 1);
	fix_run(&f, 900 * KITH_MS);
	assert_int_equal(crossed(KITH_MSG_RECORD), 0);
	fix_run(&f, 20 * KITH_SECOND);
	assert_int_equal(crossed(KITH_MSG_RECORD), 1);
	assert_int_equal(crossed(KITH_MSG_PUT), 0);
}

static void the_parcels_are_bounded_and_leave_room_for_control(void **state)
{
	(void)state;
	add(KITH_PARCEL_BULK, true, KITH_PARCELS_MAX);
	assert_int_equal(f.n->limited[KITH_LIMITED_CROSSING], 2 * KITH_PARCELS_RESERVED);
	add(KITH_PARCEL_CONTROL, true, KITH_PARCELS_MAX);
	assert_int_equal(f.n->crossing->count, KITH_PARCELS_MAX);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_acknowledged_record_crosses_once_and_is_not_announced),
		TEST(only_the_receiver_ends_the_repeats_and_they_back_off),
		TEST(a_burst_is_not_repeated_while_it_may_be_queued),
		TEST(a_burst_without_a_queue_repeats_a_loss_soon),
		TEST(the_first_acknowledgement_measures_a_long_path),
		TEST(the_window_follows_the_queue_and_control_passes_it),
		TEST(a_small_backlog_pauses_briefly),
		TEST(only_lone_recent_news_gets_one_reminder),
		TEST(an_announcement_waits_for_the_backlog),
		TEST(the_parcels_are_bounded_and_leave_room_for_control),
	};

	return cmocka_run_group_tests_name("core/crossing", tests, NULL, NULL);
}
