/* SPDX-License-Identifier: ISC */
/* The health that follows from the listening sockets, and how often kithd lists them. */
#include "offers_fixture.h"
#include "base/bytes.h"
#include "directory/meta.h"
#include "registry/meta_write.h"

#include <stdio.h>

static enum kith_socket_place sockets;
static unsigned listing_count, life_test_count;
static struct kith_addr tested;

static struct kith_listening listening(void *, const struct kith_member *, uint16_t,
				       struct kith_listening)
{
	listing_count++;
	return (struct kith_listening){
		.place = sockets, .protocols = sockets > KITH_SOCKET_NOWHERE ? KITH_ON_TCP : 0};
}

static bool test_life(void *, const struct kith_addr *a)
{
	tested = *a;
	life_test_count++;
	return true;
}

static void put(const struct kith_definition *d, enum kith_offer_origin origin,
		enum kith_socket_place found)
{
	sockets = found;
	kith_offers_set_network(offers, (struct kith_offers_network){.listening = listening,
								     .test_life = test_life});
	assert_int_equal(kith_offers_put(offers, now, d, origin, NULL), 0);
}

static void find_at(int seconds, enum kith_socket_place found)
{
	sockets = found;
	kith_offers_tick(offers, now + seconds * KITH_SECOND);
}

/* Registers web, and then ends its server. */
static void lose_server(const struct kith_definition *d, enum kith_offer_origin origin)
{
	put(d, origin, KITH_SOCKET_HERE);
	find_at(30, KITH_SOCKET_NOWHERE);
}

static struct kith_service_def record(void)
{
	static struct kith_published p;

	kith_published_compose(offers, kith_offers_find(offers, "web"), &p);
	return p.def;
}

static void assert_record(enum kith_service_health health, const char *word, bool fails_open)
{
	const struct kith_service_def def = record();

	assert_int_equal(def.health, health);
	assert_true(kith_bytes_are(kith_meta_get(def.meta, KITH_META_SOCKET), word));
	assert_int_equal(kith_meta_has_mark(def.meta, KITH_META_FAIL_OPEN), fails_open);
}

static void offer_web(enum kith_check_kind kind, enum kith_service_health health,
		      enum kith_socket_place found)
{
	struct kith_definition d = checked("web", "check");
	struct kith_check_run run;

	d.checks[0].kind = kind;
	d.weight = 9;
	assert_true(kith_meta_put(&d, kith_meta_fields[KITH_META_WEIGHTS].key, "9,2"));
	put(&d, KITH_OFFER_CONFIGURED, found);
	assert_true(kith_checks_next(kith_offers_checks(offers), now + KITH_SECOND, &run));
	kith_checks_result(kith_offers_checks(offers), now + KITH_SECOND, run.token, health,
			   kith_bytes_of("output"));
	kith_offers_tick(offers, now + KITH_SECOND);
}

static void assert_health(enum kith_service_health health, const char *note)
{
	assert_int_equal(record().health, health);
	assert_non_null(strstr(record().note, note));
}

/* Returns the listings in the five minutes that follow five quiet ones. */
static unsigned count_idle_listings(void)
{
	for (int s = 2; s < 600; s++) {
		listing_count = s == 300 ? 0 : listing_count;
		kith_offers_tick(offers, now + s * KITH_SECOND);
	}
	return listing_count;
}

static void the_warning_of_a_command_needs_a_socket(void **)
{
	offer_web(KITH_CHECK_EXEC, KITH_SERVICE_WARNING, KITH_SOCKET_NOWHERE);
	assert_health(KITH_SERVICE_CRITICAL, "nothing listens");
	assert_record(KITH_SERVICE_CRITICAL, "none", false);
	assert_int_equal(record().weight, 2);
	find_at(10, KITH_SOCKET_HERE);
	assert_health(KITH_SERVICE_WARNING, "output");
	find_at(20, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "tcp", false);
}

static void an_unchecked_service_follows_its_socket(void **)
{
	struct kith_definition d = definition("web", 80);

	d.deregister_after_ms = 60000;
	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_PASSING, "", false);
	find_at(30, KITH_SOCKET_HERE);
	assert_record(KITH_SERVICE_PASSING, "tcp", false);
	for (int s = 60; s < 600; s++)
		find_at(s, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
	assert_int_equal(kith_offers_find(offers, "web")->meta_len, 0);
	find_at(610, KITH_SOCKET_HERE);
	assert_record(KITH_SERVICE_PASSING, "tcp", false);
}

