/* SPDX-License-Identifier: ISC */
/* The work of an answer does not grow with the catalogue. Each walk over the directory goes through
 * kith_ranked_at(), so this program replaces that function with one that counts its calls. */
#include "support/churn_world.h"

#include <inttypes.h>
#include <stdio.h>

struct kith_ranked *uncounted_at(struct kith_ranked *set, uint32_t rank);
#define kith_ranked_at uncounted_at
#include "directory/ranked.c" /* NOLINT(bugprone-suspicious-include) */
#undef kith_ranked_at

enum { SMALL = 140, LARGE = 2 * SMALL, NAMES = 20, CHANGES = 4 };

static uint64_t visits;

struct kith_ranked *kith_ranked_at(struct kith_ranked *set, uint32_t rank)
{
	visits++;
	return uncounted_at(set, rank);
}

int __real_kith_node_members(const struct kith_node *n, uint32_t *cursor, struct kith_member *m);
int __wrap_kith_node_members(const struct kith_node *n, uint32_t *cursor, struct kith_member *m);

/* A walk over the node's own table counts too. */
int __wrap_kith_node_members(const struct kith_node *n, uint32_t *cursor, struct kith_member *m)
{
	visits++;
	return __real_kith_node_members(n, cursor, m);
}

static uint64_t read_visits(void)
{
	return visits;
}

static void twice_the_catalogue_takes_the_same_work(void **state)
{
	static struct churn_world small, large;
	uint32_t grown = 0;
	size_t bytes;

	(void)state;
	churn_open(&small, SMALL);
	churn_fill(&small, NAMES);
	churn_open(&large, LARGE);
	churn_fill(&large, NAMES);
	for (const struct churn_route *r = churn_routes; r->target != NULL; r++) {
		const uint64_t few = churn_cost(&small, r, CHANGES, read_visits, &bytes);
		const uint64_t many = churn_cost(&large, r, CHANGES, read_visits, &bytes);

		assert_true(few > 0);
		if (r->grows_with == NULL && many > few) {
			print_error("%s: %u visits, then %u\n", r->target, (unsigned)few,
				    (unsigned)many);
			grown++;
		}
	}
	churn_close(&small);
	churn_close(&large);
	assert_int_equal(grown, 0);
}

static void expect_changes(struct churn_world *w, const char *kinds, uint64_t from,
			   const char *lost)
{
	struct kith_http_call *c;
	char target[80];

	snprintf(target, sizeof(target), "/kith/v1/changes?from=%" PRIu64 "%s", from, kinds);
	c = churn_ask(w, target, NULL);
	kith_buf_add(&c->body, "", 1);
	assert_non_null(strstr((const char *)c->body.p, "\"cause\":\"failed\""));
	assert_non_null(strstr((const char *)c->body.p, lost));
	kith_http_close(&c);
}

static void churn_does_not_displace_a_failure(void **state)
{
	static struct churn_world w;
	uint64_t from;

	(void)state;
	churn_open(&w, 2);
	from = w.directory.index;
	kith_peer_set_status(w.fix.n, person_peer(&w.fix, w.people), KITH_STATUS_FAILED, NULL);
	churn_turn(&w, 0);
	for (int i = 0; i <= KITH_RPC_CHANGED_KEPT; i++)
		kith_app_event(&w.app, w.t,
			       &(struct kith_event){.kind = KITH_EVENT_SERVICE,
						    .change = KITH_SERVICE_REMOVED});
	expect_changes(&w, "&kinds=member", from, "\"lost\":false");
	expect_changes(&w, "", from, "\"lost\":true");
	churn_close(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(twice_the_catalogue_takes_the_same_work),
		cmocka_unit_test(churn_does_not_displace_a_failure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
