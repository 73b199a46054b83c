/* SPDX-License-Identifier: ISC */
/* A host that a scope or an heir excludes stops, and stays out of the answers. No other host stops. */
#include "story/annex.h"
#include "story/story.h"

#include "core/runtime/state.h"
#include "sim/world/process.h"

#include <stdio.h>

/* `by` replaces its delegation to `whom` with one for these names and flags. */
static void restate(struct cluster *c, uint32_t by, uint32_t whom, const char *names, uint8_t flags)
{
	const struct cluster_authority *a = &c->authorities[whom];
	uint8_t bytes[KITH_VOUCHING_MAX];
	size_t len = sizeof(bytes);
	struct kith_vouching v;

	assert_int_equal(kith_vouching_read(a->vouching, a->vouching_len, &v, NULL), 0);
	snprintf(v.name, sizeof(v.name), "%s", names);
	v.flags = flags;
	assert_int_equal(kith_vouching_sign(&v, process_wall_clock(&c->nodes[0]),
					    c->authorities[by].seed, c->cluster_name, bytes, &len),
			 0);
	assert_int_equal(kith_node_vouch(cluster_node(c, 0), cluster_clock(c, 0),
					 (struct kith_bytes){bytes, len}),
			 0);
	process_tick(&c->nodes[0]);
}

enum { ABSENT = 2 };

static bool has_exited(struct cluster *c, void *arg)
{
	(void)arg;
	return c->nodes[ABSENT].node == NULL;
}

static void exits_on_its_return(struct cluster *c)
{
	cluster_wait_status(c, 1, ABSENT, CLUSTER_UNKNOWN, 90 * S);
	cluster_reconnect(c, ABSENT);
	cluster_wait(c, 90 * S, has_exited, NULL, "the expelled host has exited");
	cluster_free(&c);
}

static void a_host_learns_that_it_is_outside_the_scope(void **state)
{
	(void)state;
	for (int is_revoked = 0; is_revoked <= 1; is_revoked++) {
		struct cluster *c = story_new(3, 5740);
		const uint32_t site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);

		cluster_admit(c, ABSENT, site);
		cluster_join_all(c);
		cluster_cut_off(c, ABSENT);
		c->nodes[ABSENT].is_revoked = true;
		if (is_revoked)
			assert_int_equal(cluster_revoke_by(c, 0, ABSENT, CLUSTER_ROOT), 0);
		restate(c, CLUSTER_ROOT, site, "b*", KITH_VOUCH_REVOKES);
		exits_on_its_return(c);
	}
}

static bool has_exited_without_a_join(struct cluster *c, void *arg)
{
	struct kith_view view;

	if (has_exited(c, arg))
		return true;
	kith_node_view(cluster_node(c, ABSENT), &view);
	assert_false(view.informed || view.joined);
	return false;
}

/* The sync holds no member, so a host that relied on it would be ready with empty answers. */
static void the_sync_of_an_expelled_newcomer_is_no_join(void **state)
{
	struct cluster *c = story_new(3, 5770);
	const uint32_t heir = cluster_authority_add(c, "heir", "*", CLUSTER_ROOT);

	(void)state;
	cluster_admit(c, 0, heir);
	cluster_admit(c, 1, heir);
	cluster_start(c, 0);
	cluster_start(c, 1);
	cluster_join(c, 1, 0);
	cluster_wait_status(c, 0, 1, KITH_STATUS_ALIVE, 10 * S);
	assert_int_equal(cluster_retire(c, 0, CLUSTER_ROOT, CLUSTER_ROOT, heir), 0);
	cluster_run(c, 70 * S); /* the wait for an heir's records ends */
	cluster_start(c, ABSENT);
	cluster_join(c, ABSENT, 0);
	cluster_wait(c, 10 * S, has_exited_without_a_join, NULL, "the expelled host has exited");
	cluster_free(&c);
}

