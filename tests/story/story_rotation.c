/* SPDX-License-Identifier: ISC */
/* The cluster replaces its key. The checker watches the invariants of sim/world/key_order.h. */
#include "story/story.h"

#include "core/node/node.h"
#include "sim/world/authorities.h"
#include "sim/world/process.h"
#include "sim/world/rotation.h"

#include <kith/rotation.h>
#include <string.h>

enum { HOSTS = 5, LAST = HOSTS - 1, GRACE_S = 86400 };

static bool is_confirmed(struct cluster *c, void *entry)
{
	return cluster_is_step_confirmed(c, *(uint32_t *)entry);
}

static void await_step(struct cluster *c, uint32_t entry)
{
	cluster_wait(c, 30 * S, is_confirmed, &entry, "all confirm the step");
}

static void rotate(struct cluster *c, uint32_t entry, uint32_t grace_s)
{
	for (int step = 0; step < 3; step++) {
		assert_int_equal(cluster_rotate(c, entry, CLUSTER_ROOT, grace_s), 0);
		await_step(c, entry);
	}
}

static uint32_t sender(const struct cluster *c, uint32_t i)
{
	return rotation_sample(&c->nodes[i]).sender;
}

static struct cluster *with_last_stopped(uint64_t seed)
{
	struct cluster *c = story_joined(HOSTS, seed);

	cluster_keep(c, LAST);
	cluster_crash(c, LAST);
	return c;
}

static void start_with_key(struct cluster *c, uint32_t i, uint32_t generation)
{
	struct kith_config config;

	cluster_config(c, i, &config);
	cluster_key_of(c, generation, config.cluster_keys[0]);
	assert_int_equal(cluster_start_with(c, i, &config), 0);
	cluster_join(c, i, 0);
}

static void nobody_is_suspected(void **state)
{
	struct cluster *c = story_joined(12, 8600);

	(void)state;
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_SUSPECT);
	for (uint32_t i = 0; i < c->count; i++) /* new sessions need INTROs, and so the key */
		cluster_wall_skew(c, i, 6000, true);
	rotate(c, 0, 0);
	for (uint32_t i = 0; i < c->count; i++)
		assert_int_equal(rotation_sample(&c->nodes[i]).accepted, 1 << 1);
	assert_int_equal(CLUSTER_TOTAL(c, drops.unknown_key), 0);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_failed), 0);
	cluster_free(&c);
}

static void a_step_waits_for_every_disk(void **state)
{
	struct cluster *c = story_joined(HOSTS, 8601);

	(void)state;
	cluster_disk_hangs(c, LAST, true);
	assert_int_equal(cluster_rotate(c, 0, CLUSTER_ROOT, 0), 0);
	assert_false(cluster_try_wait(c, 20 * S, is_confirmed, &(uint32_t){0}));
	cluster_disk_hangs(c, LAST, false);
	await_step(c, 0);
	cluster_free(&c);
}

static void a_host_stores_and_applies_the_state(void **state)
{
	struct cluster *c = story_joined(HOSTS, 8601);
	struct kith_node *node = c->nodes[0].node;
	uint8_t keys[KITH_CLUSTER_KEYS_MAX][KITH_KEY_LEN], fresh[KITH_KEY_LEN], count = 1;
	struct kith_key_rotation r;

	(void)state;
	rotate(c, 0, GRACE_S);
	kith_node_rotation(node, &r);
	cluster_key_of(c, 0, keys[0]);
	cluster_key_of(c, 1, fresh);
	assert_int_equal(kith_rotation_apply(r.state, "another", keys, &count), KITH_EMALFORMED);
	assert_int_equal(kith_rotation_apply(r.state, c->cluster_name, keys, &count), 0);
	assert_int_equal(count, 1);
	assert_memory_equal(keys[0], fresh, KITH_KEY_LEN);
	assert_int_equal(kith_node_rotation_restore(node, r.state), KITH_ESTATE);
	kith_node_rotation_stored(node, cluster_clock(c, 0), r.number + 1);
	cluster_run(c, 5 * S);
	assert_int_equal(kith_node_rotation_confirmed(node, &c->nodes[0].mid), r.number);
	cluster_free(&c);
}

