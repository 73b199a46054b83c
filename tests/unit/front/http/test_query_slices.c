/* SPDX-License-Identifier: ISC */
/*
 * A long list, which takes several turns or pages, against a model: the short answers that the same
 * request would get after each change in between. KITH_SEED repeats one run.
 *
 * - A row of all those answers is listed once, and every listed row is in one of them.
 * - Unless the list equals the last answer, a blocking query with its index returns at once.
 * - No turn takes more than a few slices' worth of steps.
 */
#include "support/churn_world.h"

#include "base/bytes.h"
#include "directory/pause.h"
#include "sim/world/cluster.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#define COUNT(array) ((uint32_t)(sizeof(array) / sizeof(*(array))))

enum { PEOPLE = 40, IDS = 4, NAMES = 30, SEEDS = 4, ROUNDS = 3, SLICE = 8, TURNS_MAX = 2000 };
enum { TARGET_BYTES = 512 };

/* A %u makes a filter new. A turn may take whole services, of which "big" has PEOPLE instances. */
static const struct route {
	const char *target;
	const char *key;  /* of the rows in a native answer */
	const char *wait; /* the argument of a blocking query, if the route has one */
	uint32_t steps_max;
} routes[] = {
	{"/v1/health/state/any?stale", NULL, "wait=1m", 5 * SLICE},
	{"/v1/health/state/passing?filter=Node!=x%u", NULL, "wait=1m", 5 * SLICE},
	{"/v1/catalog/nodes?filter=Node!=x%u", NULL, "wait=1m", 5 * SLICE},
	{"/v1/catalog/services?filter=ServicePort!=1+and+Node!=x%u", NULL, "wait=1m", 2 * SLICE},
	{"/v1/health/service/big?stale", NULL, "wait=1m", 5 * PEOPLE},
	{"/v1/health/service/big?passing&filter=Service.Port!=1+and+Node.Node!=x%u", NULL,
	 "wait=1m", 5 * PEOPLE},
	{"/v1/health/checks/big?stale", NULL, "wait=1m", 5 * PEOPLE},
	{"/v1/agent/members?segment=", NULL, NULL, 2 * SLICE},
	{"/kith/v1/prometheus/services", NULL, NULL, 2 * SLICE},
	{"/kith/v1/prometheus/members?port=1", NULL, NULL, 2 * SLICE},
	{"/kith/v1/services?all=true", "services", "wait_ms=60000", 2 * PEOPLE},
	{"/kith/v1/services?filter=port!=1+node!=x%u", "services", "wait_ms=60000", 10 * PEOPLE},
	{"/kith/v1/members?filter=name!=x%u", "members", "wait_ms=60000", 3 * PEOPLE},
};

static struct churn_world w;
static struct kith_rng rng;

static uint32_t below(uint32_t n)
{
	return kith_rng_below(&rng, n);
}

/* Port 0 withdraws the instance. */
static void offer(uint32_t person, uint32_t number, uint16_t port)
{
	char name[16] = "big", id[16];

	if (number > 0)
		snprintf(name, sizeof(name), "%c%u", "az"[person % 2], (person + number) % NAMES);
	snprintf(id, sizeof(id), "i%u-%u", person, number);
	churn_offer(&w, &w.people[person],
		    (struct kith_service_body){.name = kith_bytes_of(name),
					       .id = kith_bytes_of(id),
					       .port = port,
					       .health = below(8) ? KITH_SERVICE_PASSING
								  : KITH_SERVICE_CRITICAL});
}

static void change_something(void)
{
	struct person *p = &w.people[below(PEOPLE)];
	const uint32_t kind = below(10);

	if (kind == 0) {
		snprintf(p->c.name, sizeof(p->c.name), "p%u", below(PEOPLE));
		person_zone(&w.fix, p, ""); /* signs the certificate again */
		p->seq++;
		(void)person_known(&w.fix, p);
	} else if (kind == 1) {
		kith_silence_missed(w.fix.n, person_peer(&w.fix, p));
	} else {
		offer((uint32_t)(p - w.people), below(IDS), (uint16_t)below(4));
	}
}

