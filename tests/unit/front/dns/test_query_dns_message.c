/* SPDX-License-Identifier: ISC */
/* Which bytes are a query, and what an answer is like that does not fit. */
#include "front/dns/dns_answer.h"
#include "support/dns_world.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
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

/* --- messages -------------------------------------------------------------------------------- */

static void not_even_no_is_said_before_the_host_is_ready(void **state)
{
	const struct dns_query q = dns_query_edns("web.service.consul", DNS_A, 1232, 0);

	(void)state;
	memcpy(w.directory.unready, "not ready", sizeof("not ready"));
	assert_string_equal(dns_world_told(&w, "web.service.consul", DNS_A), "SERVFAIL:");
	assert_string_equal(dns_world_told(&w, "example.com", DNS_A), "REFUSED:");
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "SERVFAIL: / edns");
	w.directory.unready[0] = '\0';
	alloc_fail_next(&w.heap, 1, true);
	assert_string_equal(dns_world_told(&w, "web.service.consul", DNS_A), "SERVFAIL:");
	assert_string_equal(dns_world_told(&w, "consul", DNS_SOA), "SERVFAIL:");
	alloc_fail_next(&w.heap, 2, true); /* a directory, and nothing to pick in */
	assert_string_equal(dns_world_told(&w, "web.service.consul", DNS_A), "SERVFAIL:");
	alloc_fail_next(&w.heap, 0, false);
	assert_string_equal(dns_world_told(&w, "web.service.consul", DNS_A), "NOERROR aa: A 10.0.0.1, A 10.1.1.7");
	assert_int_equal(kith_dns_counters(w.dns)->unready, 5);
}

static void read_ahead(enum kith_expedited result)
{
	memcpy(w.directory.unready, "not ready", sizeof("not ready"));
	w.directory.early_node = w.node;
	w.node->expedited = result;
}

static void an_early_answer_has_records_and_needs_one_name(void **state)
{
	static const char *const refused[] = {
		"none.service.consul", "v9.web.service.consul", "six.service.consul", "none.node.consul",
		"web.service.peers.consul", "web.service.dc1.consul", "web.query.consul",
		"alias.service.consul", "hosted.service.consul"};

	(void)state;
	read_ahead(KITH_EXPEDITED_ALL);
	fake_node_offer(w.node, w.n1, "alias", 80)->addrs = DNS_MSGPACK("\x91\xB2web.service.consul");
	fake_node_offer(w.node, w.n1, "hosted", 80)->addrs = DNS_MSGPACK("\x91\xAEn2.node.consul");
	assert_string_equal(dns_world_told(&w, "v1.web.service.consul", DNS_A), "NOERROR aa: A 10.0.0.1");
	assert_string_equal(dns_world_told(&w, "n1.node.consul", DNS_A), "NOERROR aa: A 10.0.0.1");
	assert_string_equal(dns_world_told(&w, "0a000009.addr.consul", DNS_A), "NOERROR aa: A 10.0.0.9");
	for (size_t i = 0; i < 2 * sizeof(refused) / sizeof(*refused); i++) /* again from the memo */
		assert_string_equal(dns_world_told(&w, refused[i / 2], DNS_A), "SERVFAIL:");
	w.directory.routing.is_classic = w.n2->unconfirmed = true;
	assert_string_equal(dns_world_told(&w, "web.service.consul", DNS_A), "SERVFAIL:");
}

static void a_query_waits_briefly_for_its_checks(void **state)
{
	const struct dns_query q = dns_query_edns("web.service.consul", DNS_A, 1232, 0);
	const kith_us until = w.t.now + KITH_FAMILIES_HOLD_US;

	(void)state;
	read_ahead(KITH_EXPEDITED_SOME);
	for (; w.t.now <= until; w.t.now += 10 * KITH_MS)
		assert_int_equal(kith_dns_awaits_tests(w.dns, w.t, (struct kith_bytes){q.p, q.len}),
				 w.t.now < until);
	assert_string_equal(dns_world_told(&w, "web.service.consul", DNS_A), "SERVFAIL:");
}

