/* SPDX-License-Identifier: ISC */
/* The choice and the dial in virtual time. Server i has the ports 2i and 2i + 1, as its two addresses. */
#include "proxy/dial.h"
#include "base/time.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { SERVERS_MAX = 10'000, ATTEMPTS_MAX = 512, CLIENTS_MAX = 128, PENDING = -2, FAILED = -1 };
enum behaviour { ACCEPTS, REFUSES, IS_SILENT };

struct attempt {
	bool is_used;
	kith_us result_at;
	int error;
	struct kith_dial_state *dial; /* NULL: a probe */
	struct kith_endpoint *endpoint;
	uint16_t port;
};

struct client {
	struct kith_dial_state dial; /* first */
	kith_us wake_at, took_us;
	int port;
	bool has_ended;
};

static struct world {
	struct kith_dialer dialer;
	kith_us now, tick_at, rtt_us;
	enum behaviour ports[2 * SERVERS_MAX];
	unsigned tried[2 * SERVERS_MAX], probed[2 * SERVERS_MAX], served[SERVERS_MAX], reports;
	struct attempt attempts[ATTEMPTS_MAX];
	struct client clients[CLIENTS_MAX];
	size_t client_count;
} w;

static struct attempt *attempt(uint16_t port)
{
	struct attempt *a = w.attempts;

	while (a->is_used)
		assert_true(++a < w.attempts + ATTEMPTS_MAX);
	*a = (struct attempt){.is_used = true,
			      .result_at =
				      w.ports[port] == IS_SILENT ? KITH_NEVER : w.now + w.rtt_us,
			      .error = w.ports[port] == REFUSES ? ECONNREFUSED : 0,
			      .port = port};
	return a;
}

static void *open_try(void *, struct kith_dial_state *d, const struct kith_addr *to, int *)
{
	struct attempt *a = attempt(to->port);

	w.tried[to->port]++;
	a->dial = d;
	return a;
}

static void *open_probe(void *, struct kith_endpoint *e, int *)
{
	struct attempt *a = attempt(e->addr.port);

	w.probed[e->addr.port]++;
	a->endpoint = e;
	return a;
}

static void close_attempt(void *, void *a)
{
	((struct attempt *)a)->is_used = false;
}

static bool has_result(void *, void *a)
{
	return ((struct attempt *)a)->result_at <= w.now;
}

static bool has_ended(void *, struct kith_dial_state *d)
{
	return ((struct client *)d)->has_ended;
}

static void wake_at(void *, struct kith_dial_state *d, kith_us at)
{
	((struct client *)d)->wake_at = at;
}

static void end(void *, struct kith_dial_state *d, void *handle, struct kith_upstream *u)
{
	struct client *c = (struct client *)d;

	c->wake_at = KITH_NEVER;
	c->took_us = w.now - d->begun;
	c->port = handle != NULL ? ((struct attempt *)handle)->port : FAILED;
	if (handle == NULL)
		return;
	w.served[c->port / 2]++;
	close_attempt(NULL, handle);
	kith_choice_release(&w.dialer.choice, u);
}

static void on_change(void *, const struct kith_endpoint *)
{
	w.reports++;
}

/* Runs everything that is due, a millisecond at a time. */
static void run_for(kith_us span_us)
{
	for (const kith_us until = w.now + span_us; w.now < until;) {
		w.now += KITH_MS;
		for (struct attempt *a = w.attempts; a < w.attempts + ATTEMPTS_MAX; a++) {
			if (!a->is_used || a->result_at > w.now)
				continue;
			a->is_used = a->dial != NULL;
			if (a->dial != NULL)
				kith_dial_result(&w.dialer, a->dial, a, a->error, w.now);
			else
				kith_choice_probed(&w.dialer.choice, a->endpoint, a->error, w.now);
		}
		for (struct client *c = w.clients; c < w.clients + w.client_count; c++)
			if (c->wake_at <= w.now)
				kith_dial_wake(&w.dialer, &c->dial, w.now);
		(void)kith_dialer_tick(&w.dialer, w.now);
	}
}

static struct client *arrive(kith_us hold_us)
{
	struct client *c = w.clients;

	while (c < w.clients + w.client_count && c->port == PENDING)
		c++;
	w.client_count += c == w.clients + w.client_count;
	assert_true(w.client_count <= CLIENTS_MAX);
	*c = (struct client){.port = PENDING};
	kith_dial_start(&w.dialer, &c->dial, hold_us, w.now);
	return c;
}

