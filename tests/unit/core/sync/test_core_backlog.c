/* SPDX-License-Identifier: ISC */
/* A new node reads a scripted seed's records ahead of its checks. */
#include "base/bytes.h"
#include "core/sync/sync.h"
#include "unit/core/core_line.h"
#include "unit/core/core_services.h"
#include <stdio.h>

static struct fix f;
static struct person seed, owner;
static struct line line;
static uint32_t seq;

static void send_end(struct line *l)
{
	line_say(&f, l, &(struct kith_msg){.kind = KITH_MSG_END}, 1, false);
}

static void send_owner(struct line *l, struct person *p)
{
	uint8_t record[KITH_RECORD_MAX];
	struct kith_msg m = {
		.kind = KITH_MSG_OWNER, .certificate = {p->cert, p->cert_len}, .item_count = 1};

	m.items[0] = (struct kith_bytes){record, person_record(&f, p, record)};
	line_say(&f, l, &m, 1, false);
}

static void send_service(const char *name, uint16_t port, bool is_forged)
{
	uint8_t record[KITH_RECORD_MAX];
	const size_t len = person_service(&f, &owner, name, ++seq, port, record);

	record[len - 1] ^= is_forged;
	line_say(&f, &line, &(struct kith_msg){.kind = KITH_MSG_RECORD, .blob = {record, len}}, 1,
		 false);
}

static void begin_fetch(struct line *l, struct person *p)
{
	struct kith_msg hello = line_hello();

	hello.f = KITH_HELLO_READY | KITH_HELLO_DEFERS;
	assert_int_equal(kith_node_join(f.n, f.now, &p->addr, 1), 0);
	fix_run(&f, KITH_MS);
	assert_true(line_answer(&f, l, p));
	line_say(&f, l, &hello, 1, false);
	send_end(l);
	fix_run(&f, 2 * KITH_SECOND);
}

static enum kith_expedited expedite(const char *name)
{
	return kith_node_expedite(f.n, KITH_NAME_SERVICE, kith_bytes_of(name));
}

static int port_of(const char *name)
{
	const struct kith_peer *p = person_peer(&f, &owner);

	return p != NULL ? fix_port(&f, &p->record->mid, name) : -1;
}

static int set_up(void **state)
{
	(void)state;
	fix_setup(&f);
	kith_node_read_ahead(f.n);
	person_init(&f, &seed, 1);
	person_init(&f, &owner, 2);
	person_may_offer(&f, &owner, KITH_RIGHT_SERVICE, "*");
	begin_fetch(&line, &seed);
	send_owner(&line, &seed);
	send_owner(&line, &owner);
	send_service("web", 80, false);
	send_service("db", 81, false);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	line_fini(&f, &line);
	fix_end(&f);
	return 0;
}

static void only_checked_records_count(void **state)
{
	(void)state;
	assert_int_equal(expedite("web"), KITH_EXPEDITED_NONE);
	send_end(&line);
	kith_node_stream(f.n, f.now, line.id, KITH_STREAM_CLOSED, NULL);
	assert_int_equal(f.n->catalogue->count, 0);
	assert_int_equal(expedite("web"), KITH_EXPEDITED_ALL);
	assert_int_equal(port_of("web"), 80);
	assert_int_equal(f.n->catalogue->count, 1);
	assert_false(f.n->partners->is_informed);
	fix_run(&f, KITH_MS);
	assert_int_equal(port_of("db"), 81);
	assert_true(f.n->partners->is_informed);
}

static void a_broken_fetch_is_stored_but_informs_nobody(void **state)
{
	(void)state;
	kith_node_stream(f.n, f.now, line.id, KITH_STREAM_FAILED, NULL);
	assert_int_equal(expedite("web"), KITH_EXPEDITED_NONE);
	fix_run(&f, KITH_MS);
	assert_int_equal(port_of("db"), 81);
	assert_false(f.n->partners->is_informed);
	assert_null(f.n->syncs->backlog);
}

