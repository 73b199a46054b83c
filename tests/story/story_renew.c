/* SPDX-License-Identifier: ISC */
/*
 * A certificate is renewed in place (4-security.md §5.3): signed where the authority is, handed to
 * any node, it finds its member, which goes on with it, and then all others.
 */
#include "story/story.h"

#include "sim/world/process.h"

#include <string.h>

enum { HOSTS = 8, A_YEAR_S = 365 * 86400 };

/* A certificate of host `who` that ends `more_s` after the one it has, with a serial as much
 * higher; from another authority if `seed` is not the cluster's. */
static struct kith_bytes renewed(struct cluster *c, uint32_t who, const uint8_t *seed,
				 int32_t more_s)
{
	static uint8_t bytes[KITH_CERTIFICATE_MAX];
	struct cluster_node *n = &c->nodes[who];
	struct kith_certificate cert;
	size_t len = sizeof(bytes);

	assert_int_equal(kith_certificate_read(n->certificate, n->certificate_len, &cert), 0);
	cert.serial += (uint64_t)(int64_t)more_s;
	cert.not_after += (uint32_t)more_s;
	assert_int_equal(kith_certificate_sign(&cert, seed, c->cluster_name, bytes, &len), 0);
	return (struct kith_bytes){bytes, len};
}

static int hand_over(struct cluster *c, uint32_t i, struct kith_bytes certificate)
{
	const int r = kith_node_renew(cluster_node(c, i), cluster_clock(c, i), certificate);

	process_tick(&c->nodes[i]);
	return r;
}

static uint32_t ends(struct cluster *c, uint32_t i, uint32_t who)
{
	struct kith_member m;

	assert_int_equal(kith_node_member(cluster_node(c, i), &c->nodes[who].mid, &m), 0);
	return m.certificate_not_after;
}

/* Host 5 was admitted almost 400 days ago. */
static struct cluster *with_an_old_host(uint64_t seed)
{
	struct cluster *c = story_new(HOSTS, seed);
	const struct kith_bytes old = renewed(c, 5, c->authority_seed, -380 * 86400);

	memcpy(c->nodes[5].certificate, old.p, old.len);
	c->nodes[5].certificate_len = old.len;
	cluster_join_all(c);
	return c;
}

static void it_finds_its_member_and_then_all(void **state)
{
	struct cluster *c = with_an_old_host(2600);
	const uint32_t was = ends(c, 0, 5);
	struct kith_bytes cert;
	uint32_t i;

	(void)state;
	cluster_forbid(c, CLUSTER_ANY, CLUSTER_ANY, KITH_STATUS_SUSPECT);
	cert = renewed(c, 5, c->authority_seed, A_YEAR_S);
	assert_int_equal(hand_over(c, 0, cert), 0);
	cluster_wait_event(c, 5, KITH_EVENT_RENEWED, CLUSTER_ANY, 5 * S);
	cluster_run(c, 10 * S);
	for (i = 0; i < HOSTS; i++)
		assert_int_equal(ends(c, i, 5), was + A_YEAR_S);
	/* Once more is once; its own host may be the one that is asked. */
	assert_int_equal(hand_over(c, 3, cert), 0);
	assert_int_equal(hand_over(c, 5, cert), 0);
	cluster_run(c, 5 * S);
	assert_int_equal(cluster_events(c, 5, KITH_EVENT_RENEWED, CLUSTER_ANY, 0), 1);
	assert_int_equal(hand_over(c, 2, renewed(c, 2, c->authority_seed, A_YEAR_S)), 0);
	assert_int_equal(cluster_events(c, 2, KITH_EVENT_RENEWED, CLUSTER_ANY, 0), 1);
	assert_int_equal(CLUSTER_TOTAL(c, rounds_failed), 0);
	cluster_free(&c);
}

static void what_its_authority_did_not_sign_is_refused(void **state)
{
	struct cluster *c = story_joined(3, 2610);
	const uint8_t other[KITH_KEY_LEN] = {1};
	const uint32_t was = ends(c, 0, 1);
	uint8_t forged[KITH_CERTIFICATE_MAX];
	struct kith_bytes cert;

	(void)state;
	assert_int_equal(hand_over(c, 0, renewed(c, 1, other, A_YEAR_S)), KITH_ECERT);
	cert = renewed(c, 1, c->authority_seed, A_YEAR_S);
	memcpy(forged, cert.p, cert.len);
	forged[cert.len - 1] ^= 1;
	cert.p = forged;
	assert_int_equal(hand_over(c, 0, cert), KITH_ECERT);
	assert_int_equal(hand_over(c, 0, renewed(c, 1, c->authority_seed, -60)), KITH_ESTATE);
	cert.len = 10;
	assert_int_equal(hand_over(c, 0, cert), KITH_EMALFORMED);
	cluster_run(c, 10 * S);
	assert_int_equal(ends(c, 0, 1), was);
	assert_int_equal(cluster_events(c, 1, KITH_EVENT_RENEWED, CLUSTER_ANY, 0), 0);
	cluster_free(&c);
}

