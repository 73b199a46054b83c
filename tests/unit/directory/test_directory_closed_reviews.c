/* SPDX-License-Identifier: ISC */
/* A lookup reviews only the instances of its service, with the result of a review of their owners. */
#include "directory/closed_in.h"
#include "directory/review.h"
#include "unit/directory/closed_fixture.h"

#include <inttypes.h>

enum { OTHERS = 12, SEEDS = 300, STEPS = 60, STATE_BYTES = 4096 };

static char names[OTHERS][8];
static struct kith_service *others[OTHERS];

/* Adds services on two hosts. With few ports, several share one. */
static void add_others(uint32_t ports)
{
	for (int i = 0; i < OTHERS; i++) {
		const char id[] = {'s', (char)('a' + i), '\0'};

		memcpy(names[i], id, sizeof(id));
		others[i] = fake_node_offer(w.rpc.node, member(2 + i % 2), names[i],
					    (uint16_t)(9000 + i / 2 % ports));
		others[i]->name = bytes(names[i / 2]);
		others[i]->meta = web[2].meta;
	}
	settle();
}

static void look_up(const char *name)
{
	const struct kith_offer_range range = kith_directory_offers(d, bytes(name));

	(void)kith_directory_look_up(d, bytes(name), w.rpc.t.now);
	kith_review_asked(d, &range);
	for (uint32_t i = 0; i < range.count; i++)
		kith_closed_note_answer(d, kith_range_offer(&range, i), w.rpc.t.now);
}

static void review(void)
{
	while (kith_review_is_due(d) || !kith_directory_is_current(d))
		kith_app_tick(&w.rpc.app, w.rpc.t);
}

static void a_lookup_and_its_tests_leave_the_other_instances_alone(void **)
{
	struct kith_listed_offer *other;

	add_others(OTHERS);
	other = kith_listed_offer_by_rank(d, kith_directory_offers(d, bytes("sb")).rank);
	other->offer.reviewed = 0; /* any review sets it */
	look_up("sa");
	run_s(5);
	look_up("sa");
	run_s(5);
	assert_int_equal(tests[2][SERVICE], 1);
	assert_int_equal(other->offer.reviewed, 0);
	look_up("sb");
	review();
	assert_int_not_equal(other->offer.reviewed, 0);
}

/* Describes all that a review decides. */
static void describe(char out[STATE_BYTES])
{
	FILE *f = fmemopen(out, STATE_BYTES, "w");

	assert_non_null(f);
	for (int host = 0; host < HOSTS; host++) {
		const struct kith_listed_member *m = kith_listed_member_find(d, &member(host)->mid);

		fprintf(f, "\nhost %d: %d %d %" PRId64, host, m->closed.has_misses,
			m->closed.is_walled, m->closed.due_at);
		for (uint32_t i = 0; i < kith_ranked_count(m->closed.ports); i++) {
			const struct kith_closed_port *p = kith_closed_port_at(m, i);

			fprintf(f, " port %x %d", p->facts, p->tests.is_outdated);
		}
		for (uint32_t i = 0; i < kith_ranked_count(m->offers); i++) {
			const struct kith_offer *o = kith_directory_offer_of(&m->member, i);

			fprintf(f, " instance %d %d", o->is_closed, o->is_untried);
		}
	}
	assert_int_equal(fclose(f), 0);
}

static void change_something(void)
{
	static const char *const metas[] = {"", "\x81\xabkith-socket\xa3tcp",
					    "\x81\xabkith-socket\xa3udp",
					    "\x81\xabkith-socket\244both"};
	const uint32_t kind = kith_rng_below(&rng, 20);

	if (kind == 0) {
		set_results(1u << (2 + kith_rng_below(&rng, 2)), KITH_DIAL_ACCEPTED,
			    kith_rng_below(&rng, 2) ? KITH_DIAL_ACCEPTED : KITH_DIAL_SILENT);
	} else if (kind < 4) {
		others[kith_rng_below(&rng, OTHERS)]->meta = bytes(metas[kith_rng_below(&rng, 4)]);
		settle();
	} else if (kind < 6) {
		http_run(&w, 3600 * KITH_SECOND);
	} else if (kind < 12) {
		run_ms(kith_rng_below(&rng, 4000));
	} else {
		look_up(names[kith_rng_below(&rng, OTHERS / 2)]);
	}
}

/* Nobody looks web up, so only a review of its whole owner marks it as reviewed. */
static struct kith_offer *web_of(int host)
{
	return &kith_listed_offer_find(kith_listed_member_find(d, &member(host)->mid),
				       web[host].key)
			->offer;
}

/* A whole review that adds a port may have passed an instance on it, which the next one finds. */
static void repeat_whole_reviews(void)
{
	for (int host = 0; host < HOSTS; host++)
		if (web_of(host)->reviewed != 0)
			kith_listed_member_enqueue(d, web_of(host)->member);
	review();
}

static void a_review_of_all_members_then_changes_nothing(void **state)
{
	char partly[STATE_BYTES], wholly[STATE_BYTES];

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		tear_down(state);
		set_up_closed(state);
		kith_rng_init_u64(&rng, seed);
		add_others(1 + kith_rng_below(&rng, OTHERS / 2));
		for (int step = 0; step < STEPS; step++) {
			for (int host = 0; host < HOSTS; host++)
				web_of(host)->reviewed = 0;
			change_something();
			review();
			repeat_whole_reviews();
			describe(partly);
			for (uint32_t k = 0; k < d->member_count; k++)
				kith_listed_member_enqueue(d, kith_directory_by_id(d, k));
			review();
			describe(wholly);
			if (strcmp(partly, wholly) != 0)
				fail_msg("seed %" PRIu64 ", step %d:%s\ninstead of%s", seed, step,
					 partly, wholly);
		}
	}
}

int main(void)
{
	const struct CMUnitTest all[] = {
		TEST(a_lookup_and_its_tests_leave_the_other_instances_alone),
		TEST(a_review_of_all_members_then_changes_nothing),
	};

	return cmocka_run_group_tests(all, NULL, NULL);
}
