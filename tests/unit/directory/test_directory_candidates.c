/* SPDX-License-Identifier: ISC */
/*
 * Property: after any changes to a real node, a pick from kithd's memo equals a fresh one, and that
 * of an embedded member. KITH_SEED repeats one run. test_query_feed.c compares libkith-client.
 */
#include "unit/directory/churn_fixture.h"

#include "agent/pick.h"
#include "base/rendezvous.h"
#include "directory/directory_in.h"
#include "directory/memo.h"

enum { SEEDS = 3, STEPS = 500, ASKED = 6, TARGET_BYTES = 128 };

static const char *const services[] = {"web", "web", "Web", "db"};

static struct kith_http_call *pick(const char *target)
{
	struct kith_http_call *c = churn_ask(&w, target, NULL);

	kith_buf_add(&c->body, "", 1);
	assert_int_equal(c->status, 200);
	return c;
}

static void compare_with_fresh_picks(void)
{
	/* No memo may keep the result of the last filter. */
	static const char *const filters[] = {
		"", "", "&filter=tag=x", "&filter=tag=X", "&filter=zone=east", "&filter=epoch=1"};
	char targets[ASKED][TARGET_BYTES];
	struct kith_http_call *kept[ASKED];

	for (int i = 0; i < ASKED; i++) {
		const char *service = ANY(services), *filter = ANY(filters);

		snprintf(targets[i], TARGET_BYTES, "/kith/v1/pick/%s?key=k%u&count=16%s", service,
			 below(100), filter);
		kept[i] = pick(targets[i]);
		kith_http_close(&kept[i]);
	}
	change_something();
	for (int i = 0; i < ASKED; i++)
		kept[i] = pick(targets[i]);
	for (int i = 0; i < ASKED; i++) {
		struct kith_http_call *fresh;

		kith_memos_drop_all(&w.directory);
		fresh = pick(targets[i]);
		assert_string_equal((const char *)kept[i]->body.p, (const char *)fresh->body.p);
		kith_http_close(&kept[i]);
		kith_http_close(&fresh);
	}
}

static void kept_picks_equal_fresh_ones(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		printf("# KITH_SEED=%" PRIu64 "\n", cluster_seed(seed));
		kith_rng_init_u64(&rng, cluster_seed(seed));
		open_world(PEOPLE);
		for (uint32_t step = 0; step < STEPS; step++)
			compare_with_fresh_picks();
		close_world();
	}
}

/* Returns the number of picked instances. */
static int compare_with_the_agent(struct kith_pick_cache *agent)
{
	const uint32_t most = 1 + below(KITH_PICKED_MAX);
	const char *service = ANY(services), *at;
	struct kith_service picked[KITH_PICKED_MAX];
	char key[16], text[TARGET_BYTES];
	struct kith_http_call *c;
	int count;

	snprintf(key, sizeof(key), "k%u", below(1000));
	snprintf(text, sizeof(text), "/kith/v1/pick/%s?key=%s&count=%u", service, key, most);
	c = pick(text);
	at = (const char *)c->body.p;
	count = kith_pick_cache_pick(agent, w.fix.n, service, kith_bytes_of(key), picked, most);
	for (const struct kith_service *s = picked; s < picked + count; s++) {
		snprintf(text, sizeof(text), "\"id\":\"%.*s\",\"node\":\"%s\"", (int)s->id.len,
			 (const char *)s->id.p, s->node);
		at = strstr(at, "\"id\":");
		if (at == NULL || strncmp(at++, text, strlen(text)) != 0)
			fail_msg("the agent picks %s, and kithd:\n%s", text, c->body.p);
	}
	assert_null(strstr(at, "\"id\":"));
	kith_http_close(&c);
	return count;
}

/* The agent has neither kithd's settings nor its breakers. */
static void picks_equal_those_of_the_agent(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct kith_pick_cache *agent = kith_pick_cache_new();
		int picked = 0;

		printf("# KITH_SEED=%" PRIu64 "\n", cluster_seed(seed));
		kith_rng_init_u64(&rng, cluster_seed(seed));
		open_world(PEOPLE);
		for (uint32_t step = 0; step < STEPS; step++) {
			struct person *p = &w.people[below(PEOPLE)];

			if (below(6) == 0 || person_peer(&w.fix, p) == NULL)
				change_member(p);
			else if (below(10) == 0)
				change_status(person_peer(&w.fix, p));
			else
				change_service(p);
			churn_turn(&w, KITH_SECOND);
			for (int i = 0; i < ASKED; i++)
				picked += compare_with_the_agent(agent);
		}
		assert_true(picked > STEPS);
		kith_pick_cache_free(&agent);
		close_world();
	}
}

static void a_repeated_pick_selects_nothing(void **state)
{
	const struct kith_bytes web = kith_bytes_of("web");
	struct kith_http_call *c;

	(void)state;
	open_world(1);
	churn_offer(&w, w.people, (struct kith_service_body){.name = web, .id = web, .port = 80});
	for (int i = 0; i < 2; i++) {
		struct kith_name_group *g;

		c = pick("/kith/v1/pick/web?key=k");
		kith_http_close(&c);
		g = kith_directory_offers(&w.directory, web).group;
		assert_int_equal(g->asked_ages > 0, i == 0); /* each selection sets it */
		g->asked_ages = 0;
	}
	close_world();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kept_picks_equal_fresh_ones),
		cmocka_unit_test(picks_equal_those_of_the_agent),
		cmocka_unit_test(a_repeated_pick_selects_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