/* The seed hears of the narrowing, but is cut off from the host that widens the scope again. */
static void a_seed_that_missed_a_widening_stops_no_newcomer(void **state)
{
	(void)state;
	for (int has_heir = 0; has_heir <= 1; has_heir++) {
		struct cluster *c = story_new(3, 5780);
		const uint32_t top = has_heir ? cluster_authority_add(c, "heir", "*", CLUSTER_ROOT)
					      : CLUSTER_ROOT;
		const uint32_t site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);

		cluster_admit(c, ABSENT, site);
		for (uint32_t i = 0; i < ABSENT; i++) {
			cluster_admit(c, i, top);
			cluster_start(c, i);
		}
		cluster_join(c, 1, 0);
		cluster_wait_status(c, 0, 1, KITH_STATUS_ALIVE, 10 * S);
		assert_int_equal(cluster_vouch(c, 0, site, CLUSTER_ROOT), 0);
		if (has_heir)
			assert_int_equal(cluster_retire(c, 0, CLUSTER_ROOT, CLUSTER_ROOT, top), 0);
		cluster_run(c, 2 * S); /* a later record needs a later second */
		restate(c, top, site, "b*", KITH_VOUCH_REVOKES);
		cluster_run(c, 70 * S); /* the wait for an heir's records ends */
		cluster_cut_off(c, 0);
		restate(c, top, site, "n*", KITH_VOUCH_REVOKES);
		cluster_start(c, ABSENT);
		cluster_join(c, ABSENT, 1);
		cluster_run(c, 70 * S);
		assert_false(has_exited_without_a_join(c, NULL));
		assert_int_equal(cluster_node(c, 1)->stats.drops.stream_frame, 0);
		cluster_reconnect(c, 0);
		cluster_wait_all_see_all(c, 90 * S);
		cluster_free(&c);
	}
}

/* At the crash, host 0 has stored the narrower scope, but no tombstone yet. */
static void a_restart_revives_no_expelled_host(void **state)
{
	(void)state;
	for (int has_crash = 0; has_crash <= 1; has_crash++) {
		struct cluster *c = story_new(3, 5790);
		const uint32_t site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);
		const struct kith_mid *absent = &c->nodes[ABSENT].mid;
		struct kith_member m;

		cluster_admit(c, ABSENT, site);
		cluster_join_all(c);
		cluster_run(c, 2 * S); /* a later record needs a later second */
		cluster_keep(c, 0);
		cluster_power_off(c, ABSENT);
		c->nodes[ABSENT].is_revoked = true;
		restate(c, CLUSTER_ROOT, site, "b*", KITH_VOUCH_REVOKES);
		if (has_crash) {
			assert_int_equal(kith_node_member(cluster_node(c, 0), absent, &m), 0);
			cluster_keep(c, 0);
			cluster_restart(c, 0);
		}
		cluster_run(c, 5 * S);
		assert_int_equal(kith_node_member(cluster_node(c, 0), absent, &m), KITH_ENOTFOUND);
		restate(c, CLUSTER_ROOT, site, "n*", KITH_VOUCH_REVOKES);
		cluster_run(c, 2 * S);
		cluster_keep(c, 0);
		cluster_restart(c, 0);
		assert_int_equal(kith_node_member(cluster_node(c, 0), absent, &m), KITH_ENOTFOUND);
		cluster_free(&c);
	}
}

/* Host 1 is down for both changes. The expelled host is off, or else cut off and unaware. */
static void a_member_that_missed_an_expulsion_spreads_no_record(void **state)
{
	(void)state;
	for (int is_off = 0; is_off <= 1; is_off++) {
		struct cluster_opts opts;
		struct kith_member m;
		struct cluster *c;
		uint32_t site;

		cluster_opts_init(&opts, cluster_seed(5810));
		opts.watch = false; /* the checker takes every expulsion for permanent */
		c = cluster_new(3, &opts);
		site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);
		cluster_admit(c, ABSENT, site);
		cluster_join_all(c);
		cluster_run(c, 2 * S); /* a later record needs a later second */
		cluster_keep(c, 1);
		cluster_crash(c, 1);
		(is_off ? cluster_power_off : cluster_cut_off)(c, ABSENT);
		c->nodes[ABSENT].is_revoked = true;
		restate(c, CLUSTER_ROOT, site, "b*", KITH_VOUCH_REVOKES);
		cluster_run(c, 2 * S);
		restate(c, CLUSTER_ROOT, site, "n*", KITH_VOUCH_REVOKES);
		cluster_start(c, 1);
		cluster_run(c, 20 * S);
		assert_int_equal(kith_node_member(cluster_node(c, 0), &c->nodes[ABSENT].mid, &m),
				 KITH_ENOTFOUND);
		if (is_off) {
			cluster_start(c, ABSENT);
			cluster_join(c, ABSENT, 0);
		} else {
			cluster_reconnect(c, ABSENT);
		}
		c->nodes[ABSENT].is_revoked = false;
		cluster_wait_all_see_all(c, 30 * S);
		cluster_free(&c);
	}
}

