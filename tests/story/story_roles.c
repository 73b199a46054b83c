/* SPDX-License-Identifier: ISC */
/* The checked tags of a returning member count only once its services are synchronised. */
#include "story/mesh.h"

#include "base/bytes.h"
#include "core/ingest/store.h"
#include "sim/world/offers.h"

#include <string.h>

enum { SEED, OBSERVER, OWNER, HOSTS = 5 };

/* These are msgpack. */
static const char with_role[] = "\x92\xa7primary\xa2v2", without_role[] = "\x91\xa2v2";
static const char role_list[] = "\x82\xb1kith-checked-tags\xa7primary\xb2kith-role-grace-ms\xa4"
				"6000";

/* A long service needs fragments. */
static void put_db(struct cluster *c, bool is_primary, bool is_long)
{
	enum { PAD_BYTES = 2000 };
	uint8_t meta[sizeof(role_list) + 5 + PAD_BYTES];
	struct kith_service_def def = {.name = "db",
				       .port = 5432,
				       .weight = 1,
				       .tags = kith_bytes_of(is_primary ? with_role : without_role),
				       .meta = kith_bytes_of(role_list)};

	if (is_long) {
		const uint8_t pair[] = {0xa1, 'p', 0xda, PAD_BYTES >> 8, PAD_BYTES & 0xff};

		memset(meta, 'x', sizeof(meta));
		memcpy(meta, def.meta.p, def.meta.len);
		memcpy(meta + def.meta.len, pair, sizeof(pair));
		meta[0]++;
		def.meta = (struct kith_bytes){meta, def.meta.len + sizeof(pair) + PAD_BYTES};
	}
	assert_int_equal(
		kith_node_service_put(cluster_node(c, OWNER), cluster_clock(c, OWNER), &def), 0);
	process_tick(&c->nodes[OWNER]);
}

/* The instance and its other tag never go. */
static bool shows_role(struct cluster *c, uint32_t host)
{
	struct kith_service s;

	assert_int_equal(kith_node_service(cluster_node(c, host), &c->nodes[OWNER].mid,
					   kith_bytes_of("db"), &s),
			 0);
	assert_true(kith_bytes_are(s.tags, with_role) || kith_bytes_are(s.tags, without_role));
	return kith_bytes_are(s.tags, with_role);
}

static bool is_back(struct cluster *c, uint32_t host)
{
	struct kith_member m;

	return cluster_member(c, host, OWNER, &m) && m.status != KITH_STATUS_FAILED &&
	       !m.unconfirmed;
}

static struct cluster *cut_off_primary(struct cluster *c, bool is_long)
{
	put_db(c, true, is_long);
	cluster_wait_equal_roots(c, 10 * S);
	cluster_cut_off(c, OWNER);
	cluster_wait_status_everywhere(c, OWNER, KITH_STATUS_FAILED, 90 * S);
	assert_true(shows_role(c, OBSERVER)); /* a stale answer may still need it */
	return c;
}

static bool has_returned(struct cluster *c, void *)
{
	return is_back(c, OBSERVER);
}

static bool names_primary(struct cluster *c, void *)
{
	for (uint32_t i = 0; i < c->count; i++)
		if (is_back(c, i) && shows_role(c, i))
			return true;
	return false;
}

/* The answer that ends the failure then comes before any sync. */
static void heal_only_datagrams(struct cluster *c)
{
	cluster_heal(c);
	for (uint32_t i = 0; i < c->count; i++)
		if (i != OWNER)
			cluster_stall(c, OWNER, i);
}

static void never_name_the_former_primary(struct cluster *c)
{
	cluster_run(c, 60 * S); /* the owner stops gossiping the change */
	heal_only_datagrams(c);
	assert_false(cluster_try_wait(c, 4 * S, names_primary, NULL));
	assert_true(is_back(c, OBSERVER));
	cluster_heal(c);
	assert_false(cluster_try_wait(c, 30 * S, names_primary, NULL));
	cluster_free(&c);
}

static void a_demoted_primary_returns_without_its_role(void **)
{
	for (uint64_t seed = 1; seed <= 2; seed++) {
		struct cluster *c = cut_off_primary(story_joined(HOSTS, seed), seed % 2 == 0);

		put_db(c, false, seed % 2 == 0);
		never_name_the_former_primary(c);
	}
}