static void a_stopped_host_skips_two_rotations(void **state)
{
	struct cluster *c = with_last_stopped(8602);

	(void)state;
	rotate(c, 0, GRACE_S);
	rotate(c, 1, GRACE_S);
	story_others_stay_alive(c, LAST);
	cluster_start(c, LAST);
	cluster_wait_all_see_all(c, 5 * S);
	assert_int_equal(sender(c, LAST), 2);
	cluster_free(&c);
}

static bool has_new_key(struct cluster *c, void *unused)
{
	(void)unused;
	return sender(c, LAST) == 1;
}

static void the_keys_end_the_back_off_of_a_join(void **state)
{
	struct cluster *c = story_new(HOSTS, 8602);

	(void)state;
	cluster_start(c, 0);
	cluster_run(c, S);
	rotate(c, 0, GRACE_S);
	cluster_crash(c, 0);
	start_with_key(c, LAST, 0);
	cluster_run(c, 60 * S);
	cluster_start(c, 0);
	cluster_wait(c, 30 * S, has_new_key, NULL, "the newcomer has the key");
	cluster_wait_all_see_all(c, 2 * S);
	cluster_free(&c);
}

static void members_find_an_outdated_seed(void **state)
{
	struct cluster *c = story_joined(HOSTS, 8603);

	(void)state;
	cluster_crash(c, 0);
	rotate(c, 1, GRACE_S);
	cluster_start(c, 0);
	cluster_wait_all_see_all(c, 30 * S);
	await_step(c, 1);
	cluster_free(&c);
}

static void the_grace_period_ends(void **state)
{
	struct cluster *c = with_last_stopped(8604);

	(void)state;
	rotate(c, 0, 20);
	cluster_run(c, 20 * S);
	c->nodes[LAST].is_locked_out = true;
	start_with_key(c, LAST, 0);
	cluster_never(c, 0, LAST, KITH_STATUS_ALIVE, 20 * S);
	assert_int_equal(sender(c, LAST), 0);
	cluster_free(&c);
}

/* Host 3 has missed the revocation, and gets the key with its first stream. */
static void the_revocation_travels_before_the_key(void **state)
{
	struct cluster *c = with_last_stopped(8605);

	(void)state;
	cluster_crash(c, 3);
	assert_int_equal(cluster_revoke(c, 0, LAST), 0);
	rotate(c, 0, GRACE_S);
	start_with_key(c, 3, 0);
	for (const kith_us end = cluster_now(c) + S; sender(c, 3) == 0;)
		assert_true(cluster_step(c, end));
	cluster_partition(c, 3);
	cluster_start(c, LAST);
	cluster_join(c, LAST, 3);
	cluster_wait_event(c, LAST, KITH_EVENT_REVOKED, LAST, 10 * S);
	cluster_free(&c);
}

static void a_host_that_lost_its_revocations_withholds_the_key(void **state)
{
	struct cluster *c = with_last_stopped(8606);

	(void)state;
	assert_int_equal(cluster_revoke(c, 0, LAST), 0);
	rotate(c, 0, GRACE_S);
	cluster_partition(c, 3);
	c->nodes[3].kept_count = 0;
	cluster_restart(c, 3);
	cluster_start(c, LAST);
	cluster_join(c, LAST, 3);
	cluster_run(c, 10 * S);
	cluster_heal(c);
	cluster_join(c, 3, 0);
	cluster_run(c, 10 * S);
	assert_false(cluster_node(c, 3)->cluster_keys->lacks_revocations);
	cluster_free(&c);
}