static struct kith_http_call *ask(const char *target)
{
	struct kith_http_call *c = kith_http_ask(
		w.http, w.t, &(struct kith_http_asked){.method = "GET", .target = target}, NULL);

	assert_non_null(c);
	return c;
}

static uint64_t index_of(const struct kith_http_call *c)
{
	const char *first = (const char *)c->headers.p;

	return c->headers.len > 0 && strstr(first, "-Index") != NULL
		       ? strtoull(first + strlen(first) + 1, NULL, 10)
		       : 0;
}

static void count_row(json_t *rows, const char *text)
{
	json_object_set_new(rows, text,
			    json_integer(json_integer_value(json_object_get(rows, text)) + 1));
}

/* Counts each row of the answer by its text, closes the call, and returns the whole answer. */
static json_t *read_rows(const struct route *r, struct kith_http_call *c, json_t *rows)
{
	json_t *answer = json_loadb((const char *)c->body.p, c->body.len, 0, NULL);
	json_t *list = r->key != NULL ? json_object_get(answer, r->key) : answer;

	if (c->status != 200 || list == NULL)
		fail_msg("%s: %u %.*s", r->target, c->status, (int)c->body.len, c->body.p);
	for (void *at = json_object_iter(list); at != NULL; at = json_object_iter_next(list, at))
		count_row(rows, json_object_iter_key(at));
	for (size_t i = 0; i < json_array_size(list); i++) {
		char *text = json_dumps(json_array_get(list, i), JSON_COMPACT);

		count_row(rows, text);
		free(text);
	}
	kith_http_close(&c);
	return answer;
}

/* Adds the rows of an answer without slices and sieves to the model. */
static void add_instant(const struct route *r, const char *target, json_t *instants)
{
	json_t *rows = json_object();
	struct kith_http_call *c;

	assert_int_equal(kith_directory_update(&w.directory), 0);
	w.directory.pause.slice_steps = w.directory.sieves.span_min = UINT32_MAX;
	c = ask(target);
	assert_ptr_equal(kith_http_ready(w.http), c);
	(void)kith_http_cache_expire(c->cache, KITH_NEVER);
	json_decref(read_rows(r, c, rows));
	json_array_append_new(instants, rows);
	w.directory.pause.slice_steps = SLICE;
	w.directory.sieves.span_min = 1;
}

struct listing {
	const struct route *route;
	char target[TARGET_BYTES];
	bool has_changes;
	json_t *instants, *rows;
	uint64_t index;
	uint32_t turns;
};

static void run_turn(struct listing *l, uint32_t began)
{
	churn_turn(&w, 0);
	if (!l->has_changes && w.directory.pause.steps - began > l->route->steps_max + 2 * NAMES)
		fail_msg("%s: a turn of %u steps", l->target, w.directory.pause.steps - began);
	assert_true(++l->turns < TURNS_MAX);
}

static void maybe_change(struct listing *l)
{
	if (!l->has_changes || below(2) == 0)
		return;
	change_something();
	add_instant(l->route, l->target, l->instants);
}

/* Stores the target of the next page, or an empty text. */
static void read_page(struct listing *l, char target[TARGET_BYTES])
{
	uint32_t began = w.directory.pause.steps;
	struct kith_http_call *c = ask(target);
	const char *next;
	json_t *answer;

	for (run_turn(l, began); kith_http_ready(w.http) == NULL; run_turn(l, began)) {
		maybe_change(l);
		began = w.directory.pause.steps;
	}
	l->index = l->index != 0 ? l->index : index_of(c);
	answer = read_rows(l->route, c, l->rows);
	if (l->route->key != NULL && !l->has_changes)
		assert_int_equal(json_integer_value(json_object_get(answer, "total")),
				 json_object_size(json_array_get(l->instants, 0)));
	next = l->route->key != NULL ? json_string_value(json_object_get(answer, "next")) : NULL;
	target[0] = '\0';
	if (next != NULL)
		snprintf(target, TARGET_BYTES, "%.200s&limit=7&after=", l->target);
	for (; next != NULL && *next != '\0'; next++)
		snprintf(target + strlen(target), TARGET_BYTES - strlen(target), "%%%02x",
			 (unsigned)*next);
	json_decref(answer);
}