static struct client *call(void)
{
	struct client *c = arrive(10 * KITH_SECOND);

	while (c->port == PENDING)
		run_for(KITH_MS);
	return c;
}

static void put(unsigned server, uint32_t weight, unsigned rank, size_t addr_count)
{
	char key[16];
	struct kith_choice_row row = {key, key, .addr_count = addr_count, weight, rank, 1000};

	snprintf(key, sizeof(key), "%u", server);
	for (size_t i = 0; i < addr_count; i++)
		row.addrs[i] =
			(struct kith_addr){.family = 4, .port = (uint16_t)(2 * (size_t)server + i)};
	kith_choice_put(&w.dialer.choice, &row);
}

static void list(unsigned count, const uint32_t *weights)
{
	kith_choice_begin(&w.dialer.choice);
	for (unsigned i = 0; i < count; i++)
		put(i, weights != NULL ? weights[i] : 100, 0, 1);
	kith_choice_end(&w.dialer.choice);
}

static void start(uint64_t seed)
{
	memset(&w, 0, sizeof(w));
	w.rtt_us = KITH_MS;
	kith_dialer_init(&w.dialer,
			 (struct kith_dial_io){open_try, close_attempt, has_result, has_ended,
					       wake_at, end, NULL},
			 (struct kith_choice_io){open_probe, close_attempt, on_change, NULL}, seed);
}

static int set_up(void **)
{
	start(1);
	return 0;
}

static int tear_down(void **)
{
	kith_choice_fini(&w.dialer.choice);
	assert_null(w.dialer.choice.upstreams);
	return 0;
}

static void every_round_is_exact_also_across_new_answers(void **state)
{
	for (uint64_t seed = 0; seed < 50; seed++) {
		uint32_t weights[8], sum = 0;
		struct kith_rng rng;

		tear_down(state);
		start(seed);
		kith_rng_init_u64(&rng, seed);
		for (int i = 0; i < 8; i++)
			sum += weights[i] = 1 + kith_rng_below(&rng, 40);
		for (uint32_t n = 0; n < 3 * sum; n++) {
			if (n % 7 == 0)
				list(8, weights);
			w.served[kith_choice_next(&w.dialer.choice, NULL)->addr.port / 2]++;
		}
		for (int i = 0; i < 8; i++)
			assert_int_equal(w.served[i], 3 * weights[i]);
	}
}

static void ten_thousand_take_turns_beyond_the_end_of_time(void **)
{
	list(SERVERS_MAX, NULL);
	for (int n = 0; n < SERVERS_MAX; n++)
		assert_int_equal(
			w.served[kith_choice_next(&w.dialer.choice, NULL)->addr.port / 2]++, 0);
	list(2, (uint32_t[]){1, 1});
	for (int n = 0; n < 5'000'000; n++)
		w.tried[kith_choice_next(&w.dialer.choice, NULL)->addr.port]++;
	assert_int_equal(w.tried[0], 2'500'000);
}

static void weight_zero_and_later_entries_are_last_resorts(void **)
{
	kith_choice_begin(&w.dialer.choice);
	put(0, 100, 0, 1);
	put(1, 0, 0, 1);
	put(2, 100, 1, 1);
	put(0, 100, 1, 1);
	kith_choice_end(&w.dialer.choice);
	for (int server = 0; server < 3; server++) {
		for (int n = 0; n < 5; n++)
			assert_int_equal(call()->port, 2 * server);
		w.ports[2 * (size_t)server] = REFUSES;
	}
}

static void an_instances_next_address_comes_first(void **)
{
	kith_choice_begin(&w.dialer.choice);
	put(0, 100, 0, 2);
	put(1, 100, 0, 2);
	kith_choice_end(&w.dialer.choice);
	w.ports[0] = IS_SILENT;
	w.ports[2] = REFUSES;
	for (int n = 0; n < 10; n++)
		assert_in_range(call()->took_us, 0, 24 * KITH_MS);
	assert_int_equal(w.served[0], 5);
	assert_int_equal(w.tried[0] + w.tried[2], 2);
}

