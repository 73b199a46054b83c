/* SPDX-License-Identifier: ISC */
/* Measures the processor time of an embedded pick among 2,000 instances on 200 hosts. */
#include "support/churn_world.h"

#include "agent/pick.h"
#include "base/bytes.h"
#include <stdio.h>
#include <time.h>

enum { HOSTS = 200, INSTANCES = 2000, ROUNDS = 200 };

static struct churn_world w;

static void offer(const char *name, unsigned number, uint16_t port)
{
	struct kith_service_body body = {.name = kith_bytes_of(name), .port = port};
	char id[32];

	snprintf(id, sizeof id, "%s-%u", name, number);
	body.id = kith_bytes_of(id);
	churn_offer(&w, &w.people[number % HOSTS], body);
	fix_forget(&w.fix);
}

/* Each round changes an instance of a service, and then picks so many times from "web". */
static void measure(struct kith_pick_cache *cache, const char *changed, unsigned picks)
{
	struct kith_service picked;
	clock_t spent = 0;

	for (unsigned round = 0; round < ROUNDS; round++) {
		offer(changed, round, 81);
		spent -= clock();
		for (unsigned i = round * picks; i < (round + 1) * picks; i++) {
			const struct kith_bytes key = {(const uint8_t *)&i, sizeof i};

			assert_int_equal(
				kith_pick_cache_pick(cache, w.fix.n, "web", key, &picked, 1), 1);
		}
		spent += clock();
	}
	printf("%s changes every %u picks: %.1f us a pick\n", changed, picks,
	       (double)spent / ROUNDS / picks);
}

/* The first picks of many services, in a catalogue that has grown to 10,000 instances. */
static void measure_names(void)
{
	enum { NAMES = 500, MORE_INSTANCES = 8000 };
	struct kith_pick_cache *cache = kith_pick_cache_new();
	struct kith_service picked;
	char name[16];
	clock_t began;

	for (unsigned i = 0; i < MORE_INSTANCES; i++) {
		snprintf(name, sizeof name, "s%u", i % (2 * NAMES));
		offer(name, i, 80);
	}
	began = clock();
	for (unsigned i = 0; i < NAMES; i++) {
		snprintf(name, sizeof name, "s%u", i);
		assert_int_equal(
			kith_pick_cache_pick(cache, w.fix.n, name, kith_bytes_of("k"), &picked, 1),
			1);
	}
	printf("%d new names: %.1f ms in all\n", NAMES, (double)(clock() - began) / 1000);
	kith_pick_cache_free(&cache);
}

int main(void)
{
	struct kith_pick_cache *cache = kith_pick_cache_new();

	churn_open(&w, HOSTS);
	for (unsigned i = 0; i < INSTANCES; i++)
		offer("web", i, 80);
	measure(cache, "web", 1);
	measure(cache, "db", 1);
	measure(cache, "db", 1000);
	kith_pick_cache_free(&cache);
	measure_names();
	churn_close(&w);
	return 0;
}