static size_t count_instants(const struct listing *l, const char *row)
{
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(l->instants); i++)
		count += json_object_get(json_array_get(l->instants, i), row) != NULL;
	return count;
}

/* Namesakes can have equal rows. */
static void compare_rows(const struct listing *l)
{
	json_t *first = json_array_get(l->instants, 0);

	assert_true(json_object_size(first) > SLICE);
	for (void *at = json_object_iter(first); at != NULL;
	     at = json_object_iter_next(first, at)) {
		const char *row = json_object_iter_key(at);

		if (count_instants(l, row) == json_array_size(l->instants) &&
		    !json_equal(json_object_get(l->rows, row), json_object_iter_value(at)))
			fail_msg("%s does not list once: %s", l->target, row);
	}
	for (void *at = json_object_iter(l->rows); at != NULL;
	     at = json_object_iter_next(l->rows, at))
		if (count_instants(l, json_object_iter_key(at)) == 0)
			fail_msg("%s invents: %s", l->target, json_object_iter_key(at));
}

static void check_blocking_query(const struct listing *l)
{
	const bool is_current =
		json_equal(l->rows, json_array_get(l->instants, json_array_size(l->instants) - 1));
	char target[TARGET_BYTES];
	struct kith_http_call *c;

	assert_true(is_current || l->has_changes);
	if (l->route->wait == NULL || (is_current && l->has_changes))
		return;
	snprintf(target, sizeof(target), "%.200s&%s&index=%" PRIu64, l->target, l->route->wait,
		 l->index);
	c = ask(target);
	if ((kith_http_counted(w.http).waiting == 1) != is_current)
		fail_msg("%s %s", target, is_current ? "does not wait" : "waits");
	kith_http_close(&c);
}

static void check_listing(const struct route *r, bool has_changes)
{
	static unsigned filters;
	struct listing l = {r, "", has_changes, json_array(), json_object(), 0, 0};
	const char *number = strstr(r->target, "%u");
	char page[TARGET_BYTES];

	snprintf(l.target, sizeof(l.target), "%s", r->target);
	if (number != NULL)
		snprintf(l.target, sizeof(l.target), "%.*s%u", (int)(number - r->target), r->target,
			 ++filters);
	snprintf(page, sizeof(page), "%.200s%s", l.target, r->key != NULL ? "&limit=7" : "");
	churn_turn(&w, 0);
	add_instant(r, l.target, l.instants);
	while (page[0] != '\0') {
		read_page(&l, page);
		maybe_change(&l);
	}
	if (l.turns < 3)
		fail_msg("%s took %u turns", l.target, l.turns);
	compare_rows(&l);
	check_blocking_query(&l);
	json_decref(l.instants);
	json_decref(l.rows);
}

static void open_world(uint64_t seed)
{
	kith_rng_init_u64(&rng, seed);
	churn_open(&w, PEOPLE);
	for (uint32_t i = 0; i < PEOPLE * IDS; i++) {
		offer(i / IDS, i % IDS, 2);
		fix_forget(&w.fix);
	}
	churn_turn(&w, KITH_SECOND);
	w.directory.pause.slice_steps = SLICE;
	w.directory.sieves.span_min = 1;
}

