/* SPDX-License-Identifier: ISC */
/* An answer must follow the changes that leave its service, and so its memos, as they are. */
#include "support/dns_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct dns_world w;

static int set_up(void **state)
{
	(void)state;
	dns_world_init(&w);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	dns_world_fini(&w);
	return 0;
}

static void lie_at(struct kith_member *m, int32_t at_us)
{
	m->has_coordinate = true;
	m->coordinate = (struct kith_coordinate){.at_us = {at_us}};
}

static void the_preference_follows_this_host(void **state)
{
	static const char name[] = "db.service.consul";
	const struct dns_query q = dns_query(name, DNS_A);

	(void)state;
	fake_node_offer(w.node, w.n2, "db", 1);
	fake_node_offer(w.node, w.n3, "db", 1);
	w.config.prefer = KITH_DNS_PREFER_ZONE;
	dns_world_set(&w);
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.3");
	w.n1->zone = w.n2->zone;
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.2");

	w.config.prefer = KITH_DNS_PREFER_NEAREST;
	dns_world_set(&w);
	lie_at(w.n1, 1000);
	lie_at(w.n2, 2000);
	lie_at(w.n3, 90000);
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.2");
	lie_at(w.n1, 89000);
	w.t.unix_ms += 10000;
	assert_string_equal(dns_told(&q, kith_dns_answer(w.dns, KITH_DNS_UDP, w.t,
							 (struct kith_bytes){q.p, q.len})),
			    "NOERROR aa: A 10.0.0.3");
}

static void an_instance_follows_the_member_that_it_names(void **state)
{
	static const char name[] = "db.service.consul";

	(void)state;
	fake_node_offer(w.node, w.n1, "db", 1)->addrs = DNS_MSGPACK("\221\256n2.node.consul");
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.2");
	w.n2->addrs[0].ip[3] = 9;
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.9");
	/* The floor keeps a silent instance once it is the last with an IPv4 address. */
	fake_node_offer(w.node, w.n3, "db", 1)->silent = w.n3->silent = true;
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.9");
	w.n2->addrs[0].family = 6;
	assert_string_equal(dns_world_told(&w, name, DNS_A), "NOERROR aa: A 10.0.0.3");
}

static void an_answer_through_other_services_leaves_theirs_whole(void **state)
{
	struct kith_service *one = fake_node_offer(w.node, w.n1, "both", 1);
	struct kith_service *other = fake_node_offer(w.node, w.n2, "both", 1);

	(void)state;
	fake_node_offer(w.node, w.n1, "db", 1);
	fake_node_offer(w.node, w.n2, "db", 1);
	one->addrs = DNS_MSGPACK("\221\262web.service.consul");
	other->addrs = DNS_MSGPACK("\221\261db.service.consul");
	assert_string_equal(dns_world_told(&w, "both.service.consul", DNS_A),
			    "NOERROR aa: A 10.0.0.1, A 10.0.0.2, A 10.1.1.7");
	assert_int_equal(dns_count(dns_world_answer(&w, "web.service.consul", DNS_A), 1), 2);
	assert_int_equal(dns_count(dns_world_answer(&w, "db.service.consul", DNS_A), 1), 2);
	/* An alias tries each of its instances, also in a circle. */
	one->port = other->port = 0;
	one->addrs = other->addrs = DNS_MSGPACK("\221\263none.service.consul");
	assert_string_equal(dns_world_told(&w, "both.service.consul", DNS_A),
			    "NOERROR aa: CNAME none.service.consul.");
	one->addrs = other->addrs = DNS_MSGPACK("\221\263both.service.consul");
	assert_non_null(
		strstr(dns_world_told(&w, "both.service.consul", DNS_A), " CNAME both.service."));
}

/* A balancer sends nothing to an instance of weight 0. */
static void an_idle_instance_keeps_no_answer_in_its_zone(void **state)
{
	struct kith_service *near = fake_node_offer(w.node, w.n1, "db", 1);
	struct kith_service *far = fake_node_offer(w.node, w.n2, "db", 2);

	(void)state;
	w.config.prefer = KITH_DNS_PREFER_ZONE;
	w.config.zone_min = 1;
	dns_world_set(&w);
	near->weight = 0;
	assert_non_null(strstr(dns_world_told(&w, "db.service.consul", DNS_SRV), "SRV 1 1 2 "));
	far->weight = 0;
	assert_null(strstr(dns_world_told(&w, "db.service.consul", DNS_SRV), "SRV 1 0 2 "));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_preference_follows_this_host, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(an_instance_follows_the_member_that_it_names,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(
			an_answer_through_other_services_leaves_theirs_whole, set_up, tear_down),
		cmocka_unit_test_setup_teardown(an_idle_instance_keeps_no_answer_in_its_zone,
						set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