static bool waits(const char *name)
{
	const struct dns_query q = dns_query_edns(name, DNS_A, 1232, 0);

	return kith_dns_awaits_tests(w.dns, w.t, (struct kith_bytes){q.p, q.len});
}

/* A proxy that a script starts after the first answer exits if one of its names fails. */
static void other_names_wait_after_an_early_answer(void **state)
{
	(void)state;
	read_ahead(KITH_EXPEDITED_ALL);
	assert_false(waits("web.query.consul"));
	assert_false(waits("web.service.consul"));
	assert_true(waits("web.query.consul"));
	assert_true(waits("web.service.dc1.consul"));
	assert_false(waits("six.service.consul")); /* getaddrinfo waits for both families */
	w.t.now += 4 * KITH_SECOND;
	assert_false(waits("web.query.consul"));
}

static void edns_is_answered_in_kind(void **state)
{
	struct dns_query q = dns_query_edns("six.service.consul", DNS_A, 4096, 0);
	struct kith_bytes a;

	(void)state;
	a = dns_world_ask(&w, KITH_DNS_UDP, &q);
	assert_string_equal(dns_told(&q, a), "NOERROR aa: / consul. SOA / edns");
	assert_memory_equal(a.p + a.len - 11, "\0\0\x29\x04\xD0\0\0\0\0\0\0", 11); /* 1232 */
	q = dns_query_edns("web.service.consul", DNS_A, 4096, 1);
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "BADVERS: / edns");
	q = dns_query_edns("web.service.consul", DNS_A, 0, 0);
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)),
			    "NOERROR aa: A 10.0.0.1, A 10.1.1.7 / edns");
	q = dns_query("six.service.consul", DNS_AAAA);
	q.p[2] = 0;    /* RD */
	q.p[3] = 0x30; /* AD, CD */
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "NOERROR aa cd: AAAA 2001:db8::5");
}

static void what_is_no_question_is_not_taken_for_one(void **state)
{
	static const struct {
		size_t at;
		uint8_t v;
		const char *told;
	} rows[] = {
		{2, 0x81, "nothing"},     /* an answer */
		{2, 0x11, "NOTIMP:"},     /* IQUERY */
		{2, 0x21, "NOTIMP:"},     /* NOTIFY */
		{2, 0x29, "NOTIMP:"},     /* UPDATE */
		{5, 0, "FORMERR:"},
		{5, 2, "FORMERR:"},
		{4, 1, "FORMERR:"},
		{7, 1, "FORMERR:"},
		{9, 1, "FORMERR:"},
		{11, 1, "FORMERR:"},      /* and it is not there */
		{11, 2, "FORMERR:"},
		{10, 1, "FORMERR:"},
		{12, 64, "FORMERR:"},     /* a label of a kind that there is not */
		{12, 63, "FORMERR:"},     /* longer than the packet */
		{2, 0x07, "NOERROR aa: A 10.0.0.1, A 10.1.1.7"}, /* AA and TC are for answers */
	};
	const struct dns_query good = dns_query("web.service.consul", DNS_A);

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct dns_query q = good;

		q.p[rows[i].at] = rows[i].v;
		assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), rows[i].told);
	}
	for (size_t len = 0; len < good.len; len++) {
		struct dns_query q = good;

		q.len = len;
		assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), len < 12 ? "nothing" : "FORMERR:");
	}
	assert_int_equal(kith_dns_counters(w.dns)->ignored, 1 + 12);
}

static void long_queries_are_refused(void **state)
{
	struct dns_query q = dns_query_edns("web.service.consul", DNS_A, 1232, 0);

	(void)state;
	/* An option that pads the query to 512 bytes is fine. */
	q.p[q.len - 2] = (uint8_t)((512 - q.len) >> 8);
	q.p[q.len - 1] = (uint8_t)(512 - q.len);
	memset(q.p + q.len, 0, sizeof(q.p) - q.len);
	q.p[q.len + 1] = 12;
	q.p[q.len + 2] = (uint8_t)((512 - q.len - 4) >> 8);
	q.p[q.len + 3] = (uint8_t)(512 - q.len - 4);
	q.len = 512;
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)),
			    "NOERROR aa: A 10.0.0.1, A 10.1.1.7 / edns");
	q.len = 513;
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_TCP, &q)), "FORMERR: / edns");
}

