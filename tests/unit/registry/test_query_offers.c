/* SPDX-License-Identifier: ISC */
#include "offers_fixture.h"
#include "base/text.h"
#include "sim/common/alloc_fail.h"

static const int client_a, client_b; /* whose addresses stand for connections */

static int put(const char *id, uint16_t port, enum kith_offer_origin origin, const void *session)
{
	const struct kith_definition d = definition(id, port);

	return kith_offers_put(offers, now, &d, origin, session);
}

static const struct kith_service_def *last_put(void)
{
	assert_int_not_equal(node->put_count, 0);
	return &node->puts[node->put_count - 1];
}

/* The ids of all offers, in their order. */
static void assert_ids(const char *wanted)
{
	char ids[256];
	struct kith_text t;

	kith_text_init(&t, ids, sizeof(ids));
	for (uint32_t i = 0; kith_offers_at(offers, i) != NULL; i++) {
		kith_text_str(&t, i > 0 ? " " : "");
		kith_text_str(&t, kith_offers_at(offers, i)->id);
	}
	assert_string_equal(ids, wanted);
}

static void offers_are_told_and_found(void **state)
{
	(void)state;
	assert_int_equal(put("b", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(put("a", 2, KITH_OFFER_SESSION, &client_a), 0);
	assert_int_equal(put("c", 3, KITH_OFFER_CONFIGURED, NULL), 0);
	assert_int_equal(node->put_count, 3);
	assert_int_equal(last_put()->port, 3);
	assert_ids("a b c");
	assert_int_equal(kith_offers_find(offers, "a")->origin, KITH_OFFER_SESSION);
	assert_null(kith_offers_find(offers, "d"));
	assert_int_equal(put("b", 9, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_find(offers, "b")->port, 9);
	assert_ids("a b c");
	assert_int_equal(kith_offers_drop(offers, now, "b"), 0);
	assert_string_equal(node->dropped[0], "b");
	assert_int_equal(kith_offers_drop(offers, now, "b"), KITH_ENOTFOUND);
	assert_ids("a c");
	assert_string_equal(kith_offer_origin_name(KITH_OFFER_REGISTERED), "registered");
}

static void what_the_node_refuses_is_not_there(void **state)
{
	(void)state;
	node->put_rc = KITH_ERIGHT;
	assert_int_equal(put("a", 1, KITH_OFFER_REGISTERED, NULL), KITH_ERIGHT);
	assert_ids("");
	node->put_rc = 0;
	assert_int_equal(put("a", 1, KITH_OFFER_REGISTERED, NULL), 0);
	node->put_rc = KITH_ETOOBIG;
	assert_int_equal(put("a", 2, KITH_OFFER_REGISTERED, NULL), KITH_ETOOBIG);
	assert_int_equal(kith_offers_find(offers, "a")->port, 1);
	assert_int_equal(kith_offers_drain(offers, now, "a", true, ""), KITH_ETOOBIG);
	assert_false(kith_offers_find(offers, "a")->is_drained);
	node->drop_rc = KITH_ENOMEM;
	assert_int_equal(kith_offers_drop(offers, now, "a"), KITH_ENOMEM);
	assert_ids("a");
	node->drop_rc = KITH_ENOTFOUND; /* the node forgot it: then it is gone here, too */
	assert_int_equal(kith_offers_drop(offers, now, "a"), 0);
	assert_ids("");
}

/* Nor does it cost what was there its health. */
static void a_refusal_leaves_the_checks_as_they_are(void **state)
{
	const struct kith_check alive = {.id = "alive", .kind = KITH_CHECK_TTL, .interval_ms = 10000,
					 .initial = KITH_SERVICE_CRITICAL, .passes = 1, .failures = 1};
	struct kith_definition d = definition("a", 1);
	struct kith_verdict v;

	(void)state;
	assert_int_equal(kith_definition_add_check(&d, &alive), 0);
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(last_put()->health, KITH_SERVICE_CRITICAL);
	assert_int_equal(kith_checks_report(kith_offers_checks(offers), now, "alive", KITH_SERVICE_PASSING,
					    (struct kith_bytes){0}), 0);
	node->put_rc = KITH_ERIGHT;
	assert_int_equal(put("a", 2, KITH_OFFER_REGISTERED, NULL), KITH_ERIGHT);
	assert_true(kith_checks_verdict(kith_offers_checks(offers), "a", &v));
	assert_int_equal(v.health, KITH_SERVICE_PASSING);
}

static void a_session_takes_its_own_along(void **state)
{
	(void)state;
	assert_int_equal(put("a", 1, KITH_OFFER_SESSION, &client_a), 0);
	assert_int_equal(put("b", 1, KITH_OFFER_SESSION, &client_b), 0);
	assert_int_equal(put("c", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(put("d", 1, KITH_OFFER_SESSION, &client_a), 0);
	kith_offers_session_over(offers, now, &client_a);
	assert_ids("b c");
	assert_int_equal(node->dropped_count, 2);
	kith_offers_session_over(offers, now, &client_a);
	assert_int_equal(node->dropped_count, 2);
	/* What finds no memory is withdrawn later. */
	node->drop_rc = KITH_ENOMEM;
	kith_offers_session_over(offers, now, &client_b);
	kith_offers_tick(offers, now);
	assert_ids("b c");
	node->drop_rc = 0;
	kith_offers_tick(offers, now);
	assert_ids("c");
	kith_offers_tick(offers, now);
	assert_int_equal(node->dropped_count, 3);
}

static void a_drain_is_of_one_or_of_all(void **state)
{
	(void)state;
	assert_int_equal(put("a", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(put("b", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_drain(offers, now, "x", true, ""), KITH_ENOTFOUND);
	assert_int_equal(kith_offers_drain(offers, now, "a", true, "one"), 0);
	assert_true(last_put()->maintenance);
	assert_string_equal(last_put()->id, "a");
	assert_string_equal(last_put()->note, "one");
	/* What is said of it anew does not end its drain. */
	assert_int_equal(put("a", 2, KITH_OFFER_REGISTERED, NULL), 0);
	assert_true(last_put()->maintenance);
	assert_int_equal(kith_offers_drain(offers, now, NULL, true, "all"), 0);
	assert_true(kith_offers_is_drained(offers));
	assert_string_equal(last_put()->id, "b");
	assert_string_equal(last_put()->note, "all");
	assert_int_equal(put("c", 1, KITH_OFFER_SESSION, &client_a), 0);
	assert_true(last_put()->maintenance);
	assert_int_equal(kith_offers_drain(offers, now, "b", false, ""), KITH_ESTATE);
	assert_int_equal(kith_offers_drain(offers, now, NULL, false, ""), 0);
	assert_int_equal(last_put()->maintenance, false);
	assert_null(last_put()->note);
	assert_false(kith_offers_find(offers, "a")->is_drained);
}

static void configure(const char *const *ids, uint32_t count, int rc)
{
	struct kith_definition all[4] = {0};
	uint32_t failed = 99;

	for (uint32_t i = 0; i < count; i++)
		all[i] = definition(ids[i], 7);
	assert_int_equal(kith_offers_configure(offers, now,
			(const struct kith_definition *[]){&all[0], &all[1], &all[2], &all[3]},
			count, &failed), rc);
	if (rc != 0)
		assert_int_equal(failed, 0);
}

static void the_configuration_is_all_or_nothing(void **state)
{
	static const char *const ab[] = {"a", "b"}, *const bc[] = {"b", "c"};

	(void)state;
	assert_int_equal(put("c", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(put("s", 1, KITH_OFFER_SESSION, &client_a), 0);
	configure(ab, 2, 0);
	assert_ids("a b c s");
	configure(bc, 2, 0);
	assert_ids("b c s");
	assert_int_equal(kith_offers_find(offers, "c")->origin, KITH_OFFER_CONFIGURED);
	assert_int_equal(kith_offers_find(offers, "c")->port, 7);
	node->put_rc = KITH_ERIGHT;
	node->put_rc_id = "a";
	configure(ab, 2, KITH_ERIGHT);
	/* c went to make room, and is back. */
	assert_string_equal(node->dropped[node->dropped_count - 1], "c");
	assert_ids("b c s");
	assert_int_equal(kith_offers_find(offers, "c")->port, 7);
	node->put_rc = 0;
	configure(NULL, 0, 0);
	assert_ids("s");
}

/* All that is said of it leaves no room for the reason: it is drained without one. */
static void a_reason_without_room_keeps_no_drain_back(void **state)
{
	(void)state;
	assert_int_equal(put("a", 1, KITH_OFFER_REGISTERED, NULL), 0);
	node->put_rc = KITH_ETOOBIG;
	node->put_rc_noted = true;
	assert_int_equal(kith_offers_drain(offers, now, "a", true, "new disk"), 0);
	assert_true(last_put()->maintenance);
	assert_null(last_put()->note);
	assert_string_equal(kith_offers_find(offers, "a")->reason, "new disk");
}

static void what_was_refused_changed_nothing(void **state)
{
	static const char *const ab[] = {"a", "b"};
	const struct kith_definition next[3] = {definition("b", 8), definition("x", 1), definition("y", 1)};
	uint32_t failed;

	(void)state;
	configure(ab, 2, 0);
	assert_int_equal(kith_offers_drain(offers, now, "a", true, "why"), 0);
	node->put_rc = KITH_ETOOBIG;
	node->put_rc_id = "y";
	assert_int_equal(kith_offers_configure(offers, now,
			(const struct kith_definition *[]){&next[0], &next[1], &next[2]},
			3, &failed), KITH_ETOOBIG);
	assert_int_equal(failed, 2);
	assert_ids("a b");
	assert_int_equal(kith_offers_find(offers, "b")->port, 7);
	assert_true(kith_offers_find(offers, "a")->is_drained);
	assert_string_equal(last_put()->id, "b");
	assert_int_equal(last_put()->port, 7);
	assert_string_equal(node->dropped[0], "a");
	assert_string_equal(node->dropped[1], "x");
}

static void only_a_new_entry_is_appended(void **state)
{
	struct kith_buf buf;

	(void)state;
	kith_buf_init(&buf, &kith_alloc_libc, KITH_OFFERS_ENTRY_MAX);
	assert_false(kith_offers_added_entry(offers, UINT64_MAX, &buf));
	assert_int_equal(put("b", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(put("a", 1, KITH_OFFER_REGISTERED, NULL), 0);
	assert_false(kith_offers_added_entry(offers, 0, &buf));
	assert_true(kith_offers_added_entry(offers, 1, &buf));
	keep();
	assert_int_equal(buf.len, entries[0].len);
	assert_memory_equal(buf.p, entries[0].p, buf.len);
	while (entry_count > 0)
		kith_buf_fini(&entries[--entry_count]);
	assert_int_equal(put("a", 2, KITH_OFFER_REGISTERED, NULL), 0);
	assert_false(kith_offers_added_entry(offers, 2, &buf));
	assert_int_equal(kith_offers_drop(offers, now, "b"), 0);
	assert_false(kith_offers_added_entry(offers, 3, &buf));
	kith_buf_fini(&buf);
}

static void what_is_for_good_outlives_a_restart(void **state)
{
	static const char *const ab[] = {"a", "b"};
	char about[KITH_SERVICE_ID_MAX + 1];
	uint64_t revision = kith_offers_revision(offers);

	(void)state;
	keep();
	assert_int_equal(entry_count, 0);
	configure(ab, 2, 0);
	assert_int_equal(put("s", 1, KITH_OFFER_SESSION, &client_a), 0);
	assert_int_equal(kith_offers_drain(offers, now, "s", true, ""), 0);
	assert_int_equal(kith_offers_revision(offers), revision + 4);
	assert_int_equal(put("r", 5, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_drain(offers, now, "r", true, "why"), 0);
	assert_int_equal(kith_offers_drain(offers, now, "b", true, "disk"), 0);
	assert_int_equal(kith_offers_revision(offers), revision + 7);
	assert_int_equal(put("r", 5, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_revision(offers), revision + 7);
	keep();
	assert_int_equal(entry_count, 4);

	restart();
	configure(ab, 1, 0); /* b is configured no longer, and so is not drained */
	for (uint32_t i = 0; i < entry_count; i++)
		assert_int_equal(restore(i, about), 0);
	assert_ids("a r s");
	assert_string_equal(node->dropped[node->dropped_count - 1], "b");
	assert_int_equal(kith_offers_find(offers, "r")->origin, KITH_OFFER_REGISTERED);
	assert_int_equal(kith_offers_find(offers, "r")->port, 5);
	assert_true(kith_offers_find(offers, "r")->is_drained);
	assert_string_equal(kith_offers_find(offers, "r")->reason, "why");
	assert_string_equal(about, "s");
	assert_false(kith_offers_find(offers, "a")->is_drained);
}

static void a_drained_host_is_drained_after_a_restart(void **state)
{
	static const char *const ab[] = {"a", "b"}, *const r[] = {"r"};
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	assert_int_equal(put("r", 5, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_drain(offers, now, NULL, true, "move"), 0);
	keep();
	assert_int_equal(entry_count, 2);
	restart();
	configure(ab, 2, 0);
	assert_int_equal(restore(0, about), 0);
	assert_true(kith_offers_is_drained(offers));
	assert_string_equal(about, "");
	assert_true(last_put()->maintenance);
	assert_string_equal(last_put()->note, "move");
	/* What was registered and is configured by now stays configured. */
	configure(r, 1, 0);
	assert_int_equal(restore(1, about), 0);
	assert_int_equal(kith_offers_find(offers, "r")->origin, KITH_OFFER_CONFIGURED);
	assert_int_equal(kith_offers_find(offers, "r")->port, 7);
}

static void what_is_no_entry_is_refused(void **state)
{
	static const char *const texts[] = {"", "\xC0", "\x81", "\xA1x", "\x81\xA4name\xA0",
					    "\x81\xA2id\xA1x\xC0", "\x81\xA6reason\xA2\x00y"};
	static const size_t lengths[] = {0, 1, 1, 2, 7, 7, 11};
	char about[KITH_SERVICE_ID_MAX + 1];

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		assert_int_equal(kith_offers_restore(offers, now,
						     (struct kith_bytes){(const uint8_t *)texts[i],
									 lengths[i]}, about),
				 KITH_EMALFORMED);
	assert_ids("");
	assert_int_equal(put("r", 5, KITH_OFFER_REGISTERED, NULL), 0);
	keep();
	restart();
	node->put_rc = KITH_ERIGHT;
	assert_int_equal(restore(0, about), 0);
	assert_string_equal(about, "r");
	assert_int_equal(kith_offers_find(offers, "r")->obstacle, KITH_ERIGHT);
}

/* --- checks ---------------------------------------------------------------------------------- */

static void the_worst_check_is_told(void **state)
{
	struct kith_definition d = checked("a", "x");

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(last_put()->health, KITH_SERVICE_CRITICAL);
	say(now, "x", KITH_SERVICE_PASSING);
	assert_int_equal(last_put()->health, KITH_SERVICE_PASSING);
	/* What its owner says of it counts as well. */
	d.health = KITH_SERVICE_WARNING;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(last_put()->health, KITH_SERVICE_WARNING);
	assert_int_equal(kith_offers_drop(offers, now, "a"), 0);
	assert_null(kith_checks_at(kith_offers_checks(offers), 0));
}

static void what_has_no_memory_is_told_later(void **state)
{
	const struct kith_definition d = checked("a", "x");
	uint32_t told;

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	node->put_rc = KITH_ENOMEM;
	say(now, "x", KITH_SERVICE_PASSING);
	node->put_rc = 0;
	kith_offers_tick(offers, now);
	assert_int_equal(last_put()->health, KITH_SERVICE_PASSING);
	told = node->put_count;
	kith_offers_tick(offers, now);
	assert_int_equal(node->put_count, told);
}

static void who_is_refused_has_its_old_checks(void **state)
{
	const struct kith_definition old = checked("a", "x"), new = checked("a", "y"), other = checked("b", "z");

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &old, KITH_OFFER_REGISTERED, NULL), 0);
	node->put_rc = KITH_ETOOBIG;
	assert_int_equal(kith_offers_put(offers, now, &new, KITH_OFFER_REGISTERED, NULL), KITH_ETOOBIG);
	assert_int_equal(kith_offers_put(offers, now, &other, KITH_OFFER_REGISTERED, NULL), KITH_ETOOBIG);
	assert_string_equal(kith_checks_at(kith_offers_checks(offers), 0)->check.id, "x");
	assert_null(kith_checks_at(kith_offers_checks(offers), 1));
}

static void the_dead_are_withdrawn(void **state)
{
	struct kith_definition d = checked("a", "x"), fixed = checked("b", "y");
	uint32_t failed;

	(void)state;
	d.deregister_after_ms = fixed.deregister_after_ms = 60000;
	assert_int_equal(kith_offers_configure(offers, now,
			(const struct kith_definition *[]){&fixed}, 1, &failed), 0);
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	say(now + 50 * KITH_SECOND, "x", KITH_SERVICE_PASSING);
	kith_offers_tick(offers, now + 100 * KITH_SECOND);
	assert_ids("a b");
	say(now + 100 * KITH_SECOND, "x", KITH_SERVICE_CRITICAL);
	assert_int_equal(kith_offers_deadline(offers), now + 160 * KITH_SECOND);
	say(now + 130 * KITH_SECOND, "x", KITH_SERVICE_CRITICAL); /* still */
	kith_offers_tick(offers, now + 160 * KITH_SECOND - 1);
	assert_ids("a b");
	kith_offers_tick(offers, now + 160 * KITH_SECOND);
	assert_ids("b"); /* what is configured stays */
}

static void only_the_asking_check_withdraws_its_service(void **state)
{
	struct kith_definition d = checked("a", "x");
	struct kith_check other = checked("a", "y").checks[0];

	(void)state;
	d.checks[0].interval_ms = 3600000;
	d.checks[0].deregister_after_ms = 60000;
	assert_int_equal(kith_definition_add_check(&d, &other), 0);
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	say(now, "x", KITH_SERVICE_PASSING);
	kith_offers_tick(offers, now + 100 * KITH_SECOND);
	assert_ids("a");
	say(now + 130 * KITH_SECOND, "x", KITH_SERVICE_CRITICAL); /* the verdict stays the same */
	assert_true(kith_offers_deadline(offers) <= now + 190 * KITH_SECOND);
	kith_offers_tick(offers, now + 190 * KITH_SECOND - 1);
	assert_ids("a");
	kith_offers_tick(offers, now + 190 * KITH_SECOND);
	assert_null(kith_offers_at(offers, 0));
}

static void checks_are_put_one_by_one(void **state)
{
	struct kith_definition d = definition("a", 1);
	struct kith_check check = checked("a", "x").checks[0];

	(void)state;
	assert_int_equal(kith_offers_put(offers, now, &d, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_check_put(offers, now, "b", &check), KITH_ENOTFOUND);
	assert_int_equal(kith_offers_check_put(offers, now, "a", &check), 0);
	assert_int_equal(last_put()->health, KITH_SERVICE_CRITICAL);
	assert_int_equal(kith_offers_check_drop(offers, now, "x"), 0);
	assert_int_equal(last_put()->health, KITH_SERVICE_PASSING);
	assert_int_equal(kith_offers_check_drop(offers, now, "x"), KITH_ENOTFOUND);
	/* One of the host counts for all that it offers. */
	assert_int_equal(kith_offers_check_put(offers, now, "", &check), 0);
	kith_offers_tick(offers, now);
	assert_int_equal(last_put()->health, KITH_SERVICE_CRITICAL);
	assert_int_equal(kith_offers_check_drop(offers, now, "x"), 0);
	kith_offers_tick(offers, now);
	assert_int_equal(last_put()->health, KITH_SERVICE_PASSING);
}

static void what_was_found_outlives_a_restart(void **state)
{
	const struct kith_definition a = checked("a", "x"), fixed = checked("b", "y");
	const struct kith_check host = checked("", "z").checks[0];
	char about[KITH_SERVICE_ID_MAX + 1];
	uint32_t failed;

	(void)state;
	assert_int_equal(kith_offers_configure(offers, now,
			(const struct kith_definition *[]){&fixed}, 1, &failed), 0);
	assert_int_equal(kith_offers_put(offers, now, &a, KITH_OFFER_REGISTERED, NULL), 0);
	assert_int_equal(kith_offers_check_put(offers, now, "", &host), 0);
	say(now, "x", KITH_SERVICE_PASSING);
	say(now, "y", KITH_SERVICE_WARNING);
	say(now, "z", KITH_SERVICE_PASSING);
	keep();
	assert_int_equal(entry_count, 3);
	restart();
	assert_int_equal(kith_offers_configure(offers, now,
			(const struct kith_definition *[]){&fixed}, 1, &failed), 0);
	for (uint32_t i = 0; i < entry_count; i++)
		assert_int_equal(restore(i, about), 0);
	assert_int_equal(kith_checks_find(kith_offers_checks(offers), "x")->health, KITH_SERVICE_PASSING);
	assert_int_equal(kith_checks_find(kith_offers_checks(offers), "y")->health, KITH_SERVICE_WARNING);
	assert_int_equal(kith_checks_find(kith_offers_checks(offers), "z")->health, KITH_SERVICE_PASSING);
	kith_offers_tick(offers, now);
	assert_string_equal(last_put()->id, "b");
	assert_int_equal(last_put()->health, KITH_SERVICE_WARNING);
}

/* Whatever allocation fails, what was there stays, and nothing is lost. */
static void without_memory_nothing_changes(void **state)
{
	struct alloc_fail f;
	struct kith_alloc alloc;
	const struct kith_definition d = definition("a", 1), more[2] = {definition("b", 2), definition("c", 3)};
	struct kith_offers *o;
	uint32_t failed, at = 0;
	int rc;

	(void)state;
	alloc_fail_init(&f);
	alloc = alloc_fail_hook(&f);
	o = kith_offers_new(node, &alloc);
	assert_non_null(o);
	do {
		alloc_fail_next(&f, ++at, false);
		rc = kith_offers_put(o, now, &d, KITH_OFFER_REGISTERED, NULL);
		assert_true(rc == 0 || rc == KITH_ENOMEM);
	} while (rc == KITH_ENOMEM);
	assert_true(at > 1);
	at = 0;
	do {
		node->put_count = 0;
		alloc_fail_next(&f, ++at, false);
		rc = kith_offers_configure(o, now,
				(const struct kith_definition *[]){&more[0], &more[1]},
				2, &failed);
		alloc_fail_next(&f, 0, false);
		assert_non_null(kith_offers_find(o, "a"));
		assert_int_equal(kith_offers_find(o, "b") != NULL, rc == 0);
	} while (rc == KITH_ENOMEM);
	kith_offers_free(&o);
	assert_int_equal(f.blocks, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(offers_are_told_and_found),
		TEST(what_the_node_refuses_is_not_there),
		TEST(a_refusal_leaves_the_checks_as_they_are),
		TEST(a_session_takes_its_own_along),
		TEST(a_drain_is_of_one_or_of_all),
		TEST(the_configuration_is_all_or_nothing),
		TEST(a_reason_without_room_keeps_no_drain_back),
		TEST(what_was_refused_changed_nothing),
		TEST(what_is_for_good_outlives_a_restart),
		TEST(only_a_new_entry_is_appended),
		TEST(a_drained_host_is_drained_after_a_restart),
		TEST(what_is_no_entry_is_refused),
		TEST(the_worst_check_is_told),
		TEST(what_has_no_memory_is_told_later),
		TEST(who_is_refused_has_its_old_checks),
		TEST(the_dead_are_withdrawn),
		TEST(only_the_asking_check_withdraws_its_service),
		TEST(checks_are_put_one_by_one),
		TEST(what_was_found_outlives_a_restart),
		TEST(without_memory_nothing_changes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
