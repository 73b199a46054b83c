/* SPDX-License-Identifier: ISC */
/*
 * Property: after any changes to a real node, each of many sieves finds the entries that a plain
 * walk finds, also after failed allocations. KITH_SEED repeats one run. The other tests cover the
 * work and the memory.
 */
#include "unit/directory/churn_fixture.h"

#include "codec/digest.h"
#include "directory/tally.h"

enum { SEEDS = 3, STEPS = 600, FILTERS = 90, ASKED = 12, HOSTS = 40, PER_HOST = 5, MANY = 1000 };

static struct kith_directory *const d = &w.directory;
static uint32_t judged;

/* Each filter keeps its own share of the entries, and any of these fields can change its result. */
static bool keeps(void *filter, const struct kith_member *m, const struct kith_offer *o)
{
	const uint32_t number = *(const uint32_t *)filter;
	uint64_t digest = kith_digest_text((uint64_t)number << 8 | m->status, m->name);

	judged++;
	if (o != NULL)
		digest = kith_digest_bytes(digest + o->service.port, o->service.id);
	return kith_rng_mix(digest) % (1 + number % 20) == 0;
}

static struct kith_sieve open_sieve(uint32_t *filter)
{
	struct kith_sieve s = {.directory = d, .keeps = keeps, .ctx = filter};

	kith_sieve_open(&s, (struct kith_bytes){(const uint8_t *)filter, sizeof(*filter)},
			KITH_SIEVE_SPAN_MIN, w.t.now);
	return s;
}

static bool keeps_offer(uint32_t filter, uint32_t rank)
{
	const struct kith_offer *o = kith_directory_offer(d, rank);

	return keeps(&filter, o->member, o);
}

static void compare_offers(uint32_t filter)
{
	const struct kith_sieve s = open_sieve(&filter);
	const uint32_t end = below(2) ? d->offer_count : below(d->offer_count + 1);

	for (uint32_t i = below(2) ? 0 : below(end + 1); i < end; i++) {
		const uint32_t found = kith_sieve_offer(&s, i, end);

		while (i < end && !keeps_offer(filter, i))
			i++;
		assert_int_equal(found, i);
	}
}

static void compare_members(uint32_t filter)
{
	const struct kith_sieve s = open_sieve(&filter);

	for (uint32_t i = 0; i < d->member_count; i++) {
		const uint32_t found = kith_sieve_member(&s, i);

		while (i < d->member_count && !keeps(&filter, kith_directory_by_name(d, i), NULL))
			i++;
		assert_int_equal(found, i);
	}
}

static void compare_tally(uint32_t filter)
{
	const struct kith_sieve s = open_sieve(&filter);
	struct kith_ranked *plain = NULL;

	assert_true(kith_sieve_tally(&s, NULL));
	for (uint32_t i = 0; i < d->offer_count; i++)
		if (keeps_offer(filter, i))
			assert_true(kith_tally_add(&plain, d->alloc,
						   &kith_directory_offer(d, i)->service) >= 0);
	assert_int_equal(kith_tally_bytes(s.slot->tally), kith_tally_bytes(plain));
	for (uint32_t i = 0; i < kith_ranked_count(plain); i++)
		assert_int_equal(kith_tally_at(s.slot->tally, i)->uses,
				 kith_tally_at(plain, i)->uses);
	kith_tally_free(&plain, d->alloc);
}

static void walk_without_memory(uint32_t filter)
{
	struct kith_ranked *own = NULL;
	struct kith_sieve s;

	until_failure = 1 + below(4);
	s = open_sieve(&filter);
	if (filter % 3 != 0)
		(void)kith_sieve_offer(&s, kith_sieve_member(&s, 0), d->offer_count);
	else if (!kith_sieve_tally(&s, &own))
		kith_sieve_discard(&s);
	until_failure = 0;
	kith_tally_free(&own, d->alloc);
}