static void a_stored_instance_is_not_answered_past_its_deletion(void **state)
{
	(void)state;
	send_service("old", 0, false);
	send_end(&line);
	(void)person_known(&f, &owner);
	assert_int_equal(person_offers(&f, &owner, NULL, "old", 1, 82), KITH_STORE_NEWS);
	assert_int_equal(
		kith_node_expedite(f.n, KITH_NAME_MEMBER,
				   kith_bytes_of(person_peer(&f, &owner)->certificate->c.name)),
		KITH_EXPEDITED_ALL);
	assert_int_equal(port_of("old"), -1);
}

static void only_the_new_services_of_a_listed_member_wait(void **state)
{
	(void)state;
	person_init(&f, &owner, 5);
	person_may_offer(&f, &owner, KITH_RIGHT_SERVICE, "*");
	(void)person_known(&f, &owner);
	assert_int_equal(person_offers(&f, &owner, NULL, "old", 1, 82), KITH_STORE_NEWS);
	send_service("old", 83, false);
	send_service("new", 84, false);
	assert_int_equal(port_of("old"), 83);
	assert_int_equal(port_of("new"), -1);
	fix_run(&f, KITH_MS);
	assert_int_equal(port_of("new"), 84);
}

static void forgeries_end_early_answers_and_the_sync(void **state)
{
	(void)state;
	for (int i = 0; i < KITH_BAD_SIGNATURES; i++)
		send_service(i == 0 ? "first" : "other", 80, true);
	send_end(&line);
	assert_int_equal(expedite("first"), KITH_EXPEDITED_NONE);
	assert_int_equal(port_of("first"), -1);
	assert_int_equal(expedite("web"), KITH_EXPEDITED_NONE);
	fix_run(&f, KITH_MS);
	assert_true(line.closed);
	assert_false(f.n->partners->is_informed);
}

static void the_peer_pays_for_the_checks(void **state)
{
	(void)state;
	send_end(&line);
	while (kith_charge(f.n, person_peer(&f, &seed), KITH_CHARGE_SYNCED))
		continue;
	assert_int_equal(expedite("web"), KITH_EXPEDITED_NONE);
	fix_run(&f, KITH_MS);
	assert_int_equal(f.n->stats.drops.stream_frame, 1);
	assert_false(f.n->partners->is_informed);
}

static void all_lookups_of_a_turn_share_its_signatures(void **state)
{
	const uint64_t before = f.n->stats.signatures_checked;
	char names[2 * KITH_FRAME_SIGNATURES][16];

	(void)state;
	for (int i = 0; i < 2 * KITH_FRAME_SIGNATURES; i++) {
		snprintf(names[i], sizeof(names[i]), "s%d", i);
		send_service(names[i], 80, false);
	}
	send_end(&line);
	for (int i = 0; i < 2 * KITH_FRAME_SIGNATURES; i++)
		(void)expedite(names[i]);
	assert_in_range(f.n->stats.signatures_checked - before, 1, KITH_FRAME_SIGNATURES);
	assert_int_equal(expedite("web"), KITH_EXPEDITED_SOME);
	kith_node_tick(f.n, ++f.now);
	assert_int_equal(expedite("web"), KITH_EXPEDITED_ALL);
}

static void only_one_stream_reads_ahead(void **state)
{
	static struct line second;
	struct person other, its_owner;

	(void)state;
	person_init(&f, &other, 3);
	person_init(&f, &its_owner, 4);
	begin_fetch(&second, &other);
	send_owner(&second, &its_owner);
	assert_non_null(person_peer(&f, &its_owner));
	send_service("late", 80, false);
	assert_int_equal(port_of("late"), -1);
	line_fini(&f, &second);
}

static void the_read_ahead_is_bounded(void **state)
{
	static struct kith_msg copies[KITH_FRAME_SIGNATURES];
	uint8_t record[KITH_RECORD_MAX];
	const size_t len = person_service(&f, &owner, "filler", ++seq, 80, record);

	(void)state;
	for (int i = 0; i < KITH_FRAME_SIGNATURES; i++)
		copies[i] = (struct kith_msg){.kind = KITH_MSG_RECORD, .blob = {record, len}};
	for (size_t sent = 0; f.n->limited[KITH_LIMITED_READ_AHEAD] == 0;
	     sent += KITH_FRAME_SIGNATURES * len) {
		assert_true(sent < KITH_READ_AHEAD_BYTES);
		line_say(&f, &line, copies, KITH_FRAME_SIGNATURES, false);
	}
	send_service("beyond", 83, false);
	assert_int_equal(port_of("beyond"), 83);
	send_end(&line);
	assert_int_equal(port_of("web"), -1);
	assert_int_equal(expedite("web"), KITH_EXPEDITED_ALL);
	assert_int_equal(port_of("web"), 80);
}