static void a_demoted_primary_returns_to_a_partial_mesh(void **)
{
	struct cluster *c = cut_off_primary(mesh_running(2, 1, 2), false);

	put_db(c, false, false);
	never_name_the_former_primary(c);
}

static bool has_role(struct cluster *c, void *)
{
	return shows_role(c, OBSERVER);
}

/* A report says that the primary has failed, as after a start of the observer. */
static struct cluster *with_unconfirmed_primary(void)
{
	struct cluster *c = story_joined(HOSTS, 1);

	put_db(c, true, false);
	cluster_wait_equal_roots(c, 5 * S);
	mesh_peer(c, OBSERVER, OWNER)->is_reached = false;
	assert_true(kith_peer_unconfirm(cluster_node(c, OBSERVER), mesh_peer(c, OBSERVER, OWNER),
					cluster_clock(c, OBSERVER)));
	return c;
}

static void revive(struct cluster *c)
{
	kith_out_settle(cluster_node(c, OBSERVER));
	kith_gone_reached(cluster_node(c, OBSERVER), mesh_peer(c, OBSERVER, OWNER));
	process_tick(&c->nodes[OBSERVER]);
	assert_false(shows_role(c, OBSERVER));
}

static void a_primary_regains_its_role_in_a_round_trip(void **)
{
	struct cluster *c = cut_off_primary(story_joined(HOSTS, 1), false);

	assert_int_equal(cluster_offer(c, OWNER, "web", 80, 0), 0); /* the digests differ */
	cluster_run(c, 60 * S);
	heal_only_datagrams(c);
	cluster_wait(c, 30 * S, has_returned, NULL, "the return");
	cluster_wait(c, 5 * MS, has_role, NULL, "the role");
	cluster_free(&c);
}

static void a_sync_confirms_the_role_where_only_tcp_passes(void **)
{
	struct cluster *c = with_unconfirmed_primary();

	for (uint32_t i = 0; i < HOSTS; i++)
		if (i != OWNER)
			cluster_cut_udp(c, OWNER, i);
	revive(c);
	cluster_wait(c, 1100 * MS, has_role, NULL, "the role");
	cluster_free(&c);
}

static void equal_digests_spare_the_role(void **)
{
	struct cluster *c = with_unconfirmed_primary();

	cluster_stall(c, OWNER, OBSERVER);
	cluster_wait(c, 30 * S, has_returned, NULL, "the return");
	assert_true(shows_role(c, OBSERVER));
	cluster_free(&c);
}

static void pass_on(struct cluster *c, const struct kith_fact *record)
{
	kith_out_settle(cluster_node(c, OBSERVER));
	(void)kith_store_record(cluster_node(c, OBSERVER), mesh_peer(c, OBSERVER, SEED),
				(struct kith_bytes){}, record->raw, KITH_STORE_BY_DATAGRAM);
}

static void records_from_another_member_confirm_no_role(void **)
{
	struct cluster *c = with_unconfirmed_primary();
	const struct kith_peer *own = mesh_peer(c, OWNER, OWNER);

	assert_int_equal(cluster_tag(c, OWNER, "rack", "b7"), 0);
	pass_on(c, &own->record->fact);
	assert_true(is_back(c, OBSERVER));
	pass_on(c, &kith_catalogue_of(cluster_node(c, OWNER), own)->table[0].record->fact);
	assert_false(shows_role(c, OBSERVER));
	cluster_free(&c);
}

static void a_role_that_nothing_confirms_counts_after_ten_periods(void **)
{
	struct cluster *c = with_unconfirmed_primary();

	cluster_cut_off(c, OWNER);
	revive(c);
	assert_false(cluster_try_wait(c, 9900 * MS, has_role, NULL));
	cluster_wait(c, 200 * MS, has_role, NULL, "the role");
	cluster_free(&c);
}

static bool lacks_role(struct cluster *c, void *)
{
	return !shows_role(c, OBSERVER);
}

static struct cluster *with_stopped_primary(void)
{
	struct cluster *c = story_joined(HOSTS, 1);

	put_db(c, true, false);
	cluster_wait_equal_roots(c, 5 * S);
	assert_int_equal(cluster_announce_restart(c, OWNER, 30), 0);
	cluster_run(c, 1 * S);
	cluster_crash(c, OWNER);
	return c;
}

static void start_primary(struct cluster *c)
{
	cluster_start(c, OWNER);
	put_db(c, true, false);
	cluster_join(c, OWNER, SEED);
}

