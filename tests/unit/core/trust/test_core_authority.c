/* SPDX-License-Identifier: ISC */
/* What an authority that is vouched for can make of its rights beyond them, and what is left of what it
 * said when it has them no longer. */
#include "core/trust/trust.h"
#include "unit/core/core_office.h"

/* Who joins later hears the narrower scope first, and refuses what went beyond it. */
static void what_it_may_say_no_longer_goes(void **state)
{
	uint8_t digests[2][16];
	struct kith_vouching narrow;
	struct office root, a, b;
	struct person x;
	struct fix f;
	int i;

	(void)state;
	for (i = 0; i < 2; i++) {
		fix_setup(&f);
		root_of(&f, &root);
		office_init(&a, 1);
		office_init(&b, 2);
		narrow = scope_of(&a, "*");
		narrow.flags = 0;
		person_init(&f, &x, 1);
		if (i == 0)
			assert_int_equal(vouch(&f, &root, &a, "*"), 0);
		else
			assert_int_equal(vouch_as(&f, &root, &narrow, 9), 0);
		assert_int_equal(vouch(&f, &a, &b, "*"), i == 0 ? 0 : KITH_ECERT);
		assert_int_equal(expel(&f, &a, &x), i == 0 ? 0 : KITH_ECERT);
		assert_int_equal(expel(&f, &b, &x), i == 0 ? 0 : KITH_ECERT);
		assert_int_equal(vouch_as(&f, &root, &narrow, 9), 0);
		fix_run(&f, KITH_SECOND);
		kith_words_digest(f.n, digests[i]);
		fix_check(&f);
		fix_end(&f);
	}
	assert_memory_equal(digests[0], digests[1], sizeof(digests[0]));
}

/* The same when its time is over. */
static void nor_does_it_outlast_its_authority(void **state)
{
	struct kith_vouching brief;
	struct office root, a;
	struct person x;
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	person_init(&f, &x, 1);
	brief = scope_of(&a, "*");
	brief.until = FIX_UNIX_S + 60;
	assert_int_equal(vouch_as(&f, &root, &brief, 0), 0);
	assert_int_equal(expel(&f, &a, &x), 0);
	assert_int_equal(f.n->words->count, 2);
	fix_run(&f, (KITH_RECORD_SLACK_S + 300) * KITH_SECOND);
	assert_int_equal(f.n->words->count, 0);
	fix_end(&f);
}

/* It lets one key after the other vouch for a short while, for others who are to last. */
static void it_can_not_fill_our_memory(void **state)
{
	struct office root, a, child, leaf;
	struct kith_vouching v;
	struct fix f;
	uint8_t i, k;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	assert_int_equal(vouch(&f, &root, &a, "*"), 0);
	for (i = 0; i < 20; i++) {
		office_init(&child, (uint8_t)(10 + i));
		v = scope_of(&child, "*");
		v.until = FIX_UNIX_S + 170u * i + 60 - KITH_RECORD_SLACK_S;
		assert_int_equal(vouch_as(&f, &a, &v, 0), 0);
		for (k = 0; k < 10; k++) {
			const uint8_t seed[KITH_KEY_LEN] = {i, k, 0xa2};

			office_of_seed(&leaf, seed);
			assert_int_equal(vouch(&f, &child, &leaf, "*"), 0);
		}
		fix_run(&f, 170 * KITH_SECOND);
	}
	assert_in_range(f.n->words->count, 1, 1 + 2 * KITH_TRUSTED_BRANCH);
	fix_check(&f);
	fix_end(&f);
}

/* Who kept the former word tells it when the later one is over. */
static void it_does_not_get_back_what_was_taken(void **state)
{
	struct kith_vouching wide, narrow;
	struct office root, a;
	uint8_t digests[2][16];
	struct fix f;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	wide = scope_of(&a, "*");
	narrow = scope_of(&a, "x*");
	narrow.until = FIX_UNIX_S + 60;
	assert_int_equal(vouch_as(&f, &root, &wide, 0), 0);
	assert_int_equal(vouch_as(&f, &root, &narrow, 9), 0);
	fix_run(&f, (KITH_RECORD_SLACK_S + 300) * KITH_SECOND);
	kith_words_digest(f.n, digests[0]);
	assert_int_equal(vouch_as(&f, &root, &wide, 0), 0);
	kith_words_digest(f.n, digests[1]);
	assert_memory_equal(digests[0], digests[1], sizeof(digests[0]));
	fix_end(&f);
}

/* Somebody retires, without any effect, whom others have retired. */
static void it_can_not_put_off_what_others_said(void **state)
{
	struct office root, a, heir, foe, other;
	struct person below;
	struct fix f;
	uint8_t i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&heir, 2);
	office_init(&foe, 3);
	assert_int_equal(vouch(&f, &root, &a, "*"), 0);
	assert_int_equal(vouch(&f, &root, &foe, "*"), 0);
	assert_non_null(admits(&f, &a, &below, 1, "below"));
	assert_int_equal(retire_now(&f, &root, &a, &heir), 0);
	for (i = 0; i < 4; i++) {
		fix_run(&f, KITH_HEIR_WAIT / 2);
		office_init(&other, (uint8_t)(10 + i));
		assert_int_equal(retire_now(&f, &foe, &a, &other), 0);
	}
	assert_null(person_peer(&f, &below));
	fix_check(&f);
	fix_end(&f);
}