/* Appends a record at the root with two bytes of data, and counts it in the header byte `count_at`. */
static void add_record(struct dns_query *q, size_t count_at, uint16_t type)
{
	const uint16_t fields[] = {type, 1232, 0, 0, 2, 0};

	q->p[count_at]++;
	q->p[q->len++] = 0;
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		dns_query_u16(q, fields[i]);
}

static void errors_keep_the_edns_record(void **state)
{
	enum { AUTHORITY = 9, ADDITIONAL = 11, OPT = 41, TSIG = 250 };
	struct dns_query q = dns_query("consul", DNS_IXFR);

	(void)state;
	add_record(&q, AUTHORITY, DNS_SOA);
	add_record(&q, ADDITIONAL, OPT);
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "REFUSED: / edns");
	q = dns_query_edns("consul", DNS_AXFR, 1232, 0);
	add_record(&q, ADDITIONAL, TSIG);
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_TCP, &q)), "REFUSED: / edns");
	q = dns_query_edns("consul", DNS_SOA, 1232, 0);
	add_record(&q, ADDITIONAL, OPT);
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "FORMERR: / edns");
	q = dns_query_edns("consul", DNS_SOA, 1232, 0);
	q.p[q.len - 1] = 4; /* options that are not there */
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "FORMERR: / edns");
	q = dns_query_edns("consul", DNS_SOA, 1232, 0);
	q.p[2] = 0x21; /* NOTIFY */
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "NOTIMP: / edns");
	q = (struct dns_query){.p = {0x12, 0x34}, .len = 12};
	add_record(&q, ADDITIONAL, OPT);
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "FORMERR: / edns");
}

static void other_classes_are_refused(void **state)
{
	struct dns_query q = dns_query("version.bind", DNS_TXT);

	(void)state;
	q.p[q.len - 1] = 3;
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "REFUSED:");
	q = dns_query("web.service.consul", DNS_A);
	q.p[q.len - 1] = 255;
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), "REFUSED:");
}

static void above_its_rate_a_source_is_sent_to_tcp(void **state)
{
	const struct dns_query q = dns_query_edns("web.service.consul", DNS_A, 1232, 0);
	struct dns_query bad = q;

	(void)state;
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP_LIMITED, &q)),
			    "NOERROR aa tc: / edns");
	assert_int_equal(dns_world_ask(&w, KITH_DNS_UDP_LIMITED, &q).len, q.len);
	bad.p[5] = 2;
	assert_string_equal(dns_told(&bad, dns_world_ask(&w, KITH_DNS_UDP_LIMITED, &bad)), "FORMERR:");
	assert_int_equal(kith_dns_counters(w.dns)->limited, 3);
	/* This question points at a longer name behind it. */
	bad = dns_query("123456.web.service.consul", DNS_A);
	memcpy(bad.p + 12, "\xC0\x13\0\1\0\1", 6);
	assert_int_equal(dns_world_ask(&w, KITH_DNS_UDP_LIMITED, &bad).len, 12);
}

static void a_negative_answer_says_for_how_long(void **state)
{
	const struct kith_bytes a = dns_world_answer(&w, "none.service.consul", DNS_A);
	const uint8_t *end = a.p + a.len;

	(void)state;
	assert_memory_equal(end - 4, "\0\0\0\x02", 4);
	assert_memory_equal(end - 20, "\x6B\x49\xD2\0", 4); /* the serial: when */
	assert_memory_equal(end - 20 - 5 - 13 - 6, "\0\0\0\x02", 4);
}

/* --- length ---------------------------------------------------------------------------------- */

