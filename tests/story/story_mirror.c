/* SPDX-License-Identifier: ISC */
/* A list built from service events equals the table. sim/world/watch.c compares them at each step. */
#include "story/mesh.h"

#include "core/ingest/store.h"
#include "sim/world/mirror.h"
#include "sim/world/offers.h"

#include <kith/tags.h>
#include <string.h>

enum { SEED, OBSERVER, OWNER, HOSTS = 4 };

static uint32_t reported[KITH_SERVICE_REMOVED + 1], socket_changes;

static void count_event(void *, struct cluster_node *n, const struct kith_event *e)
{
	if (n->index == OBSERVER && e->kind == KITH_EVENT_SERVICE)
		reported[e->change]++;
	socket_changes += n->index == OBSERVER && e->only_socket_changed;
}

/* Claims these events since the last claim. */
static void expect_events(uint32_t added, uint32_t changed, uint32_t removed)
{
	assert_int_equal(reported[KITH_SERVICE_ADDED], added);
	assert_int_equal(reported[KITH_SERVICE_CHANGED], changed);
	assert_int_equal(reported[KITH_SERVICE_REMOVED], removed);
	memset(reported, 0, sizeof(reported));
}

static void offer(struct cluster *c, const char *id, uint16_t port)
{
	assert_int_equal(cluster_offer(c, OWNER, id, port, 0), 0);
}

static struct cluster *with_two_services(void)
{
	struct cluster *c = story_joined(HOSTS, 1);

	offer(c, "old", 80);
	offer(c, "web", 80);
	cluster_wait_equal_roots(c, 5 * S);
	c->on_event = count_event;
	memset(reported, 0, sizeof(reported));
	return c;
}

static void cut_off_owner(struct cluster *c)
{
	cluster_cut_off(c, OWNER);
	cluster_wait_status_everywhere(c, OWNER, KITH_STATUS_FAILED, 60 * S);
}

static void heal(struct cluster *c)
{
	cluster_heal(c);
	cluster_wait_all_see_all(c, 60 * S);
}

static void change_services(struct cluster *c)
{
	offer(c, "old", 0);
	offer(c, "web", 81);
	offer(c, "new", 80);
}

/* Records can overtake the answer that ends a failure. */
static void changes_of_a_failed_member_wait_for_its_return(void **)
{
	struct cluster *c = with_two_services();
	const struct kith_service_entries *own;

	cut_off_owner(c);
	change_services(c);
	kith_out_settle(cluster_node(c, OBSERVER));
	own = kith_catalogue_of(cluster_node(c, OWNER), mesh_peer(c, OWNER, OWNER));
	for (uint32_t i = 0; i < own->count; i++)
		(void)kith_store_record(cluster_node(c, OBSERVER), mesh_peer(c, OBSERVER, SEED),
					(struct kith_bytes){}, own->table[i].record->fact.raw,
					KITH_STORE_BY_SYNC);
	process_tick(&c->nodes[OBSERVER]);
	expect_events(0, 0, 1);
	heal(c);
	expect_events(1, 1, 0);
	cluster_free(&c);
}

static void the_mirror_finds_each_missing_event(void **)
{
	struct cluster *c = with_two_services();
	const struct kith_node *node = cluster_node(c, OBSERVER);
	static const struct {
		const char *id;
		uint16_t port;
	} changes[] = {{"new", 80}, {"web", 81}, {"old", 0}};
	struct mirror m = {};
	char text[240];

	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		mirror_read(&m, node, true);
		assert_null(mirror_compare(&m, node, text, sizeof(text)));
		offer(c, changes[i].id, changes[i].port);
		cluster_wait_equal_roots(c, 5 * S);
		assert_non_null(mirror_compare(&m, node, text, sizeof(text)));
	}
	mirror_clear(&m);
	cluster_free(&c);
}

static void a_failed_member_restarts_with_fewer_services(void **)
{
	struct cluster *c = with_two_services();

	cut_off_owner(c);
	offer(c, "old", 0);
	cluster_restart(c, OWNER);
	cluster_join(c, OWNER, SEED);
	heal(c);
	cluster_wait_equal_roots(c, 10 * S);
	expect_events(1, 0, 2);
	cluster_free(&c);
}