static void run_seed(uint64_t seed)
{
	printf("# KITH_SEED=%" PRIu64 "\n", seed);
	kith_rng_init_u64(&rng, seed);
	open_world(PEOPLE);
	for (uint32_t step = 0; step < STEPS; step++) {
		for (uint32_t left = 1 + below(3); left > 0; left--)
			change_something();
		churn_turn(&w, KITH_SECOND);
		assert_int_equal(kith_directory_follow(d, w.t.now), 0);
		walk_without_memory(below(FILTERS));
		for (int i = 0; i < ASKED; i++) {
			const uint32_t filter = below(FILTERS);

			(filter % 3 == 0 ? compare_tally : compare_offers)(filter);
			compare_members(filter);
		}
		/* Changes must not use up numbers. */
		assert_in_range(d->sieves.offers.highest, 0, PEOPLE * 5);
		assert_in_range(d->sieves.members.highest, 0, PEOPLE + 1);
	}
	close_world();
}

static void sieves_find_what_a_plain_walk_finds(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_seed(cluster_seed(seed));
}

/* --- work and memory --- */

static void offer(uint32_t number, uint16_t port)
{
	char id[16];

	snprintf(id, sizeof(id), "i%u", number);
	churn_offer(&w, &w.people[number % HOSTS],
		    (struct kith_service_body){
			    .name = kith_bytes_of("web"), .id = kith_bytes_of(id), .port = port});
	churn_turn(&w, 0);
}

static void fill(void)
{
	open_world(HOSTS);
	for (uint32_t i = 0; i < HOSTS * PER_HOST; i++)
		offer(i, 80);
}

/* Returns whether the filter has a slot. */
static bool walk(uint32_t filter)
{
	const struct kith_sieve s = open_sieve(&filter);

	for (uint32_t i = 0; (i = kith_sieve_offer(&s, i, d->offer_count)) < d->offer_count;)
		i++;
	return s.slot != NULL;
}

static void each_of_many_filters_judges_only_the_change(void **state)
{
	(void)state;
	fill();
	for (uint32_t filter = 0; filter < MANY; filter++)
		assert_true(walk(filter));
	offer(7, 81);
	judged = 0;
	for (uint32_t filter = 0; filter < MANY; filter++)
		assert_true(walk(filter));
	assert_int_equal(judged, MANY);
	close_world();
}

static void memory_follows_the_filters_in_use(void **state)
{
	uint32_t count = 0;
	size_t one_bytes;

	(void)state;
	fill();
	assert_true(walk(count++));
	one_bytes = d->sieves.bytes;
	while (walk(count))
		assert_int_equal(d->sieves.bytes, ++count * one_bytes);
	assert_in_range(d->sieves.bytes, KITH_SIEVES_BYTES,
			KITH_SIEVES_BYTES + 2 * HOSTS * PER_HOST * KITH_SIEVES_ENTRY_BYTES);
	assert_true(walk(0)); /* new filters displace none that is in use */
	churn_turn(&w, 61 * KITH_SECOND);
	for (uint32_t i = 0; i < 3; i++)
		assert_true(walk(count + i));
	kith_sieves_expire(d, w.t.now + 899 * KITH_SECOND);
	assert_int_equal(d->sieves.bytes, 3 * one_bytes);
	kith_sieves_expire(d, w.t.now + 900 * KITH_SECOND);
	assert_int_equal(d->sieves.bytes, 0);
	assert_null(d->sieves.offers.all);
	close_world();
}

static void slots_that_grow_stay_within_a_bound(void **state)
{
	uint32_t count = 0, kept = 0;
	size_t full_bytes;

	(void)state;
	fill();
	while (open_sieve(&count).slot != NULL)
		count++;
	full_bytes = d->sieves.bytes;
	for (uint32_t filter = 0; filter < count; filter++) {
		const struct kith_sieve s = open_sieve(&filter);

		if (s.slot != NULL)
			kept += kith_sieve_tally(&s, NULL);
		assert_in_range(d->sieves.bytes, full_bytes, full_bytes / 2 * 3 + 1024);
	}
	assert_in_range(kept, count / 2, count - 1);
	close_world();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sieves_find_what_a_plain_walk_finds),
		cmocka_unit_test(each_of_many_filters_judges_only_the_change),
		cmocka_unit_test(memory_follows_the_filters_in_use),
		cmocka_unit_test(slots_that_grow_stay_within_a_bound),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
