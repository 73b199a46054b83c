/* SPDX-License-Identifier: ISC */
/* The work of an answer does not grow with the catalogue. Each walk over the directory goes through
 * kith_ranked_at() or takes steps (directory/pause.h), so this program counts both. */
#include "api/state/members.h"
#include "directory/review.h"
#include "support/churn_world.h"

#include <inttypes.h>
#include <stdio.h>

struct kith_ranked *uncounted_at(struct kith_ranked *set, uint32_t rank);
#define kith_ranked_at uncounted_at
#include "directory/ranked.c" /* NOLINT(bugprone-suspicious-include) */
#undef kith_ranked_at

enum { SMALL = 140, LARGE = 2 * SMALL, NAMES = 20, CHANGES = 4 };

static struct churn_world small, large;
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
	return visits + small.directory.pause.steps + large.directory.pause.steps;
}

static void twice_the_catalogue_takes_the_same_work(void **state)
{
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

static void expect_member_entry(void *, const struct kith_history_entry *e)
{
	assert_string_equal(e->kind, "member");
}

/* A running member goes that way when it expires. */
static void a_forgotten_member_removes_its_services_by_name(void **)
{
	static struct churn_world w;
	struct kith_http_call *c;
	char target[80];

	churn_open(&w, 2);
	assert_int_equal(person_offers(&w.fix, w.people, &w.people[1], "web", 1, 80),
			 KITH_STORE_NEWS);
	churn_turn(&w, 0);
	snprintf(target, sizeof(target), "/kith/v1/changes?kinds=service&from=%" PRIu64,
		 w.directory.index);
	w.app.host.record = expect_member_entry;
	kith_out_settle(w.fix.n);
	kith_peer_reap(w.fix.n, person_peer(&w.fix, w.people));
	churn_turn(&w, 0);
	c = churn_ask(&w, target, NULL);
	kith_buf_add(&c->body, "", 1);
	assert_non_null(strstr((const char *)c->body.p, "\"node\":\"p1\""));
	assert_non_null(strstr((const char *)c->body.p, "\"change\":\"removed\""));
	kith_http_close(&c);
	churn_close(&w);
}

static void set_all(struct churn_world *w, enum kith_status status)
{
	for (uint32_t i = 0; i < w->people_count; i++) {
		struct person *p = &w->people[i];

		if (status == KITH_STATUS_ALIVE) {
			p->seq++;
			assert_non_null(person_known(&w->fix, p));
		} else {
			kith_peer_set_status(w->fix.n, person_peer(&w->fix, p), status, NULL);
		}
	}
	churn_turn(w, KITH_SECOND);
}

static void count_entry(void *count, const struct kith_history_entry *e)
{
	*(uint32_t *)count += strcmp(e->kind, "service") == 0;
}

static void a_review_in_turns_loses_no_quick_change(void **state)
{
	enum { MEMBERS = 2 * KITH_REVIEW_REVISITS + 10 };
	const struct kith_bytes web = kith_bytes_of("web");
	static struct churn_world w;
	static uint32_t entries;

	(void)state;
	churn_open(&w, MEMBERS);
	for (uint32_t i = 0; i < MEMBERS; i++) {
		churn_offer(&w, &w.people[i],
			    (struct kith_service_body){.name = web, .id = web, .port = 80});
		fix_forget(&w.fix);
	}
	churn_turn(&w, KITH_SECOND);
	w.app.host.record = count_entry;
	w.app.host.ctx = &entries;
	kith_review_asked_all(&w.directory, web);
	churn_turn(&w, 0);
	assert_true(kith_review_is_due(&w.directory));
	assert_int_equal(kith_app_deadline(&w.app), w.t.now);
	set_all(&w, KITH_STATUS_FAILED);
	assert_int_equal(entries, MEMBERS);
	set_all(&w, KITH_STATUS_ALIVE);
	assert_int_equal(entries, 2 * MEMBERS);
	assert_false(kith_review_is_due(&w.directory));
	churn_close(&w);
}

static void hints_find_namesakes_without_a_walk(void **state)
{
	static struct churn_world w;
	struct kith_member m[3];
	struct person twin;

	(void)state;
	churn_open(&w, SMALL);
	churn_turn(&w, 0);
	person_init(&w.fix, &twin, SMALL + 1);
	snprintf(twin.c.name, sizeof(twin.c.name), "p1");
	person_zone(&w.fix, &twin, ""); /* signs the certificate again */
	kith_peer_set_status(w.fix.n, person_known(&w.fix, &twin), KITH_STATUS_FAILED, NULL);
	for (int is_current = 0; is_current < 2; is_current++) {
		for (int i = 0; i < 3; i++)
			assert_int_equal(
				kith_node_member(w.fix.n,
						 i < 2 ? &w.people[i].id.mid : &twin.id.mid, &m[i]),
				0);
		visits = 0;
		assert_int_equal(kith_namesake_statuses(&w.app, &m[0]), 1U << KITH_STATUS_FAILED);
		assert_int_equal(kith_namesake_statuses(&w.app, &m[1]), 0);
		assert_int_equal(kith_namesake_statuses(&w.app, &m[2]), 1U << KITH_STATUS_ALIVE);
		assert_int_equal(visits < 10, is_current);
		churn_turn(&w, KITH_SECOND);
	}
	churn_close(&w);
}

static void the_status_walks_the_members_once(void **)
{
	static struct churn_world w;

	churn_open(&w, SMALL);
	churn_turn(&w, 10 * KITH_SECOND);
	visits = 0;
	kith_http_close(&(struct kith_http_call *){churn_ask(&w, "/kith/v1/status", NULL)});
	assert_in_range(visits, SMALL, 2 * SMALL - 1);
	churn_close(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(twice_the_catalogue_takes_the_same_work),
		cmocka_unit_test(churn_does_not_displace_a_failure),
		cmocka_unit_test(a_forgotten_member_removes_its_services_by_name),
		cmocka_unit_test(a_review_in_turns_loses_no_quick_change),
		cmocka_unit_test(the_status_walks_the_members_once),
		cmocka_unit_test(hints_find_namesakes_without_a_walk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