static void the_paths_of_other_delegates_hide_no_retirement(void **state)
{
	struct cluster *c = story_new(3, 5760);
	const uint32_t site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);
	const uint32_t ticket = cluster_delegate(c, "ticket", "n*", site, KITH_VOUCH_TICKET);

	(void)state;
	cluster_admit(c, ABSENT, ticket);
	cluster_join_all(c);
	cluster_cut_off(c, ABSENT);
	for (int i = 0; i < 20; i++) {
		char name[8];
		uint32_t rogue;

		snprintf(name, sizeof(name), "r%d", i);
		rogue = cluster_authority_add(c, name, "x*", CLUSTER_ROOT);
		assert_int_equal(cluster_vouch(c, 0, rogue, CLUSTER_ROOT), 0);
		annex(c, rogue, ticket);
	}
	assert_int_equal(cluster_retire(c, 0, site, CLUSTER_ROOT, CLUSTER_ANY), 0);
	exits_on_its_return(c);
}

static void keep_at_exit(void *ctx, struct cluster_node *n, const struct kith_event *e)
{
	if (e->kind == KITH_EVENT_REVOKED && n->index == ABSENT)
		cluster_keep(ctx, ABSENT);
}

/* Each start waits for the heir again, and a socket unit starts the host at every lookup. */
static void an_expelled_host_restarts_unready(void **state)
{
	struct cluster *c = story_new(3, 5800);
	const uint32_t heir = cluster_authority_add(c, "heir", "*", CLUSTER_ROOT);

	(void)state;
	cluster_admit(c, 0, heir);
	cluster_admit(c, 1, heir);
	cluster_join_all(c);
	cluster_run(c, 5 * S);
	kith_node_set_ready(cluster_node(c, ABSENT), KITH_READY_YES);
	c->on_event = keep_at_exit;
	c->on_event_ctx = c;
	assert_int_equal(cluster_retire(c, 0, CLUSTER_ROOT, CLUSTER_ROOT, heir), 0);
	cluster_wait(c, 90 * S, has_exited, NULL, "the expelled host has exited");
	cluster_run(c, 70 * S); /* the members' wait for an heir's records ends */
	for (int start = 0; start < 2; start++) {
		cluster_start(c, ABSENT);
		cluster_join(c, ABSENT, 0);
		cluster_wait(c, 10 * S, has_exited_without_a_join, NULL, "it has exited again");
	}
	cluster_free(&c);
}

/* The members then know only the retired path to the host's ticket. */
static void a_host_learns_that_the_heir_removed_its_path(void **state)
{
	struct cluster *c = story_new(3, 5750);
	const uint32_t heir = cluster_authority_add(c, "heir", "*", CLUSTER_ROOT);
	const uint32_t site = cluster_authority_add(c, "site", "n*", CLUSTER_ROOT);

	(void)state;
	cluster_admit(c, 0, heir);
	cluster_admit(c, 1, heir);
	cluster_admit(c, ABSENT, cluster_delegate(c, "ticket", "n*", site, KITH_VOUCH_TICKET));
	cluster_join_all(c);
	assert_int_equal(cluster_vouch(c, 0, site, heir), 0);
	assert_int_equal(cluster_retire(c, 0, CLUSTER_ROOT, CLUSTER_ROOT, heir), 0);
	cluster_run(c, 70 * S); /* the wait for an heir's records ends */
	cluster_wait_all_see_all(c, 20 * S);
	cluster_cut_off(c, ABSENT);
	c->nodes[ABSENT].is_revoked = true;
	restate(c, heir, site, "n*", KITH_VOUCH_REVOKES);
	exits_on_its_return(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_host_learns_that_it_is_outside_the_scope),
		cmocka_unit_test(the_sync_of_an_expelled_newcomer_is_no_join),
		cmocka_unit_test(a_seed_that_missed_a_widening_stops_no_newcomer),
		cmocka_unit_test(a_restart_revives_no_expelled_host),
		cmocka_unit_test(a_member_that_missed_an_expulsion_spreads_no_record),
		cmocka_unit_test(the_paths_of_other_delegates_hide_no_retirement),
		cmocka_unit_test(an_expelled_host_restarts_unready),
		cmocka_unit_test(a_host_learns_that_the_heir_removed_its_path),
	};

	return story_run(tests);
}