static void a_registration_forgets_the_socket(void **)
{
	const struct kith_definition d = definition("web", 80);

	lose_server(&d, KITH_OFFER_REGISTERED);
	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void a_reload_forgets_it_only_with_a_change(void **)
{
	struct kith_definition d = definition("web", 80);

	lose_server(&d, KITH_OFFER_CONFIGURED);
	put(&d, KITH_OFFER_CONFIGURED, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
	d.port++;
	put(&d, KITH_OFFER_CONFIGURED, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void a_check_decides_until_it_is_removed(void **)
{
	const struct kith_definition d = checked("web", "check");

	lose_server(&d, KITH_OFFER_REGISTERED);
	say(now + 31 * KITH_SECOND, "check", KITH_SERVICE_PASSING);
	assert_record(KITH_SERVICE_PASSING, "tcp", false);
	assert_int_equal(kith_offers_check_drop(offers, now + 32 * KITH_SECOND, "check"), 0);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
}

static void a_critical_host_check_is_no_guess(void **)
{
	const struct kith_definition d = definition("web", 80), host = checked("", "disk");

	lose_server(&d, KITH_OFFER_REGISTERED);
	assert_int_equal(kith_offers_check_put(offers, now + 31 * KITH_SECOND, "", host.checks), 0);
	assert_record(KITH_SERVICE_CRITICAL, "tcp", false);
}

static void an_undrain_looks_at_once(void **)
{
	const struct kith_definition d = definition("web", 80);

	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_HERE);
	assert_int_equal(kith_offers_drain(offers, now, NULL, true, ""), 0);
	find_at(600, KITH_SOCKET_HERE);
	assert_int_equal(kith_offers_drain(offers, now + 601 * KITH_SECOND, NULL, false, ""), 0);
	find_at(601, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
}

static void without_room_for_the_marks_there_is_no_guess(void **)
{
	struct kith_definition d = definition("web", 80);
	char key[8];

	for (int i = 0; i < KITH_META_KEYS_MAX; i++) {
		(void)snprintf(key, sizeof(key), "%d", i);
		assert_true(kith_meta_put(&d, key, ""));
	}
	lose_server(&d, KITH_OFFER_REGISTERED);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void a_definition_cannot_state_the_socket(void **)
{
	static const uint8_t map[] = "\x82\xA4name\xA3web\xA4meta\x81\xABkith-socket\xA4none";
	struct kith_definition d;
	struct kith_tree *tree = kith_tree_new(&kith_alloc_libc);
	char why[200];

	kith_tree_start(tree, &(struct kith_tree_limits){sizeof(map), 16, 4});
	assert_int_equal(kith_tree_feed(tree, map, sizeof(map) - 1), 1);
	assert_int_equal(kith_definition_read(kith_tree_root(tree), &d, why, sizeof(why)), 0);
	kith_tree_free(&tree);
	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void the_automatic_mark_is_not_shown(void **)
{
	struct kith_definition d = definition("web", 80);
	struct kith_bytes key, value;

	lose_server(&d, KITH_OFFER_REGISTERED);
	assert_false(kith_meta_next_shown(record().meta, &(size_t){0}, &key, &value));
	assert_true(kith_meta_mark(&d, KITH_META_FAIL_OPEN));
	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_HERE);
	find_at(90, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
	assert_true(kith_meta_next_shown(record().meta, &(size_t){0}, &key, &value));
}

/* Runs the checks each second with this result. */
static void check_during(int from_s, int to_s, enum kith_service_health health)
{
	struct kith_check_run run;

	for (kith_us t = now + from_s * KITH_SECOND; t < now + to_s * KITH_SECOND;
	     t += KITH_SECOND) {
		while (kith_checks_next(kith_offers_checks(offers), t, &run))
			kith_checks_result(kith_offers_checks(offers), t, run.token, health,
					   kith_bytes_of(""));
		kith_offers_tick(offers, t);
	}
}

static void a_machine_is_tested_once_a_minute_while_its_command_warns(void **)
{
	static const char addrs[] = "\x91\xA9"
				    "192.0.2.9";
	struct kith_definition d = checked("web", "check");

	memcpy(d.values, addrs, d.addrs_len = sizeof(addrs) - 1);
	d.checks[0].kind = KITH_CHECK_EXEC;
	d.checks[0].interval_ms = 1000;
	put(&d, KITH_OFFER_CONFIGURED, KITH_SOCKET_NOWHERE);
	check_during(0, 100, KITH_SERVICE_PASSING);
	assert_int_equal(life_test_count, 0);
	check_during(100, 110, KITH_SERVICE_WARNING);
	assert_record(KITH_SERVICE_WARNING, "", false);
	kith_offers_report_life(offers, now + 110 * KITH_SECOND, &tested, true);
	check_during(110, 111, KITH_SERVICE_WARNING);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
	check_during(111, 120, KITH_SERVICE_PASSING);
	assert_record(KITH_SERVICE_PASSING, "", false);
	check_during(120, 160, KITH_SERVICE_WARNING);
	assert_int_equal(life_test_count, 1);
	check_during(160, 180, KITH_SERVICE_WARNING);
	assert_int_equal(life_test_count, 2);
}

/* --- written addresses --- */

static bool is_own(void *, const char *host)
{
	return strcmp(host, "192.0.2.1") == 0;
}

#define OWN                                                                                        \
	"\xA9"                                                                                     \
	"192.0.2.1"
#define FOREIGN                                                                                    \
	"\xA9"                                                                                     \
	"192.0.2.9"

static struct kith_definition at(struct kith_definition d, const char *addrs)
{
	kith_offers_set_own_test(offers, is_own, NULL);
	node->members[0].rights |= KITH_RIGHT_EXTERNAL;
	memcpy(d.values, addrs, d.addrs_len = strlen(addrs));
	return d;
}

static void a_written_own_address_follows_its_socket(void **)
{
	const struct kith_definition d = at(definition("web", 80), "\x91" OWN);

	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_HERE);
	assert_record(KITH_SERVICE_PASSING, "tcp", false);
	find_at(30, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
	find_at(60, KITH_SOCKET_LOOPBACK);
	assert_record(KITH_SERVICE_PASSING, "tcp", false);
	find_at(90, KITH_SOCKET_ELSEWHERE);
	assert_record(KITH_SERVICE_PASSING, "tcp", false);
	assert_true(record().note == NULL || record().note[0] == '\0');
}

static void an_address_of_another_machine_needs_no_socket(void **)
{
	const struct kith_definition d = at(definition("web", 80), "\x91" FOREIGN);

	lose_server(&d, KITH_OFFER_REGISTERED);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void a_warning_at_a_written_address_counts_only_after_a_loss(void **)
{
	struct kith_definition d = at(checked("web", "check"), "\x91" OWN);

	d.checks[0].kind = KITH_CHECK_EXEC;
	d.checks[0].interval_ms = 1000;
	put(&d, KITH_OFFER_CONFIGURED, KITH_SOCKET_NOWHERE);
	check_during(0, 30, KITH_SERVICE_WARNING);
	assert_record(KITH_SERVICE_WARNING, "", false);
	sockets = KITH_SOCKET_HERE;
	check_during(30, 60, KITH_SERVICE_WARNING);
	sockets = KITH_SOCKET_NOWHERE;
	check_during(60, 90, KITH_SERVICE_WARNING);
	assert_record(KITH_SERVICE_CRITICAL, "tcp", false);
}

/* --- restarts --- */

/* Starts a new process `after_s` later, with the configured service `d` unless that is NULL. */
static void restart_with(const struct kith_definition *d, int after_s, enum kith_socket_place found)
{
	char about[KITH_SERVICE_ID_MAX + 1];

	keep();
	restart();
	set_clocks(now, 1000000 + after_s);
	sockets = found;
	kith_offers_set_network(offers, (struct kith_offers_network){.listening = listening});
	if (d != NULL)
		put(d, KITH_OFFER_CONFIGURED, found);
	for (uint32_t i = 0; i < entry_count; i++)
		assert_int_equal(restore(i, about), 0);
}

static void a_lost_socket_stays_lost_until_a_reboot(void **)
{
	const struct kith_definition d = definition("web", 80);

	lose_server(&d, KITH_OFFER_REGISTERED);
	for (int i = 0; i < 2; i++) {
		node->put_count = 0;
		restart_with(NULL, 0, KITH_SOCKET_NOWHERE);
		assert_record(KITH_SERVICE_CRITICAL, "none", true);
		assert_int_equal(node->puts[node->put_count - 1].health, KITH_SERVICE_CRITICAL);
	}
	restart_with(NULL, 86400, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void a_configured_server_may_die_while_kithd_is_down(void **)
{
	struct kith_definition d = definition("web", 80);

	put(&d, KITH_OFFER_CONFIGURED, KITH_SOCKET_HERE);
	restart_with(&d, 0, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
	d.port++;
	restart_with(&d, 0, KITH_SOCKET_NOWHERE);
	assert_record(KITH_SERVICE_PASSING, "", false);
}

static void a_client_that_resumes_its_session_forgets_nothing(void **)
{
	struct kith_definition d = definition("web", 80);

	d.client_pid = 7;
	put(&d, KITH_OFFER_SESSION, KITH_SOCKET_HERE);
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_SESSION, &d), 0);
	restart_with(NULL, 0, KITH_SOCKET_NOWHERE);
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_SESSION, &d), 0);
	assert_record(KITH_SERVICE_CRITICAL, "none", true);
}

/* Returns true if kithd would write the file because of that look. */
static bool look_is_stored(int seconds, enum kith_socket_place found)
{
	const uint64_t revision = kith_offers_revision(offers);

	find_at(seconds, found);
	return kith_offers_revision(offers) != revision;
}

/* A crash leaves the file as it is, so each change must be stored at once. */
static void only_the_first_socket_and_its_forgetting_are_stored(void **)
{
	const struct kith_definition d = definition("web", 80);
	uint64_t revision;

	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_NOWHERE);
	assert_true(look_is_stored(30, KITH_SOCKET_HERE));
	assert_false(look_is_stored(60, KITH_SOCKET_NOWHERE));
	revision = kith_offers_revision(offers);
	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_NOWHERE);
	assert_int_not_equal(kith_offers_revision(offers), revision);
	put(&d, KITH_OFFER_REGISTERED, KITH_SOCKET_HERE);
	assert_false(look_is_stored(90, KITH_SOCKET_HERE));
	restart_with(NULL, 0, KITH_SOCKET_HERE);
	assert_false(look_is_stored(0, KITH_SOCKET_HERE));
	restart_with(NULL, 86400, KITH_SOCKET_HERE);
	assert_true(look_is_stored(0, KITH_SOCKET_HERE));
}

static void another_warning_needs_none(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_HTTP, KITH_SERVICE_WARNING, KITH_SOCKET_NOWHERE);
	assert_health(KITH_SERVICE_WARNING, "output");
}

static void a_drain_keeps_its_reason(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_TCP, KITH_SERVICE_PASSING, KITH_SOCKET_LOOPBACK);
	assert_health(KITH_SERVICE_CRITICAL, "only on loopback");
	assert_int_equal(kith_offers_drain(offers, now + KITH_SECOND, "web", true, "new disk"), 0);
	assert_health(KITH_SERVICE_CRITICAL, "new disk");
}

static void an_idle_host_lists_twice_a_minute(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_EXEC, KITH_SERVICE_PASSING, KITH_SOCKET_HERE);
	assert_int_equal(count_idle_listings(), 10);
}

static void but_every_ten_seconds_while_a_command_warns(void **state)
{
	(void)state;
	offer_web(KITH_CHECK_EXEC, KITH_SERVICE_WARNING, KITH_SOCKET_HERE);
	assert_int_equal(count_idle_listings(), 30);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_warning_of_a_command_needs_a_socket),
		TEST(an_unchecked_service_follows_its_socket),
		TEST(a_registration_forgets_the_socket),
		TEST(a_reload_forgets_it_only_with_a_change),
		TEST(a_check_decides_until_it_is_removed),
		TEST(a_critical_host_check_is_no_guess),
		TEST(an_undrain_looks_at_once),
		TEST(without_room_for_the_marks_there_is_no_guess),
		TEST(a_definition_cannot_state_the_socket),
		TEST(the_automatic_mark_is_not_shown),
		TEST(a_machine_is_tested_once_a_minute_while_its_command_warns),
		TEST(a_written_own_address_follows_its_socket),
		TEST(an_address_of_another_machine_needs_no_socket),
		TEST(a_warning_at_a_written_address_counts_only_after_a_loss),
		TEST(a_lost_socket_stays_lost_until_a_reboot),
		TEST(a_configured_server_may_die_while_kithd_is_down),
		TEST(a_client_that_resumes_its_session_forgets_nothing),
		TEST(only_the_first_socket_and_its_forgetting_are_stored),
		TEST(another_warning_needs_none),
		TEST(a_drain_keeps_its_reason),
		TEST(an_idle_host_lists_twice_a_minute),
		TEST(but_every_ten_seconds_while_a_command_warns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