static void a_long_list_holds_each_unchanged_row_once(void **)
{
	for (uint64_t i = 1; i <= SEEDS; i++) {
		printf("# KITH_SEED=%" PRIu64 "\n", cluster_seed(i));
		open_world(cluster_seed(i));
		/* The first sieve numbers all entries. */
		kith_http_close(&(struct kith_http_call *){churn_ask(&w, routes[0].target, NULL)});
		for (uint32_t k = 0; k < ROUNDS * COUNT(routes); k++)
			check_listing(&routes[k % COUNT(routes)], k >= COUNT(routes));
		churn_close(&w);
	}
}

static void only_the_first_of_several_long_answers_holds_memory(void **)
{
	struct kith_http_call *calls[3], *c;
	uint32_t done = 0;

	open_world(1);
	for (uint32_t i = 0; i < COUNT(calls); i++)
		calls[i] = ask("/kith/v1/prometheus/services");
	assert_non_null(calls[0]->slices.all);
	assert_null(calls[2]->slices.all);
	kith_http_close(&(struct kith_http_call *){calls[0]}); /* its client has gone */
	for (uint32_t turns = 0; done < 2; turns++) {
		assert_true(turns < TURNS_MAX);
		assert_int_equal(kith_http_deadline(w.http), w.t.now);
		assert_true(done > 0 || calls[2]->slices.all == NULL);
		churn_turn(&w, 0);
		if ((c = kith_http_ready(w.http)) != NULL)
			assert_ptr_equal(c, calls[++done]);
	}
	assert_int_equal(calls[1]->body.len, calls[2]->body.len);
	assert_memory_equal(calls[1]->body.p, calls[2]->body.p, calls[1]->body.len);
	kith_http_close(&calls[1]);
	kith_http_close(&calls[2]);
	churn_close(&w);
}

static void equal_blocking_queries_share_a_long_answer(void **)
{
	struct kith_http_call *calls[4], *c;
	char target[TARGET_BYTES];
	uint32_t done = 0;

	open_world(1);
	c = churn_ask(&w, "/v1/health/state/any", NULL);
	snprintf(target, sizeof(target), "/v1/health/state/any?index=%" PRIu64, index_of(c));
	kith_http_close(&c);
	for (uint32_t i = 0; i < COUNT(calls); i++)
		calls[i] = ask(target);
	assert_false(kith_http_is_at_work(calls[0]));
	offer(0, IDS, 3);
	for (uint32_t turns = 0; done == 0; turns++) {
		assert_true(turns < TURNS_MAX);
		churn_turn(&w, KITH_MS);
		while (kith_http_ready(w.http) != NULL)
			done++;
	}
	assert_int_equal(done, COUNT(calls));
	assert_int_equal(calls[3]->body.len, calls[0]->body.len);
	for (uint32_t i = 0; i < COUNT(calls); i++)
		kith_http_close(&calls[i]);
	churn_close(&w);
}

/* Returns whether the request was answered without a turn of the loop. */
static bool is_answered_at_once(const char *target)
{
	struct kith_http_call *c = ask(target);
	const bool is_answered = kith_http_ready(w.http) == c;

	kith_http_close(&c);
	return is_answered;
}

static void a_service_is_cached_unless_it_changes_between_its_slices(void **)
{
	static const char target[] = "/v1/health/service/big";
	struct kith_http_call *c;

	open_world(1);
	c = ask(target);
	offer(0, 0, 3);
	for (uint32_t turns = 0; kith_http_ready(w.http) == NULL; turns++) {
		assert_true(turns < TURNS_MAX);
		churn_turn(&w, 0);
	}
	kith_http_close(&c);
	assert_false(is_answered_at_once(target));
	kith_http_close(&(struct kith_http_call *){churn_ask(&w, target, NULL)});
	assert_true(is_answered_at_once(target));
	churn_close(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_long_list_holds_each_unchanged_row_once),
		cmocka_unit_test(only_the_first_of_several_long_answers_holds_memory),
		cmocka_unit_test(equal_blocking_queries_share_a_long_answer),
		cmocka_unit_test(a_service_is_cached_unless_it_changes_between_its_slices),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