/* An announcement is no secret, so only its newest key shows that the revocations came too. */
static void an_announcement_alone_frees_no_withheld_key(void **state)
{
	struct cluster *c = with_last_stopped(8612);
	struct kith_key_rotation r;
	struct kith_node *n;

	(void)state;
	assert_int_equal(cluster_revoke(c, 0, LAST), 0);
	assert_int_equal(cluster_rotate(c, 0, CLUSTER_ROOT, 0), 0);
	await_step(c, 0);
	cluster_partition(c, 3);
	c->nodes[3].kept_count = 0;
	cluster_restart(c, 3);
	n = cluster_node(c, 3);
	kith_node_rotation(cluster_node(c, 0), &r);
	assert_int_equal(kith_node_rotation_announce(n, n->now, r.announcement, c->cluster_key),
			 KITH_EKEY);
	assert_true(n->cluster_keys->lacks_revocations);
	cluster_free(&c);
}

/* The key number follows a digest of zeros, which must not count as a ticket's. */
static void a_delegate_cannot_make_an_issuer_a_ticket(void **state)
{
	struct cluster *c = story_new(2, 8613);
	const uint32_t top = cluster_authority_add(c, "top", "n*", CLUSTER_ROOT);
	const uint32_t issuer = cluster_authority_add(c, "issuer", "n*", top);
	const uint32_t rogue = cluster_authority_add(c, "rogue", "x*", CLUSTER_ROOT);
	const uint32_t ticket = cluster_ticket_add(c, "ticket", "x*");
	const struct cluster_authority *a = &c->authorities[ticket];
	uint8_t bytes[KITH_VOUCHING_MAX];
	size_t len = sizeof(bytes);
	struct kith_vouching v;

	(void)state;
	cluster_admit(c, 1, issuer);
	cluster_join_all(c);
	assert_int_equal(cluster_vouch(c, 0, rogue, CLUSTER_ROOT), 0);
	assert_int_equal(kith_vouching_read(a->vouching, a->vouching_len, &v, NULL), 0);
	memcpy(v.key, c->authorities[issuer].key, sizeof(v.key));
	assert_int_equal(kith_vouching_sign(&v, CLUSTER_UNIX_MS, c->authorities[rogue].seed,
					    c->cluster_name, bytes, &len),
			 0);
	assert_int_equal(kith_node_vouch(cluster_node(c, 0), cluster_clock(c, 0),
					 (struct kith_bytes){bytes, len}),
			 0);
	rotate(c, 0, 0);
	assert_int_equal(CLUSTER_TOTAL(c, drops.record_scope), 0);
	cluster_free(&c);
}

/* Host 0 has stopped after the first step, and the newcomer's file has the new key. */
static void an_early_step_moves_no_newcomer_back(void **state)
{
	struct cluster *c = with_last_stopped(8607);

	(void)state;
	assert_int_equal(cluster_rotate(c, 0, CLUSTER_ROOT, 0), 0);
	await_step(c, 0);
	start_with_key(c, LAST, 1);
	cluster_run(c, 10 * S);
	assert_int_equal(sender(c, LAST), 1);
	cluster_free(&c);
}

static void a_replayed_or_damaged_step_is_refused(void **state)
{
	struct cluster *c = story_joined(2, 8608);
	struct kith_node *n = cluster_node(c, 0);
	struct kith_announcement a;
	struct kith_keyring old;
	struct kith_bytes bytes;

	(void)state;
	rotate(c, 0, GRACE_S);
	old = n->cluster_keys->rotated->ring;
	bytes = (struct kith_bytes){old.raw, old.raw_len};
	a = old.announced;
	a.keys[1].grace_until_s = 0;
	assert_int_equal(cluster_announce(c, 0, a, CLUSTER_ROOT), 0);
	assert_int_equal(kith_node_rotation_announce(n, n->now, bytes, old.keys[1]), KITH_EREPLAY);
	for (size_t i = 0; i < bytes.len; i++) {
		old.raw[i] ^= 1;
		assert_int_equal(kith_node_rotation_announce(n, n->now, bytes, old.keys[1]),
				 KITH_EMALFORMED);
		old.raw[i] ^= 1;
	}
	a.number = UINT64_MAX / 2;
	assert_int_equal(cluster_announce(c, 0, a, CLUSTER_ROOT), KITH_EEXPIRED);
	cluster_free(&c);
}