static void only_passing_clients_probe_and_a_success_ends_the_avoidance(void **)
{
	unsigned probed;

	list(2, NULL);
	w.ports[0] = IS_SILENT;
	for (int n = 0; n < 1000; n++) {
		assert_int_equal(call()->port, 2);
		run_for(9 * KITH_MS);
	}
	assert_int_equal(w.tried[0], 1);
	assert_in_range(probed = w.probed[0], 12, 16);
	assert_int_equal(w.reports, 1);
	w.ports[0] = ACCEPTS;
	run_for(5 * KITH_SECOND);
	assert_int_equal(w.probed[0], probed);
	for (int n = 0; n < 4; n++)
		(void)call();
	assert_in_range(w.served[0], 1, 2);
	assert_int_equal(w.reports, 2);
}

static void a_held_client_goes_on_or_is_reset(void **)
{
	struct client *c;

	list(1, NULL);
	w.ports[0] = REFUSES;
	c = arrive(10 * KITH_SECOND);
	run_for(5 * KITH_SECOND);
	assert_in_range(w.probed[0], 45, 55);
	w.ports[0] = ACCEPTS;
	run_for(110 * KITH_MS);
	assert_int_equal(c->port, 0);
	list(0, NULL);
	c = call();
	assert_int_equal(c->port, FAILED);
	assert_int_equal(c->took_us, 10 * KITH_SECOND);
}

static void a_held_client_that_gives_up_is_dropped_but_not_a_half_closed_one(void **)
{
	struct client *half_closed = arrive(10 * KITH_SECOND),
		      *impatient = arrive(10 * KITH_SECOND);

	half_closed->has_ended = true;
	run_for(300 * KITH_MS);
	impatient->has_ended = true;
	list(1, NULL);
	run_for(10 * KITH_MS);
	assert_int_equal(half_closed->port, 0);
	assert_int_equal(impatient->port, FAILED);
}

static void a_hold_of_zero_still_lets_tries_finish(void **)
{
	struct client *c;

	assert_int_equal(arrive(0)->port, FAILED);
	list(1, NULL);
	w.rtt_us = 200 * KITH_MS;
	c = arrive(0);
	run_for(KITH_SECOND);
	assert_int_equal(c->port, 0);
}

static void a_slow_network_gets_few_tries(void **)
{
	list(1000, NULL);
	w.rtt_us = 300 * KITH_MS;
	assert_in_range(call()->took_us, 300 * KITH_MS, 400 * KITH_MS);
	assert_in_range(w.dialer.counted[KITH_PROXY_RACED], 3, 6);
}

static void an_instance_that_leaves_during_a_try_gets_no_client(void **)
{
	struct client *c;

	list(1, NULL);
	c = arrive(KITH_SECOND);
	kith_choice_begin(&w.dialer.choice);
	put(1, 100, 0, 1);
	kith_choice_end(&w.dialer.choice);
	run_for(5 * KITH_MS);
	assert_int_equal(c->port, 2);
}

static void no_client_fails_while_one_instance_accepts(void **state)
{
	for (uint64_t seed = 0; seed < 10; seed++) {
		struct kith_rng rng;

		tear_down(state);
		start(seed);
		kith_rng_init_u64(&rng, seed);
		for (int n = 0; n < 300; n++) {
			w.ports[2 * (size_t)(1 + kith_rng_below(&rng, 5))] =
				kith_rng_below(&rng, 3);
			list(1 + kith_rng_below(&rng, 6), NULL);
			(void)arrive(KITH_SECOND);
			run_for(kith_rng_below(&rng, 10) * KITH_MS);
		}
		run_for(KITH_SECOND);
		assert_int_equal(w.dialer.counted[KITH_PROXY_FAILED], 0);
		for (size_t i = 0; i < w.client_count; i++)
			assert_true(w.clients[i].port >= 0);
	}
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(every_round_is_exact_also_across_new_answers),
		TEST(ten_thousand_take_turns_beyond_the_end_of_time),
		TEST(weight_zero_and_later_entries_are_last_resorts),
		TEST(an_instances_next_address_comes_first),
		TEST(only_passing_clients_probe_and_a_success_ends_the_avoidance),
		TEST(a_held_client_goes_on_or_is_reset),
		TEST(a_held_client_that_gives_up_is_dropped_but_not_a_half_closed_one),
		TEST(a_hold_of_zero_still_lets_tries_finish),
		TEST(a_slow_network_gets_few_tries),
		TEST(an_instance_that_leaves_during_a_try_gets_no_client),
		TEST(no_client_fails_while_one_instance_accepts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