/* It retires one after the other of its own, each with an heir. */
static void nor_does_it_by_what_it_says_of_its_own(void **state)
{
	struct office root, a, heir, foe, child;
	struct person below;
	struct fix f;
	uint8_t i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&a, 1);
	office_init(&heir, 2);
	office_init(&foe, 3);
	assert_int_equal(vouch(&f, &root, &a, "*"), 0);
	assert_int_equal(vouch(&f, &root, &foe, "*"), 0);
	assert_non_null(admits(&f, &a, &below, 1, "below"));
	assert_int_equal(retire_now(&f, &root, &a, &heir), 0);
	fix_run(&f, KITH_HEIR_WAIT / 2);
	assert_non_null(person_peer(&f, &below));
	for (i = 0; i < 4; i++) {
		office_init(&child, (uint8_t)(10 + i));
		assert_int_equal(vouch(&f, &foe, &child, "*"), 0);
		assert_int_equal(retire_now(&f, &foe, &child, &heir), 0);
		fix_run(&f, KITH_HEIR_WAIT / 2);
	}
	assert_null(person_peer(&f, &below));
	fix_check(&f);
	fix_end(&f);
}

/* The heir vouches for all whom the one before it vouched for, and they have room below it. */
static void an_heir_has_room_for_all(void **state)
{
	struct office root, site, heir, ticket[KITH_TRUSTED_BRANCH - 1];
	struct person x[KITH_TRUSTED_BRANCH - 1];
	struct fix f;
	uint8_t i;

	(void)state;
	fix_setup(&f);
	root_of(&f, &root);
	office_init(&site, 1);
	office_init(&heir, 2);
	assert_int_equal(vouch(&f, &root, &site, "a-*"), 0);
	for (i = 0; i < KITH_TRUSTED_BRANCH - 1; i++) {
		office_init(&ticket[i], (uint8_t)(10 + i));
		assert_int_equal(vouch(&f, &site, &ticket[i], "*"), 0);
		assert_non_null(admits(&f, &ticket[i], &x[i], 1 + i, "a-1"));
	}
	assert_int_equal(vouch(&f, &root, &heir, "*"), 0);
	assert_int_equal(vouch(&f, &heir, &site, "a-*"), 0);
	for (i = 0; i < KITH_TRUSTED_BRANCH; i++) {
		struct office own;

		office_init(&own, (uint8_t)(100 + i));
		assert_int_equal(vouch(&f, &heir, &own, "*"), 0);
	}
	assert_int_equal(retire(&f, &root, &root, &heir), 0);
	for (i = 0; i < KITH_TRUSTED_BRANCH - 1; i++)
		assert_non_null(person_peer(&f, &x[i]));
	fix_check(&f);
	fix_end(&f);
}

/* Of two that are configured one has its key stolen: what the other admitted stays. */
static void a_configured_one_leaves_room_for_another(void **state)
{
	struct office root, other, site, ticket, child;
	struct person x;
	struct fix f;
	uint8_t i;

	(void)state;
	fix_init(&f);
	office_init(&other, 1);
	memcpy(f.config.authorities[f.config.authority_count++], other.key, KITH_KEY_LEN);
	fix_start(&f);
	root_of(&f, &root);
	office_init(&site, 2);
	office_init(&ticket, 3);
	assert_int_equal(vouch(&f, &other, &site, "a-*"), 0);
	assert_int_equal(vouch(&f, &site, &ticket, "*"), 0);
	assert_non_null(admits(&f, &ticket, &x, 1, "a-1"));
	for (i = 0; i < KITH_TRUSTED_MAX; i++) {
		const uint8_t seed[KITH_KEY_LEN] = {i, 0xa1};

		office_of_seed(&child, seed);
		(void)vouch(&f, &root, &child, "b-*");
	}
	office_init(&child, 4);
	assert_int_equal(vouch(&f, &other, &child, "*"), 0);
	assert_int_equal(retire(&f, &root, &root, NULL), 0);
	assert_non_null(person_peer(&f, &x));
	fix_check(&f);
	fix_end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_it_may_say_no_longer_goes),
		cmocka_unit_test(nor_does_it_outlast_its_authority),
		cmocka_unit_test(it_can_not_fill_our_memory),
		cmocka_unit_test(it_does_not_get_back_what_was_taken),
		cmocka_unit_test(it_can_not_put_off_what_others_said),
		cmocka_unit_test(nor_does_it_by_what_it_says_of_its_own),
		cmocka_unit_test(an_heir_has_room_for_all),
		cmocka_unit_test(a_configured_one_leaves_room_for_another),
	};

	return cmocka_run_group_tests_name("core/authority", tests, NULL, NULL);
}
