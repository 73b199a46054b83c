/* SPDX-License-Identifier: ISC */
/*
 * Property: after any changes to a real node, DNS queries at every step of a walk change nothing in
 * the walk's answer, and get their usual answers. KITH_SEED repeats one run.
 */
#include "unit/directory/churn_fixture.h"

#include "directory/memo.h"
#include "directory/pause.h"

enum { SEEDS = 3, STEPS = 400, ASKED = 4, TEXT_BYTES = 8192, HOSTS = 4 * KITH_PAUSE_STEPS };

static const char *const targets[] = {
	"/kith/v1/members",
	"/kith/v1/members?filter=zone=east",
	"/kith/v1/prometheus/members?port=1",
	"/kith/v1/prometheus/services",
	"/kith/v1/services",
	"/kith/v1/services?name=web&filter=port>1",
	"/kith/v1/watch/members",
	"/kith/v1/watch/services",
	"/kith/v1/watch/services?filter=port>1",
	"/v1/agent/members",
	"/v1/catalog/nodes?filter=Node!=p2",
	"/v1/catalog/services?filter=ServicePort!=1",
	"/v1/health/service/web",
	"/v1/health/service/web?passing&filter=Service.Port!=1",
	"/v1/health/state/any",
	"/v1/query/list/execute",
};

static struct kith_directory *const d = &w.directory;
static struct question questions[ASKED];
static char usual[ASKED][TEXT_BYTES];
static uint32_t pauses;

static const char *answer_to(const struct question *q)
{
	return dns_told(&q->query,
			ask(&q->query, (struct kith_dns_client){q->transport, .addr = &q->source}));
}

/* Without memos, each query selects again. */
static void ask_and_pause_again(void *ctx)
{
	const uint32_t i = pauses++ % ASKED;

	(void)ctx;
	kith_memos_drop_all(d);
	assert_string_equal(answer_to(&questions[i]), usual[i]);
	d->pause.steps = KITH_PAUSE_STEPS - 1;
}

static struct kith_http_call *walk(const char *target, void (*serve)(void *ctx))
{
	struct kith_http_call *c;

	d->pause.serve = serve;
	d->pause.steps = KITH_PAUSE_STEPS - 1;
	c = churn_ask(&w, target, NULL);
	d->pause.serve = NULL;
	assert_int_equal(c->status, 200);
	kith_buf_add(&c->body, "", 1);
	return c;
}

static void compare(const char *target)
{
	struct kith_http_call *paused, *plain;
	char *text;

	for (int i = 0; i < ASKED; i++) {
		questions[i] = any_question();
		snprintf(usual[i], TEXT_BYTES, "%s", answer_to(&questions[i]));
	}
	paused = walk(target, ask_and_pause_again);
	text = strdup((const char *)paused->body.p);
	kith_http_cache_expire(paused->cache, KITH_NEVER);
	kith_http_close(&paused); /* a second watch would share its feed */
	plain = walk(target, NULL);
	assert_string_equal(text, (const char *)plain->body.p);
	kith_http_close(&plain);
	free(text);
}

static void pauses_change_no_answer(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		printf("# KITH_SEED=%" PRIu64 "\n", cluster_seed(seed));
		kith_rng_init_u64(&rng, cluster_seed(seed));
		open_world(PEOPLE);
		d->sieves.span_min = 1;
		pauses = 0;
		for (uint32_t step = 0; step < STEPS; step++) {
			change_something();
			churn_turn(&w, KITH_SECOND);
			compare(ANY(targets));
		}
		assert_true(pauses > STEPS);
		close_world();
	}
}

/* --- when a walk pauses --- */

static void count_pause(void *ctx)
{
	(void)ctx;
	pauses++;
}

static void offer(uint32_t host, const char *addrs)
{
	churn_offer(&w, &w.people[host],
		    (struct kith_service_body){.name = kith_bytes_of("web"),
					       .id = kith_bytes_of("web"),
					       .addrs = kith_bytes_of(addrs),
					       .port = 80});
	fix_forget(&w.fix);
}

static void each_long_walk_pauses(void **state)
{
	(void)state;
	open_world(HOSTS);
	for (uint32_t i = 0; i < HOSTS; i++)
		offer(i, "");
	for (uint32_t i = 0; i < COUNT(targets); i++) {
		struct kith_http_call *c;

		pauses = 0;
		c = walk(targets[i], count_pause);
		kith_http_close(&c);
		if (pauses < HOSTS / KITH_PAUSE_STEPS && strstr(targets[i], "/query/") == NULL)
			fail_msg("%s pauses %u times", targets[i], pauses);
	}
	close_world();
}

static void a_directory_that_needs_an_update_does_not_pause(void **state)
{
	(void)state;
	open_world(1);
	d->pause.serve = count_pause;
	pauses = 0;
	offer(0, "");
	kith_pause_now(d);
	assert_int_equal(kith_directory_update(d), 0);
	d->unready[0] = 'x';
	kith_pause_now(d);
	assert_int_equal(pauses, 0);
	d->unready[0] = '\0';
	kith_pause_now(d);
	assert_int_equal(pauses, 1);
	close_world();
}

/* --- queries that wait --- */

static struct kith_dns_lookup look_up_nothing(void *ctx, struct kith_bytes host)
{
	(void)ctx;
	(void)host;
	fail_msg("a lookup in a pause");
	return (struct kith_dns_lookup){.count = 0};
}

static void expect_deferral(void *name)
{
	const struct dns_query q = dns_query(name, DNS_A);
	struct kith_bytes answer;

	pauses++;
	if (kith_dns_try_answer(dns, (struct kith_dns_client){.may_forward = true}, w.t,
				(struct kith_bytes){q.p, q.len}, &answer) != KITH_DNS_DEFERRED)
		fail_msg("%s: %s", (const char *)name, dns_told(&q, answer));
}

static void a_query_for_another_server_waits(void **state)
{
	static char names[][20] = {"web.service.kith", "example.org"};

	(void)state;
	open_world(1);
	offer(0, "\221\244h.ex");
	churn_turn(&w, 0);
	kith_dns_set_lookup(dns, look_up_nothing, NULL);
	d->pause.serve = expect_deferral;
	for (pauses = 0; pauses < COUNT(names);) {
		assert_true(kith_directory_is_current(d));
		d->pause.ctx = names[pauses];
		kith_pause_now(d);
	}
	assert_int_equal(kith_dns_counters(dns)->queries, 0);
	close_world();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(pauses_change_no_answer),
		cmocka_unit_test(each_long_walk_pauses),
		cmocka_unit_test(a_directory_that_needs_an_update_does_not_pause),
		cmocka_unit_test(a_query_for_another_server_waits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