static void sixty_instances(void **state)
{
	const struct dns_query plain = dns_query("many.service.consul", DNS_A);
	const struct dns_query edns = dns_query_edns("many.service.consul", DNS_A, 1232, 0);
	const struct dns_query srv = dns_query_edns("many.service.consul", DNS_SRV, 4096, 0);
	struct kith_bytes a;

	(void)state;
	dns_world_offer_sixty(&w);
	a = dns_world_ask(&w, KITH_DNS_UDP, &plain);
	assert_true(dns_is_cut(a));
	assert_in_range(a.len, 512 - 16 + 1, 512);
	a = dns_world_ask(&w, KITH_DNS_UDP, &edns);
	assert_false(dns_is_cut(a));
	assert_int_equal(dns_count(a, 1), 60);
	assert_int_equal(a.len, 12 + 21 + 4 + 60 * 16 + 11);
	a = dns_world_ask(&w, KITH_DNS_UDP, &srv);
	assert_true(dns_is_cut(a));
	assert_true(dns_count(a, 1) > 0 && a.len <= 1232);
	assert_int_equal(dns_count(a, 3), 1); /* OPT */
	a = dns_world_ask(&w, KITH_DNS_TCP, &srv);
	assert_false(dns_is_cut(a));
	assert_int_equal(dns_count(a, 1), 60);
	assert_int_equal(dns_count(a, 3), 61);
	assert_string_not_equal(dns_told(&srv, a), "");
	assert_int_equal(kith_dns_counters(w.dns)->truncated, 2);
	assert_int_equal(kith_dns_counters(w.dns)->queries_tcp, 1);
}

/* For each size that a client can name: what fits is there, and the answer says whether that was all. */
static void answers_are_cut_at_the_byte(void **state)
{
	static const uint16_t types[] = {DNS_A, DNS_SRV};
	const size_t question = 12 + 21 + 4, opt = 11;
	bool is_half = false;

	(void)state;
	dns_world_offer_sixty(&w);
	w.config.udp_limit = KITH_DNS_UDP_MOST;
	dns_world_set(&w);
	for (size_t t = 0; t < 2; t++) {
		struct dns_query q = dns_query_edns("many.service.consul", types[t], 65535, 0);
		const size_t whole = dns_world_ask(&w, KITH_DNS_UDP, &q).len;

		assert_in_range(whole, 513, KITH_DNS_UDP_MOST);
		for (uint16_t size = 500; size < whole + 2; size++) {
			const size_t room = size < 512 ? 512 : size;
			struct kith_bytes a;

			q = dns_query_edns("many.service.consul", types[t], size, 0);
			a = dns_world_ask(&w, KITH_DNS_UDP, &q);
			assert_true(a.len <= room);
			/* Additional records do not count. */
			assert_int_equal(dns_is_cut(a), dns_count(a, 1) < 60);
			assert_non_null(strstr(dns_told(&q, a), "/ edns"));
			if (types[t] == DNS_A && size < whole)
				assert_int_equal(dns_count(a, 1), (room - question - opt) / 16);
			is_half |= dns_count(a, 1) == 60 && dns_count(a, 3) < 61;
		}
	}
	assert_true(is_half);
}

/* The instances in the SRV answer for "many" that this client gets over UDP, one bit each. */
static uint64_t subset_of(const struct kith_addr *client)
{
	const struct dns_query q = dns_query_edns("many.service.consul", DNS_SRV, 1232, 0);
	struct kith_bytes a;
	uint64_t bits = 0;
	const char *told;

	w.node->view.changes++;
	w.t.now += KITH_SECOND;
	assert_int_equal(kith_dns_try_answer(w.dns, (struct kith_dns_client){.addr = client}, w.t,
					     (struct kith_bytes){q.p, q.len}, &a),
			 KITH_DNS_ANSWERED);
	assert_true(dns_is_cut(a));
	for (told = dns_told(&q, a); (told = strstr(told, " many-")) != NULL; told++)
		bits |= UINT64_C(1) << strtoul(told + strlen(" many-"), NULL, 10);
	return bits;
}