static void a_leave_removes_the_services(void **)
{
	struct cluster *c = with_two_services();

	assert_int_equal(cluster_leave(c, OWNER), 0);
	cluster_wait_status(c, OBSERVER, OWNER, KITH_STATUS_LEFT, 5 * S);
	expect_events(0, 0, 2);
	cluster_free(&c);
}

static void a_forgotten_member_loses_its_services(void **)
{
	struct cluster *c = with_two_services();

	cut_off_owner(c);
	expect_events(0, 0, 0);
	assert_int_equal(cluster_forget(c, OBSERVER, OWNER), 0);
	expect_events(0, 0, 2);
	cluster_free(&c);
}

static void restored_services_of_a_failed_member_are_added_at_its_return(void **)
{
	struct cluster *c = with_two_services();

	cut_off_owner(c);
	cluster_keep(c, OBSERVER);
	cluster_restart(c, OBSERVER);
	cluster_run(c, 5 * S);
	expect_events(0, 0, 0);
	heal(c);
	expect_events(2, 0, 0);
	cluster_free(&c);
}

static bool is_quarantined(struct cluster *c)
{
	struct kith_member m;

	return cluster_member(c, OBSERVER, OWNER, &m) && m.quarantined;
}

static bool is_released(struct cluster *c, void *)
{
	return !is_quarantined(c);
}

static void changes_in_a_quarantine_wait_for_its_end(void **)
{
	struct cluster *c = with_two_services();

	for (int flaps = 0; !is_quarantined(c); flaps++) {
		assert_true(flaps < 10);
		cut_off_owner(c);
		heal(c);
	}
	change_services(c);
	cluster_wait_equal_roots(c, 10 * S);
	expect_events(0, 0, 1);
	cluster_wait(c, 600 * S, is_released, NULL, "the end of the quarantine");
	expect_events(1, 1, 0);
	cluster_free(&c);
}

static void an_event_shows_that_only_the_socket_changed(void **)
{
	static const struct {
		uint16_t port;
		const char *meta[3];
		bool is_of_socket;
	} steps[] = {{80, {"kith-socket=tcp"}, true},	      {80, {"kith-socket=both"}, true},
		     {80, {"kith-socket=none"}, false},	      {80, {"kith-socket=tcp"}, false},
		     {80, {"kith-socket=udp", "v=1"}, false}, {80, {"v=1"}, true},
		     {80, {"v=2", "kith-socket=tcp"}, false}, {80, {"w=2"}, false},
		     {80, {"kith-socket=tcp"}, false},	      {81, {"kith-socket=udp"}, false}};
	struct cluster *c = with_two_services();
	uint8_t meta[KITH_TAGS_MAX];

	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		struct kith_service_def def = {.name = "web", .port = steps[i].port, .weight = 1};

		def.meta = (struct kith_bytes){meta, sizeof(meta)};
		assert_int_equal(kith_tags_encode(steps[i].meta, meta, &def.meta.len), 0);
		socket_changes = 0;
		assert_int_equal(kith_node_service_put(cluster_node(c, OWNER),
						       cluster_clock(c, OWNER), &def),
				 0);
		process_tick(&c->nodes[OWNER]);
		cluster_run(c, 2 * S); /* the owner publishes one change a second */
		expect_events(0, 1, 0);
		assert_int_equal(socket_changes, steps[i].is_of_socket);
	}
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_mirror_finds_each_missing_event),
		cmocka_unit_test(changes_of_a_failed_member_wait_for_its_return),
		cmocka_unit_test(a_failed_member_restarts_with_fewer_services),
		cmocka_unit_test(a_leave_removes_the_services),
		cmocka_unit_test(a_forgotten_member_loses_its_services),
		cmocka_unit_test(restored_services_of_a_failed_member_are_added_at_its_return),
		cmocka_unit_test(an_event_shows_that_only_the_socket_changed),
		cmocka_unit_test(changes_in_a_quarantine_wait_for_its_end),
	};

	return story_run(tests);
}