static uint32_t jobs_run;

static void run_backwards(unsigned, void (*job)(void *arg, uint32_t i), void *arg, uint32_t count)
{
	jobs_run += count;
	while (count-- > 0)
		job(arg, count);
}

static void run_nothing(unsigned, void (*)(void *arg, uint32_t i), void *, uint32_t)
{
}

/* One member has a forged certificate, and one service a forged record. */
static void fetch_with_two_forgeries(kith_parallel_f *run)
{
	enum { MEMBERS = 30, SERVICES = 90, FORGED = 5, FORGED_SERVICE = 60 };
	static struct person members[MEMBERS];
	char name[16];

	jobs_run = 0;
	kith_node_check_in_parallel(f.n, run, 2);
	for (int i = 0; i < SERVICES; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		send_service(name, 80, i == FORGED_SERVICE);
	}
	for (int i = 0; i < MEMBERS; i++) {
		person_init(&f, &members[i], 10 + (uint32_t)i);
		members[i].cert[members[i].cert_len - 1] ^= i == FORGED;
		send_owner(&line, &members[i]);
	}
	send_end(&line);
	fix_run(&f, 10 * KITH_MS);
	for (int i = 0; i < MEMBERS; i++)
		assert_int_equal(person_peer(&f, &members[i]) == NULL, i == FORGED);
	for (int i = 0; i < SERVICES; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		assert_int_equal(port_of(name), i == FORGED_SERVICE ? -1 : 80);
	}
}

static void checks_in_parallel_reject_the_same_forgeries(void **)
{
	fetch_with_two_forgeries(run_backwards);
	assert_in_range(jobs_run, 120, 160); /* of 154 signatures */
}

static void a_signature_without_a_parallel_result_is_checked_as_usual(void **)
{
	fetch_with_two_forgeries(run_nothing);
}

/* The seed has not answered yet. Returns whether the node refuses a ready member's sync. */
static bool refuses_caller(uint32_t flags, kith_us after_us)
{
	struct kith_msg hello = line_hello();
	const struct kith_msg question = {.kind = KITH_MSG_SERVICES, .mid = seed.id.mid.b};
	struct line call;
	bool is_refused;

	fix_setup(&f);
	kith_node_set_ready(f.n, KITH_READY_WAITING);
	person_init(&f, &seed, 1);
	assert_int_equal(kith_node_join(f.n, f.now, &seed.addr, 1), 0);
	fix_run(&f, after_us);
	assert_true(line_open(&f, &call, &seed, 2));
	hello.f = KITH_HELLO_READY | flags;
	line_say(&f, &call, &hello, 1, false);
	line_say(&f, &call, &question, 1, false);
	send_end(&call);
	is_refused = line_heard(&call, KITH_MSG_BUSY, NULL) > 0;
	line_fini(&f, &call);
	fix_end(&f);
	return is_refused;
}

static void no_caller_overtakes_the_first_fetch(void **state)
{
	(void)state;
	assert_true(refuses_caller(KITH_HELLO_LARGE, KITH_MS));
	assert_false(refuses_caller(KITH_HELLO_LARGE, KITH_SECOND));
	assert_false(refuses_caller(0, KITH_MS));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(only_checked_records_count),
		TEST(a_broken_fetch_is_stored_but_informs_nobody),
		TEST(a_stored_instance_is_not_answered_past_its_deletion),
		TEST(only_the_new_services_of_a_listed_member_wait),
		TEST(forgeries_end_early_answers_and_the_sync),
		TEST(the_peer_pays_for_the_checks),
		TEST(all_lookups_of_a_turn_share_its_signatures),
		TEST(only_one_stream_reads_ahead),
		TEST(the_read_ahead_is_bounded),
		TEST(checks_in_parallel_reject_the_same_forgeries),
		TEST(a_signature_without_a_parallel_result_is_checked_as_usual),
		cmocka_unit_test(no_caller_overtakes_the_first_fetch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