static bool is_pending(struct cluster *c, uint32_t i, uint32_t who)
{
	return kith_node_renewal_pending(cluster_node(c, i), &c->nodes[who].mid);
}

static void store(struct cluster *c, uint32_t i)
{
	kith_node_certificate_stored(cluster_node(c, i), cluster_clock(c, i));
	process_tick(&c->nodes[i]);
}

/* This host never reports a stored certificate, like a program that drives a node. */
static void an_absent_member_gets_it_on_its_return(void **state)
{
	struct cluster *c = story_joined(3, 2620);

	(void)state;
	cluster_power_off(c, 2);
	assert_int_equal(hand_over(c, 0, renewed(c, 2, c->authority_seed, A_YEAR_S)), 0);
	cluster_run(c, 30 * S);
	assert_true(is_pending(c, 0, 2));
	cluster_reconnect(c, 2);
	cluster_start(c, 2);
	cluster_join(c, 2, 0);
	cluster_wait_event(c, 2, KITH_EVENT_RENEWED, CLUSTER_ANY, 60 * S);
	cluster_run(c, 5 * S);
	assert_false(is_pending(c, 0, 2));
	cluster_free(&c);
}

static void it_is_pending_until_the_owner_has_stored_it(void **state)
{
	struct cluster *c = story_joined(3, 2625);

	(void)state;
	store(c, 2);
	assert_int_equal(hand_over(c, 0, renewed(c, 2, c->authority_seed, A_YEAR_S)), 0);
	cluster_wait_event(c, 2, KITH_EVENT_RENEWED, CLUSTER_ANY, 5 * S);
	cluster_run(c, 10 * S);
	for (uint32_t i = 0; i < 3; i++)
		assert_true(is_pending(c, i, 2));
	store(c, 2);
	cluster_run(c, 5 * S);
	for (uint32_t i = 0; i < 3; i++)
		assert_false(is_pending(c, i, 2));
	cluster_free(&c);
}

/* Each is handed over once. */
static void renewals_spread_under_heavy_loss(void **state)
{
	enum { MANY = 16 };
	struct cluster *c = story_joined(MANY, 2627);
	const uint32_t was = ends(c, 0, 0);
	bool is_stored[MANY] = {false};

	(void)state;
	for (uint32_t who = 0; who < MANY; who++)
		store(c, who);
	cluster_run(c, 5 * S);
	c->net.weather.loss_ppm = 400000;
	for (uint32_t who = 1; who < MANY; who++)
		assert_int_equal(hand_over(c, 0, renewed(c, who, c->authority_seed, A_YEAR_S)), 0);
	for (int seconds = 0; seconds < 300; seconds++) {
		cluster_run(c, S);
		for (uint32_t who = 1; who < MANY; who++)
			if (!is_stored[who] && ends(c, who, who) > was) {
				is_stored[who] = true;
				store(c, who);
			}
	}
	for (uint32_t i = 0; i < MANY; i++)
		for (uint32_t who = 1; who < MANY; who++) {
			assert_int_equal(ends(c, i, who), was + A_YEAR_S);
			assert_false(is_pending(c, i, who));
		}
	cluster_free(&c);
}

/* Too many hosts for the owner to introduce itself to each. */
static void a_renewal_spreads_with_the_next_record(void **state)
{
	enum { MANY = 24 };
	struct cluster *c = story_joined(MANY, 2630);
	const uint32_t was = ends(c, 0, 0);

	(void)state;
	for (uint32_t who = 1; who < MANY; who++) {
		const struct kith_bytes cert = renewed(c, who, c->authority_seed, A_YEAR_S);

		if (who % 4 != 0) {
			assert_int_equal(hand_over(c, 0, cert), 0);
		} else {
			cluster_crash(c, who);
			memcpy(c->nodes[who].certificate, cert.p, cert.len);
			cluster_start(c, who);
			cluster_join(c, who, 0);
		}
		cluster_run(c, S);
		for (uint32_t i = 0; i < MANY; i++)
			assert_int_equal(ends(c, i, who), was + A_YEAR_S);
	}
	cluster_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_finds_its_member_and_then_all),
		cmocka_unit_test(what_its_authority_did_not_sign_is_refused),
		cmocka_unit_test(an_absent_member_gets_it_on_its_return),
		cmocka_unit_test(it_is_pending_until_the_owner_has_stored_it),
		cmocka_unit_test(renewals_spread_under_heavy_loss),
		cmocka_unit_test(a_renewal_spreads_with_the_next_record),
	};

	return story_run(tests);
}
