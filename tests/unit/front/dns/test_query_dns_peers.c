/* SPDX-License-Identifier: ISC */
/* The names of kith-peers(7). tests/system/manual/peers.sh has tickets, the status and kith wait. */
#include "support/dns_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define WEB "web.service.peers.consul"
#define ALL "NOERROR aa: A 10.0.0.1, A 10.0.0.3, A 10.1.1.7"
#define assert_addrs(name, text) assert_string_equal(dns_world_told(&w, name, DNS_A), text)
#define assert_has(name, type, text) assert_non_null(strstr(dns_world_told(&w, name, type), text))

static struct dns_world w;

static int set_up(void **state)
{
	(void)state;
	dns_world_init(&w);
	w.node->has_authority = true;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	dns_world_fini(&w);
	return 0;
}

static void health_weights_and_settings_omit_no_peer(void **state)
{
	(void)state;
	w.config.max_addrs = 1;
	w.config.only_passing = true;
	w.web2->weight = 0;
	w.web3->maintenance = true;
	w.config.prefer = KITH_DNS_PREFER_ZONE;
	dns_world_set(&w);
	assert_addrs(WEB, ALL);
	assert_addrs("web.service.consul", "NOERROR aa: A 10.0.0.1");
	w.config.prefer = KITH_DNS_PREFER_ANY;
	dns_world_set(&w);
	assert_int_equal(dns_count(dns_world_answer(&w, "_web._tcp.consul", DNS_SRV), 1), 1);
	assert_int_equal(dns_count(dns_world_answer(&w, "_web._tcp.peers.consul", DNS_SRV), 1), 3);
	assert_int_equal(dns_count(dns_world_answer(&w, "_web._tcp.consul", DNS_SRV), 1), 1);
}

static void a_peer_stays_until_it_leaves_or_loses_its_name(void **state)
{
	(void)state;
	w.n2->status = KITH_STATUS_RESTARTING;
	w.n3->status = KITH_STATUS_FAILED;
	assert_addrs(WEB, ALL);
	fake_node_add(w.node, "db.n3", KITH_STATUS_ALIVE, w.t.now);
	assert_addrs(WEB, "NOERROR aa: A 10.0.0.1, A 10.1.1.7");
	w.n2->status = KITH_STATUS_LEFT;
	assert_addrs(WEB, "NOERROR aa: A 10.0.0.1");
}

/* This host is n1. It has never reached n3, which is behind NAT and has failed. */
static void fail_behind_nat(void)
{
	w.node->behind_nat = 1 << 0 | 1 << 2;
	w.node->relayed = 1 << 2;
	w.n3->status = KITH_STATUS_FAILED;
}

/* The name of n3 and the additional records of the peers must agree. */
static bool has_n3_an_address(void)
{
	const bool has_one =
		strstr(dns_world_told(&w, "db.n3.node.consul", DNS_A), "A 10.0.0.3") != NULL;

	assert_int_equal(strstr(dns_world_told(&w, WEB, DNS_SRV), "A 10.0.0.3") != NULL, has_one);
	return has_one;
}

static void a_peer_that_is_down_in_this_lan_has_its_address(void **)
{
	fail_behind_nat();
	assert_true(has_n3_an_address());
	w.n3->status = KITH_STATUS_RESTARTING;
	assert_true(has_n3_an_address());
	w.n3->status = KITH_STATUS_ALIVE; /* it would answer if it were here */
	assert_false(has_n3_an_address());
	w.n3->status = KITH_STATUS_FAILED;
	w.n3->absence_mode = KITH_ABSENCE_MODE_SLEEP;
	assert_false(has_n3_an_address());
}

/* Its whole site may have lost its line, so no running member shows that the range is used twice. */
static void a_peer_that_ran_out_of_reach_gets_no_address_by_its_failure(void **)
{
	fail_behind_nat();
	assert_true(has_n3_an_address());
	w.n3->since = w.t.now + 60 * KITH_SECOND;
	assert_false(has_n3_an_address());
}

static void a_peer_that_may_be_down_in_another_lan_has_no_address(void **)
{
	struct kith_member *other = fake_node_add(w.node, "n4", KITH_STATUS_ALIVE, w.t.now);

	fail_behind_nat();
	w.node->behind_nat = 1 << 2; /* this host is a server */
	assert_false(has_n3_an_address());
	fail_behind_nat();
	w.node->relayed |= 1 << 3; /* n4 shows a second site with this range */
	assert_false(has_n3_an_address());
	other->addrs[0].ip[2] = 1;
	assert_true(has_n3_an_address());
	w.n2->status = KITH_STATUS_FAILED; /* the only neighbour */
	assert_false(has_n3_an_address());
	w.n2->status = KITH_STATUS_ALIVE;
	w.node->unanswered = 1; /* n2 answers only at a public address */
	assert_false(has_n3_an_address());
	w.node->unanswered = 0;
	w.n2->addrs[0] = w.n3->addrs[0];
	assert_false(has_n3_an_address());
}