static void a_cut_srv_answer_is_stable_for_a_client(void **state)
{
	struct kith_addr client = {.family = 4, .ip = {127, 0, 0, 1}};
	uint64_t subset, all = 0, lowest;

	(void)state;
	dns_world_offer_sixty(&w);
	subset = subset_of(NULL);
	assert_in_range(__builtin_popcountll(subset), 25, 35);
	for (int i = 0; i < 5; i++)
		assert_int_equal(subset_of(&client), subset);

	kith_dns_free(&w.dns); /* a restart */
	assert_int_equal(kith_dns_new(&w.dns, &w.config, &w.directory, (const uint8_t[16]){9}), 0);
	assert_int_equal(subset_of(NULL), subset);

	client.ip[0] = 10;
	for (client.ip[3] = 1; client.ip[3] <= 20; client.ip[3]++) {
		assert_int_equal(subset_of(&client), subset_of(&client));
		all |= subset_of(&client);
	}
	assert_int_equal(__builtin_popcountll(all), 60);

	/* An instance that gets no traffic gives up its place, and the others keep theirs. */
	lowest = subset & -subset;
	w.node->services[w.node->service_count - 60 + (uint32_t)__builtin_ctzll(lowest)].weight = 0;
	assert_int_equal(subset_of(NULL) & subset, subset - lowest);
}

static void duplicates_leave_an_answer_whole_and_shuffled(void **state)
{
	const struct dns_query q = dns_query_edns("many.service.consul", DNS_SRV, 1232, 0);
	uint8_t first[400];
	struct kith_bytes a;

	(void)state;
	dns_world_offer_sixty(&w);
	for (uint32_t i = 1; i <= 50; i++)
		w.node->services[w.node->service_count - i].addrs = w.web2->addrs;
	a = dns_world_ask(&w, KITH_DNS_UDP, &q);
	assert_false(dns_is_cut(a));
	assert_int_equal(dns_count(a, 1), 11);
	memcpy(first, a.p, sizeof(first));
	assert_memory_not_equal(first, dns_world_ask(&w, KITH_DNS_UDP, &q).p, sizeof(first));
}

static void the_same_targets_get_additional_records(void **state)
{
	const struct dns_query q = dns_query_edns("many.service.consul", DNS_SRV, 2800, 0);
	struct kith_bytes a;
	char *first;

	(void)state;
	dns_world_offer_sixty(&w);
	w.config.udp_limit = KITH_DNS_UDP_MOST;
	dns_world_set(&w);
	a = dns_world_ask(&w, KITH_DNS_UDP, &q);
	assert_false(dns_is_cut(a));
	assert_in_range(dns_count(a, 3), 10, 50);
	first = strdup(dns_told(&q, a));
	assert_string_equal(dns_told(&q, dns_world_ask(&w, KITH_DNS_UDP, &q)), first);
	free(first);
}

static void a_neighbour_is_named_with_its_written_addresses_only(void **state)
{
	(void)state;
	w.n1->addrs[1] = (struct kith_addr){.family = 4, .port = 5484, .ip = {203, 0, 113, 1}};
	w.n1->addr_count = 2;
	w.node->unanswered = 1 << 3; /* a partial mesh, in which both addresses stay in place */
	w.node->are_peers_hubs = true;
	assert_non_null(strstr(dns_world_told(&w, "n1.node.consul", DNS_A), "A 203.0.113.1"));
	w.node->added = w.n1->addrs[1];
	assert_non_null(strstr(dns_world_told(&w, "n1.node.consul", DNS_A), "A 10.0.0."));
	assert_null(strstr(dns_world_told(&w, "n1.node.consul", DNS_A), "A 203.0.113.1"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(not_even_no_is_said_before_the_host_is_ready),
		TEST(an_early_answer_has_records_and_needs_one_name),
		TEST(a_query_waits_briefly_for_its_checks),
		TEST(other_names_wait_after_an_early_answer),
		TEST(edns_is_answered_in_kind),
		TEST(what_is_no_question_is_not_taken_for_one),
		TEST(long_queries_are_refused),
		TEST(errors_keep_the_edns_record),
		TEST(other_classes_are_refused),
		TEST(above_its_rate_a_source_is_sent_to_tcp),
		TEST(a_negative_answer_says_for_how_long),
		TEST(sixty_instances),
		TEST(answers_are_cut_at_the_byte),
		TEST(a_cut_srv_answer_is_stable_for_a_client),
		TEST(duplicates_leave_an_answer_whole_and_shuffled),
		TEST(a_neighbour_is_named_with_its_written_addresses_only),
		TEST(the_same_targets_get_additional_records),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