static void only_the_first_authority_or_its_heir_signs(void **state)
{
	struct cluster *c = story_new(2, 8609);
	const uint32_t heir = cluster_authority_add(c, "heir", "*", CLUSTER_ROOT);

	(void)state;
	cluster_admit(c, 0, heir);
	cluster_admit(c, 1, heir);
	cluster_join_all(c);
	assert_int_equal(cluster_rotate(c, 0, heir, 0), KITH_ECERT);
	assert_int_equal(cluster_retire(c, 0, CLUSTER_ROOT, CLUSTER_ROOT, heir), 0);
	assert_int_equal(cluster_rotate(c, 0, CLUSTER_ROOT, 0), KITH_ECERT);
	assert_int_equal(cluster_rotate(c, 0, heir, 0), 0);
	await_step(c, 0);
	cluster_free(&c);
}

static void a_read_only_file_outlasts_the_list(void **state)
{
	struct cluster *c = story_joined(2, 8610);

	(void)state;
	for (int i = 0; i <= KITH_ANNOUNCED_KEYS_MAX; i++)
		rotate(c, 0, GRACE_S);
	cluster_restart(c, 1);
	assert_int_equal(sender(c, 1), KITH_ANNOUNCED_KEYS_MAX + 1);
	cluster_free(&c);
}

static void a_dropped_key_has_a_rate_of_its_own(void **state)
{
	struct cluster *c = story_joined(2, 8611);
	struct cluster_stranger *s = cluster_stranger(c);
	struct kith_node *n = cluster_node(c, 1);
	const struct kith_gate dropped = n->gates[0];
	struct kith_handshake hs;
	uint8_t m1[KITH_M1_LEN];

	(void)state;
	rotate(c, 0, GRACE_S);
	for (int i = 0; i < 100; i++) {
		kith_hs_start(&hs, &n->cid, &dropped, &n->secret, c->authority, m1);
		cluster_stranger_connect(s, 0);
		cluster_run(c, 5 * MS);
		cluster_stranger_send(s, m1, sizeof(m1));
		cluster_run(c, 5 * MS);
		if (!s->closed)
			cluster_stranger_hang_up(s);
	}
	assert_in_range(CLUSTER_TOTAL(c, drops.stream_rate), 39, 42);
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nobody_is_suspected),
		cmocka_unit_test(a_step_waits_for_every_disk),
		cmocka_unit_test(a_host_stores_and_applies_the_state),
		cmocka_unit_test(a_stopped_host_skips_two_rotations),
		cmocka_unit_test(the_keys_end_the_back_off_of_a_join),
		cmocka_unit_test(members_find_an_outdated_seed),
		cmocka_unit_test(the_grace_period_ends),
		cmocka_unit_test(the_revocation_travels_before_the_key),
		cmocka_unit_test(a_host_that_lost_its_revocations_withholds_the_key),
		cmocka_unit_test(an_announcement_alone_frees_no_withheld_key),
		cmocka_unit_test(a_delegate_cannot_make_an_issuer_a_ticket),
		cmocka_unit_test(an_early_step_moves_no_newcomer_back),
		cmocka_unit_test(a_replayed_or_damaged_step_is_refused),
		cmocka_unit_test(only_the_first_authority_or_its_heir_signs),
		cmocka_unit_test(a_read_only_file_outlasts_the_list),
		cmocka_unit_test(a_dropped_key_has_a_rate_of_its_own),
	};

	return story_run(tests);
}