static void the_target_is_the_member_if_it_has_the_address(void **state)
{
	(void)state;
	w.web1->addrs = DNS_MSGPACK("\221\25010.0.0.1");
	assert_has("web.service.consul", DNS_SRV, " 80 0a000001.addr.consul.");
	assert_has(WEB, DNS_SRV, " 80 n1.node.consul.");
	assert_has(WEB, DNS_SRV, " 81 0a010107.addr.consul.");
	assert_has(WEB, DNS_SRV, " 82 db.n3.node.consul.");
}

static void an_external_peer_counts_once_at_its_own_address(void **state)
{
	struct kith_member *const checkers[] = {w.n2, w.n3};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct kith_service *s = fake_node_offer(w.node, checkers[i], "db", 1);

		checkers[i]->rights |= KITH_RIGHT_EXTERNAL;
		s->addrs = DNS_MSGPACK("\221\25010.0.0.2");
		s->meta = DNS_MSGPACK("\201\255kith-external\244true");
		s->health = KITH_SERVICE_CRITICAL;
	}
	assert_has("_db._tcp.peers.consul", DNS_SRV, ": SRV 1 1 1 0a000002.addr.consul. /");
	w.n2->status = KITH_STATUS_LEFT;
	assert_has("_db._tcp.peers.consul", DNS_SRV, ": SRV 1 1 1 0a000002.addr.consul. /");
	w.n3->status = KITH_STATUS_FAILED;
	assert_has("_db._tcp.peers.consul", DNS_SRV, ": SRV 1 1 1 0a000002.addr.consul. /");
}

static void the_label_is_written_like_a_zone(void **state)
{
	(void)state;
	assert_addrs("web.service.PEERS.kith.internal", ALL);
	assert_addrs("v3." WEB, "NOERROR aa: A 10.0.0.3");
	assert_has("v9." WEB, DNS_A, "NXDOMAIN");
	assert_has("none.service.peers.consul", DNS_A, "NXDOMAIN");
	assert_has("n1.node.peers.consul", DNS_A, "NXDOMAIN");
	fake_node_offer(w.node, w.n1, "seeds", 1)->addrs = DNS_MSGPACK("\221\270" WEB);
	assert_addrs("seeds.service.consul", ALL);
}

/* A resolver may deny all names below one that does not exist (RFC 8020). */
static void the_parents_of_the_names_exist(void **state)
{
	(void)state;
	w.web1->health = KITH_SERVICE_CRITICAL;
	assert_has("peers.consul", DNS_A, "NOERROR");
	assert_has("service.peers.consul", DNS_A, "NOERROR");
	assert_has("_tcp.peers.consul", DNS_A, "NOERROR");
	assert_has("_v3.peers.consul", DNS_A, "NOERROR");
	assert_has("b." WEB, DNS_A, "NOERROR");
}

static void an_assigned_zone_or_the_cluster_keeps_the_label(void **state)
{
	(void)state;
	w.n2->zone = "Peers";
	assert_addrs(WEB, "NOERROR aa: A 10.1.1.7");
	w.n2->issuer[0] = 1; /* a ticket */
	assert_addrs(WEB, ALL);
	assert_addrs("n2.node.peers.consul", "NOERROR aa: A 10.0.0.2");
	w.n2->zone = "dc1";
	w.n1->zone = "peers";
	assert_addrs(WEB, "NOERROR aa: A 10.0.0.1");
	w.n1->zone = "dc1";
	assert_addrs(WEB, ALL);
	w.config.cluster = "peers";
	dns_world_set(&w);
	assert_addrs(WEB, "NOERROR aa: A 10.0.0.1, A 10.1.1.7");
}

static void a_long_list_needs_tcp(void **state)
{
	const struct dns_query q = dns_query("_many._tcp.peers.consul", DNS_SRV);

	(void)state;
	dns_world_offer_sixty(&w);
	assert_true(dns_is_cut(dns_world_ask(&w, KITH_DNS_UDP, &q)));
	assert_int_equal(dns_count(dns_world_ask(&w, KITH_DNS_TCP, &q), 1), 60);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(health_weights_and_settings_omit_no_peer),
		TEST(a_peer_stays_until_it_leaves_or_loses_its_name),
		TEST(a_peer_that_is_down_in_this_lan_has_its_address),
		TEST(a_peer_that_ran_out_of_reach_gets_no_address_by_its_failure),
		TEST(a_peer_that_may_be_down_in_another_lan_has_no_address),
		TEST(the_target_is_the_member_if_it_has_the_address),
		TEST(an_external_peer_counts_once_at_its_own_address),
		TEST(the_label_is_written_like_a_zone),
		TEST(the_parents_of_the_names_exist),
		TEST(an_assigned_zone_or_the_cluster_keeps_the_label),
		TEST(a_long_list_needs_tcp),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
