/* SPDX-License-Identifier: ISC */
#include "base/rendezvous.h"
#include "base/rng.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

enum { INSTANCES = 5, KEYS = 20000 };
static const uint16_t weights[INSTANCES] = {1, 1, 2, 4, 0};

static struct kith_bytes bytes_of(const char *text)
{
	return (struct kith_bytes){(const uint8_t *)text, strlen(text)};
}

/* A pick among one instance skips nothing. */
static uint64_t cost_of(struct kith_bytes key, const struct kith_mid *owner, struct kith_bytes id,
			uint16_t weight)
{
	const struct kith_rendezvous_candidate only = {kith_rendezvous_instance(owner, id), 0, weight,
						       0};
	struct kith_rendezvous best;

	assert_int_equal(kith_rendezvous_pick(kith_rendezvous_key(key), &only, 1, &best, 1), 1);
	return best.cost;
}

/* Who has key number `key` when `gone` is not there; the next one in *second. */
static uint32_t owner_of(int key, uint32_t gone, uint32_t *second)
{
	struct kith_rendezvous best[2];
	uint32_t count = 0;
	char text[24];

	snprintf(text, sizeof(text), "user:%d", key);
	for (uint32_t i = 0; i < INSTANCES; i++) {
		const struct kith_mid owner = {{(uint8_t)i}};
		const uint64_t cost =
			cost_of(bytes_of(text), &owner, bytes_of("web"), weights[i]);

		if (i != gone)
			kith_rendezvous_add(best, &count, 2, cost, i);
	}
	assert_int_equal(count, 2);
	*second = best[1].place;
	return best[0].place;
}

static void shares_follow_weights(void **state)
{
	uint32_t shares[INSTANCES] = {0}, second;

	(void)state;
	for (int key = 0; key < KEYS; key++)
		shares[owner_of(key, INSTANCES, &second)]++;
	/* Five standard deviations of the largest share. */
	for (uint32_t i = 0; i < INSTANCES; i++)
		assert_in_range(shares[i] + 353, KEYS * weights[i] / 8, KEYS * weights[i] / 8 + 706);
	assert_int_equal(shares[4], 0);
}

static void what_is_gone_moves_only_its_keys(void **state)
{
	(void)state;
	for (uint32_t gone = 0; gone < INSTANCES; gone++)
		for (int key = 0; key < KEYS / 10; key++) {
			uint32_t second, none;
			const uint32_t before = owner_of(key, INSTANCES, &second);

			assert_int_equal(owner_of(key, gone, &none), before == gone ? second : before);
		}
}

/* Other machines and later versions have to agree with these. */
static void costs_are_the_same_everywhere(void **state)
{
	const struct kith_mid owner = {{1, 2, 3}};

	(void)state;
	assert_int_equal(cost_of(bytes_of("a"), &owner, bytes_of("web"), 1), 6809836701351936);
	assert_int_equal(cost_of(bytes_of("a"), &owner, bytes_of("web"), 3), 2269945567117312);
	assert_int_equal(cost_of(bytes_of(""), &owner, bytes_of(""), 0),
			 ((uint64_t)1 << 63) + 2834125368066048);
}

static void the_cheapest_are_kept_in_order(void **state)
{
	static const uint64_t costs[] = {5, 3, 9, 3, 1, 7};
	struct kith_rendezvous best[3];
	uint32_t count = 0;

	(void)state;
	for (uint32_t i = 0; i < 6; i++)
		kith_rendezvous_add(best, &count, 3, costs[i], i);
	assert_int_equal(count, 3);
	assert_int_equal(best[0].place, 4);
	assert_int_equal(best[1].place, 1);
	assert_int_equal(best[2].place, 3);
	count = 0;
	kith_rendezvous_add(best, &count, 0, 1, 0);
	assert_int_equal(count, 0);
}

static void the_quick_pick_equals_the_plain_one(void **state)
{
	static const uint32_t ranges[] = {1, 2, 10, 65536};
	struct kith_rng rng;

	(void)state;
	kith_rng_init(&rng, (const uint8_t[16]){7});
	for (uint32_t round = 0; round < 4000; round++) {
		const uint32_t count = kith_rng_below(&rng, 200), most = 1 + kith_rng_below(&rng, 16);
		const struct kith_bytes key = {(const uint8_t *)&round, sizeof(round)};
		struct kith_rendezvous plain[KITH_PICKED_MAX], quick[KITH_PICKED_MAX];
		struct kith_rendezvous_candidate all[200];
		uint32_t found = 0;

		for (uint32_t i = 0; i < count; i++) {
			const struct kith_mid owner = {{(uint8_t)kith_rng_below(&rng, 256)}}; /* ties too */
			const uint16_t weight = (uint16_t)kith_rng_below(&rng, ranges[round % 4]);

			all[i] = (struct kith_rendezvous_candidate){kith_rendezvous_instance(&owner, key),
								    i, weight, 0};
			kith_rendezvous_add(plain, &found, most,
					    cost_of(key, &owner, key, weight), i);
		}
		assert_int_equal(kith_rendezvous_pick(kith_rendezvous_key(key), all, count, quick, most),
				 found);
		for (uint32_t i = 0; i < found; i++)
			assert_int_equal(quick[i].place, plain[i].place);
	}
}

static void a_warm_up_lowers_the_share_of_the_keys(void **)
{
	struct kith_rendezvous_candidate all[3];
	uint32_t keys[3] = {};

	for (uint8_t i = 0; i < 3; i++)
		all[i] = (struct kith_rendezvous_candidate){
			kith_rendezvous_instance(&(struct kith_mid){{i}}, bytes_of("web")), i, 1,
			i == 2 ? 10 : 0};
	for (uint32_t key = 0; key < 21000; key++) {
		const struct kith_bytes bytes = {(const uint8_t *)&key, sizeof(key)};
		struct kith_rendezvous best;

		assert_int_equal(kith_rendezvous_pick(kith_rendezvous_key(bytes), all, 3, &best, 1), 1);
		keys[best.place]++;
	}
	assert_in_range(keys[2], 850, 1150); /* 1 in 21, within five standard deviations */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(shares_follow_weights),
		cmocka_unit_test(what_is_gone_moves_only_its_keys),
		cmocka_unit_test(costs_are_the_same_everywhere),
		cmocka_unit_test(the_cheapest_are_kept_in_order),
		cmocka_unit_test(the_quick_pick_equals_the_plain_one),
		cmocka_unit_test(a_warm_up_lowers_the_share_of_the_keys),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