static void a_role_ends_after_the_grace_of_a_stop(void **)
{
	struct cluster *c = with_stopped_primary();

	assert_false(cluster_try_wait(c, 4900 * MS, lacks_role, NULL));
	cluster_wait(c, 600 * MS, lacks_role, NULL, "the end of the role");
	assert_false(cluster_try_wait(c, 15 * S, has_role, NULL));
	start_primary(c);
	cluster_wait(c, 2 * S, has_role, NULL, "the role");
	cluster_free(&c);
}

static void a_role_outlasts_a_short_restart(void **)
{
	struct cluster *c = with_stopped_primary();

	start_primary(c);
	assert_false(cluster_try_wait(c, 30 * S, lacks_role, NULL));
	cluster_free(&c);
}

static bool lists_role(struct cluster *c, void *)
{
	struct kith_service s;

	return kith_node_service(cluster_node(c, OBSERVER), &c->nodes[OWNER].mid,
				 kith_bytes_of("db"), &s) == 0 &&
	       kith_bytes_are(s.tags, with_role);
}

/* The program that registers the service may come late, or never. */
static void an_ended_role_returns_only_with_a_new_record(void **)
{
	struct cluster *c = with_stopped_primary();
	uint64_t syncs;

	cluster_run(c, 10 * S);
	cluster_start(c, OWNER);
	kith_node_service_grace(cluster_node(c, OWNER), cluster_clock(c, OWNER), 30 * S);
	cluster_join(c, OWNER, SEED);
	assert_false(cluster_try_wait(c, 2 * S, lists_role, NULL));
	syncs = CLUSTER_TOTAL(c, syncs);
	cluster_run(c, 7 * S);
	assert_int_equal(CLUSTER_TOTAL(c, syncs), syncs);
	assert_false(cluster_try_wait(c, 15 * S, lists_role, NULL));
	put_db(c, true, false);
	cluster_wait(c, 2 * S, has_role, NULL, "the role");
	cluster_free(&c);
}

static void an_ended_role_stays_ended_when_a_longer_grace_is_over(void **)
{
	struct cluster *c = story_joined(HOSTS, 1);
	const struct kith_service_def slow = {
		.name = "queue",
		.port = 5672,
		.weight = 1,
		.tags = kith_bytes_of(with_role),
		.meta = kith_bytes_of("\x82\xb1kith-checked-tags\xa7primary"
				      "\xb2kith-role-grace-ms\xa5"
				      "35000")};

	assert_int_equal(
		kith_node_service_put(cluster_node(c, OWNER), cluster_clock(c, OWNER), &slow), 0);
	put_db(c, true, false);
	cluster_wait_equal_roots(c, 5 * S);
	assert_int_equal(cluster_announce_restart(c, OWNER, 30), 0);
	cluster_run(c, 1 * S);
	cluster_crash(c, OWNER);
	cluster_wait(c, 6 * S, lacks_role, NULL, "the end of the role");
	assert_false(cluster_try_wait(c, 60 * S, has_role, NULL));
	cluster_free(&c);
}

static void a_restarted_observer_ends_the_role_too(void **)
{
	struct cluster *c = with_stopped_primary();

	cluster_run(c, 10 * S);
	cluster_keep(c, OBSERVER);
	cluster_crash(c, OBSERVER);
	cluster_start(c, OBSERVER);
	cluster_run(c, 10 * MS);
	assert_false(shows_role(c, OBSERVER));
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_demoted_primary_returns_without_its_role),
		cmocka_unit_test(a_demoted_primary_returns_to_a_partial_mesh),
		cmocka_unit_test(a_primary_regains_its_role_in_a_round_trip),
		cmocka_unit_test(a_sync_confirms_the_role_where_only_tcp_passes),
		cmocka_unit_test(equal_digests_spare_the_role),
		cmocka_unit_test(records_from_another_member_confirm_no_role),
		cmocka_unit_test(a_role_that_nothing_confirms_counts_after_ten_periods),
		cmocka_unit_test(a_role_ends_after_the_grace_of_a_stop),
		cmocka_unit_test(a_role_outlasts_a_short_restart),
		cmocka_unit_test(an_ended_role_returns_only_with_a_new_record),
		cmocka_unit_test(an_ended_role_stays_ended_when_a_longer_grace_is_over),
		cmocka_unit_test(a_restarted_observer_ends_the_role_too),
	};

	return story_run(tests);
}
